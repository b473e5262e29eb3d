package fields

import (
	"bytes"
	"math/bits"
	"strconv"
	"strings"

	utiljson "k8s.io/apimachinery/pkg/util/json"
)

// Conforms reports whether a JSON object certainly has only known fields and values that Strimzi's CRD allows. It is the fast
// path that runs for every admission request, so it reads the object only once, and allocates only for the few small objects
// that have CEL rules. It returns false if in doubt, for example for a name with an escape such as "\u0061". Check and
// Violations then find out what, if anything, is wrong.
func Conforms(kind, version string, object []byte) bool {
	root := load().shapes[resource{kind, schemaVersion(version)}]
	s := scanner{json: object}
	return root == nil || s.value(root)
}

// scanner reads JSON that is known to be valid. It skips colons and commas, because the other tokens determine the structure.
type scanner struct {
	json []byte
	at   int
}

// value reads a value, and reports whether it matches the wanted shape, which is what the CRD requires of the value. After a
// mismatch, the scanner's position is undefined.
func (s *scanner) value(want *shape) bool {
	first, begin := s.next(), s.at
	switch {
	case first == '{' && (want.fields != nil || want.is == typeObject && want.of != nil):
		return s.object(want) && (want.rules == nil || followsRules(want, s.json[begin:s.at]))
	case first == '[' && want.is == typeArray:
		return s.list(want)
	}
	s.skip()
	return want.allows(s.json[begin:s.at])
}

func (s *scanner) object(want *shape) bool {
	// given has one bit for each field that the object has and that is required or part of a oneOf.
	var given uint64
	for s.at++; s.next() == '"'; {
		name, f := s.text(), member{shape: want.of}
		if want.of == nil {
			f = want.fields[string(name)]
		}
		switch {
		case f.shape == nil:
			return false
		case s.next() == 'n': // the API server drops a null
			s.skip()
			given &^= f.bit
		case s.value(f.shape):
			given |= f.bit
		default:
			return false
		}
	}
	return s.end('}') && given&want.requiredBits == want.requiredBits && (want.oneOf == nil || bits.OnesCount64(given&want.oneOfBits) == 1)
}

func (s *scanner) list(want *shape) bool {
	items := 0
	for s.at++; s.next() != ']' && s.next() != 0; items++ {
		if !s.value(want.of) {
			return false
		}
	}
	return s.end(']') && items >= want.minItems
}

// end reads the last token of an object or a list.
func (s *scanner) end(token byte) bool {
	if s.next() != token {
		return false
	}
	s.at++
	return true
}

func followsRules(want *shape, object []byte) bool {
	var given map[string]any
	return utiljson.Unmarshal(object, &given) == nil && len(want.brokenRules(given)) == 0
}

// allows reports whether a raw JSON value matches the shape, without looking inside the value. It is for scalars, and for
// objects that may have arbitrary fields.
func (s *shape) allows(value []byte) bool {
	switch {
	case len(value) == 0:
		return false
	case s.is == typeAny:
		return s.fields == nil
	}
	switch value[0] {
	case '{':
		return s.is == typeObject
	case 't', 'f':
		return s.is == typeBoolean
	case '"':
		return s.allowsText(bytes.TrimSuffix(value[1:], []byte(`"`)))
	case '[', 'n':
		return false
	}
	return s.allowsNumber(value)
}

func (s *shape) allowsText(text []byte) bool {
	switch {
	case s.is != typeString && s.is != typeIntOrString:
		return false
	case s.pattern != nil:
		return bytes.IndexByte(text, '\\') < 0 && s.pattern.Match(text)
	}
	for _, allowed := range s.enum {
		if allowed == string(text) {
			return true
		}
	}
	return s.enum == nil
}

func (s *shape) allowsNumber(text []byte) bool {
	if s.is == typeNumber {
		n, err := strconv.ParseFloat(string(text), 64)
		return err == nil && s.inRange(n)
	}
	n, err := strconv.ParseInt(string(text), 10, 64)
	return err == nil && (s.is == typeInteger || s.is == typeIntOrString) && s.inRange(float64(n))
}

// skip advances past the next value.
func (s *scanner) skip() {
	for depth := 0; ; {
		switch s.next() {
		case 0:
			return
		case '"':
			s.text()
		case '{', '[':
			s.at++
			depth++
		case '}', ']':
			s.at++
			depth--
		default: // a number, true, false or null
			for s.at++; s.at < len(s.json) && strings.IndexByte(" \t\r\n,:}]", s.json[s.at]) < 0; s.at++ {
			}
		}
		if depth <= 0 {
			return
		}
	}
}

// next returns the first byte of the next token, or 0 at the end.
func (s *scanner) next() byte {
	for i := s.at; i < len(s.json); i++ {
		if c := s.json[i]; c > ' ' && c != ',' && c != ':' {
			s.at = i
			return c
		}
	}
	s.at = len(s.json)
	return 0
}

// text reads a string and returns it as it is written.
func (s *scanner) text() []byte {
	begin := s.at + 1
	for i := begin; i < len(s.json); i++ {
		switch s.json[i] {
		case '\\':
			i++
		case '"':
			s.at = i + 1
			return s.json[begin:i]
		}
	}
	s.at = len(s.json)
	return nil
}
