package validate

import (
	"bytes"
	"errors"

	"go.yaml.in/yaml/v2"
)

// maxAliasExpansion is how many bytes the expansion of YAML aliases (*name) may add to a document. It is the maximum size of a
// request to the API server (maxRequestBodyBytes in k8s.io/apiserver pkg/server/config.go).
const maxAliasExpansion = 3 << 20

var errAliases = errors.New("its aliases (*name) expand to more than 3 MiB, which no API server accepts: use fewer of them")

// checkAliases refuses a document in which a few KiB of aliases would expand to gigabytes of JSON. Parsing the document for this
// check does not itself use that much memory: the parser does not copy the strings that aliases refer to, and it refuses
// documents with excessive aliasing. The check uses the same parser as the conversion to JSON, because another parser might see
// different aliases.
func checkAliases(text []byte) error {
	var value any
	if bytes.IndexByte(text, '*') >= 0 && yaml.Unmarshal(text, &value) == nil &&
		bytesLeftAfter(value, len(text)+maxAliasExpansion) < 0 {
		return errAliases
	}
	return nil // invalid YAML is reported later, by the conversion to JSON
}

// bytesLeftAfter subtracts the approximate size of a value, with all aliases expanded, from bytesLeft, and returns the rest. It
// stops early once the result is negative.
func bytesLeftAfter(value any, bytesLeft int) int {
	bytesLeft--
	switch v := value.(type) {
	case string:
		bytesLeft -= len(v)
	case []any:
		for i := 0; i < len(v) && bytesLeft >= 0; i++ {
			bytesLeft = bytesLeftAfter(v[i], bytesLeft)
		}
	case map[any]any:
		for key, field := range v {
			if bytesLeft < 0 {
				break
			}
			bytesLeft = bytesLeftAfter(field, bytesLeftAfter(key, bytesLeft))
		}
	}
	return bytesLeft
}
