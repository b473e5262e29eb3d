package validate

import (
	"bytes"
	"errors"

	"go.yaml.in/yaml/v2"
)

// maxAliased is how many bytes aliases may add to a document: as many as the API
// server takes in one request (maxRequestBodyBytes in k8s.io/apiserver
// pkg/server/config.go).
const maxAliased = 3 << 20

var errAliases = errors.New("its aliases (*name) expand to more than 3 MiB, which no API server accepts: use fewer of them")

// checkAliases refuses a document of which a few KiB would become gigabytes when
// every alias is replaced by what it stands for. Until then the parser keeps
// strings once, and refuses what has too many aliases for their number. It is the
// parser that converts documents to JSON: another one may see other aliases.
func checkAliases(text []byte) error {
	var value any
	if bytes.IndexByte(text, '*') >= 0 && yaml.Unmarshal(text, &value) == nil && room(value, len(text)+maxAliased) < 0 {
		return errAliases
	}
	return nil // also for what is not YAML: the conversion says why
}

// room returns how many bytes are left after a value is written out.
func room(value any, bytes int) int {
	bytes--
	switch v := value.(type) {
	case string:
		bytes -= len(v)
	case []any:
		for i := 0; i < len(v) && bytes >= 0; i++ {
			bytes = room(v[i], bytes)
		}
	case map[any]any:
		for key, field := range v {
			if bytes < 0 {
				break
			}
			bytes = room(field, room(key, bytes))
		}
	}
	return bytes
}
