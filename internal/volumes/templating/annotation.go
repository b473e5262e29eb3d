package templating

import (
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"strings"

	"go.yaml.in/yaml/v4"
	utiljson "k8s.io/apimachinery/pkg/util/json"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

// ErrAnnotation means that the annotation sluice.dev/pod-templated-volumes is invalid. That annotation lists templated volumes
// for CRDs that lack the field template.pod.templatedVolumes.
var ErrAnnotation = errors.New("annotation " + apiv1.AnnotationPodTemplatedVolumes + " is not a list of templated volumes")

// maxAnnotationBytes is the maximum length of the annotation in bytes: enough for hundreds of volumes. The limit is needed because
// the annotation is parsed again for every pod.
const maxAnnotationBytes = 64 << 10

// FromFieldOrAnnotation returns the templated volumes of one resource. They come from the field template.pod.templatedVolumes or,
// if that is empty, from the annotation sluice.dev/pod-templated-volumes. A blank annotation counts as absent. fromAnnotation
// reports whether the annotation was used, even if it has an empty list or is invalid (ErrAnnotation).
//
// The annotation is YAML 1.2 without aliases, or JSON, of at most 64 KiB. As in the field, names are case-sensitive and unknown
// fields are ignored.
func FromFieldOrAnnotation(field []apiv1.TemplatedVolume, annotation string) (list []apiv1.TemplatedVolume, fromAnnotation bool, err error) {
	if len(field) > 0 {
		return field, false, nil
	}
	if strings.TrimSpace(annotation) == "" {
		return nil, false, nil
	}
	list, err = parseAnnotation(annotation)
	if err != nil {
		return nil, true, fmt.Errorf("%w: %w; write it as YAML or JSON, like [{name: creds, secret: {secretName: \"creds-%s\"}}]",
			ErrAnnotation, withoutGoTypes(err), PlaceholderNodeID)
	}
	return list, true, nil
}

// parseAnnotation decodes the annotation, using time and memory in proportion to its length. It refuses YAML aliases before
// they are expanded, because a few KiB of aliases can expand to gigabytes. The same parser both finds aliases and decodes the
// text, because a second parser might expand something that the first did not see as an alias.
func parseAnnotation(annotation string) ([]apiv1.TemplatedVolume, error) {
	if len(annotation) > maxAnnotationBytes {
		return nil, fmt.Errorf("it must have at most %d bytes, and has %d: use the field template.pod.templatedVolumes instead",
			maxAnnotationBytes, len(annotation))
	}
	var root yaml.Node
	if err := yaml.Load([]byte(annotation), &root, yaml.WithV3Defaults()); err != nil {
		return nil, err
	}
	value, err := decodeNode(&root)
	if err != nil {
		return nil, err
	}
	asJSON, err := json.Marshal(value)
	if err != nil {
		return nil, err
	}
	var list []apiv1.TemplatedVolume
	if err := utiljson.Unmarshal(asJSON, &list); err != nil {
		return nil, err
	}
	return list, nil
}

// withoutGoTypes rewrites an error of the YAML or JSON library so that it describes the annotation and names no Go types.
func withoutGoTypes(err error) error {
	if syntaxErr, ok := errors.AsType[*yaml.LoadError](err); ok {
		return fmt.Errorf("line %d: %s", max(syntaxErr.Mark.Line, 1), syntaxErr.Message)
	}
	if errors.As(err, new(*json.UnsupportedValueError)) {
		return errors.New(".inf and .nan are not allowed")
	}
	typeErr, ok := errors.AsType[*json.UnmarshalTypeError](err)
	switch {
	case !ok:
		return err
	case typeErr.Field != "":
		// The path may include the names of embedded structs, so only its last element is certain to be a field name.
		return fmt.Errorf("the field %s has a value of the wrong type", typeErr.Field[strings.LastIndexByte(typeErr.Field, '.')+1:])
	case typeErr.Type.Kind() == reflect.Slice:
		return errors.New("it is a single value")
	}
	return errors.New("a list item is not an object")
}

// decodeNode converts a YAML node to the maps, slices and scalars that encoding/json uses. The YAML library's own conversion is
// avoided, because it takes quadratic time if keys are repeated.
func decodeNode(n *yaml.Node) (any, error) {
	switch n.Kind {
	case yaml.DocumentNode:
		return decodeNode(n.Content[0])
	case yaml.SequenceNode:
		list := make([]any, 0, len(n.Content))
		for _, item := range n.Content {
			value, err := decodeNode(item)
			if err != nil {
				return nil, err
			}
			list = append(list, value)
		}
		return list, nil
	case yaml.MappingNode:
		return decodeMapping(n)
	case yaml.ScalarNode:
		return decodeScalar(n)
	default:
		return nil, fmt.Errorf("line %d: the alias *%.40s is not allowed: write out its value", n.Line, n.Value)
	}
}

func decodeMapping(n *yaml.Node) (map[string]any, error) {
	fields := make(map[string]any, len(n.Content)/2)
	for i := 0; i+1 < len(n.Content); i += 2 {
		key := n.Content[i]
		if key.Kind != yaml.ScalarNode {
			return nil, fmt.Errorf("line %d: keys must be strings", key.Line)
		}
		if _, isDuplicate := fields[key.Value]; isDuplicate {
			return nil, fmt.Errorf("line %d: duplicate key %.40q", key.Line, key.Value)
		}
		value, err := decodeNode(n.Content[i+1])
		if err != nil {
			return nil, err
		}
		fields[key.Value] = value
	}
	return fields, nil
}

// decodeScalar decodes a YAML scalar. Dates stay strings, as in JSON.
func decodeScalar(n *yaml.Node) (value any, err error) {
	switch n.ShortTag() {
	case "!!bool", "!!int", "!!float":
		err = n.Load(&value, yaml.WithV3Defaults())
	case "!!null":
	default:
		value = n.Value
	}
	return value, err
}
