package generate

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"reflect"
	"slices"

	"github.com/sluice-kafka/sluice/internal/kafka/configdef"
)

// mergeDefinitions adds the configs of a Kafka version to the definitions from earlier versions. If an identical definition
// exists already, only the version is added to its list of versions.
func mergeDefinitions(definitions []configdef.TableEntry, version string, options []configdef.Option) []configdef.TableEntry {
	for _, o := range options {
		i := slices.IndexFunc(definitions, func(d configdef.TableEntry) bool { return reflect.DeepEqual(d.Option, o) })
		if i >= 0 {
			definitions[i].KafkaVersions = append(definitions[i].KafkaVersions, version)
			continue
		}
		definitions = append(definitions, configdef.TableEntry{KafkaVersions: []string{version}, Option: o})
	}
	slices.SortStableFunc(definitions, func(a, b configdef.TableEntry) int { return cmp.Compare(a.Name, b.Name) })
	return definitions
}

// Encode returns the table as JSON with one definition per line, so that diffs of the generated file are readable.
func Encode(t configdef.Table) ([]byte, error) {
	var b bytes.Buffer
	b.WriteString("{\n")
	if err := writeJSONArray(&b, "releases", t.Releases); err != nil {
		return nil, err
	}
	b.WriteString(",\n")
	if err := writeJSONArray(&b, "topic", t.Topic); err != nil {
		return nil, err
	}
	b.WriteString(",\n")
	if err := writeJSONArray(&b, "broker", t.Broker); err != nil {
		return nil, err
	}
	b.WriteString("\n}\n")
	return b.Bytes(), nil
}

// writeJSONArray writes a JSON field whose value is the list, with one element per line.
func writeJSONArray[T any](b *bytes.Buffer, name string, list []T) error {
	fmt.Fprintf(b, "%q: [", name)
	for i, element := range list {
		if i > 0 {
			b.WriteByte(',')
		}
		line, err := json.Marshal(element)
		if err != nil {
			return fmt.Errorf("encoding %s of the table of options: %w", name, err)
		}
		b.WriteByte('\n')
		b.Write(line)
	}
	b.WriteString("\n]")
	return nil
}
