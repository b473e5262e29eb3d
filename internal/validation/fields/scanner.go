package fields

import (
	"bytes"
	"math/bits"
	"strconv"
	"strings"

	utiljson "k8s.io/apimachinery/pkg/util/json"
)

// Conforms reports whether a JSON object certainly has only known fields and values that Strimzi's CRD allows. It returns false
// if in doubt, for example for a name with an escape such as "\u0061". FindUnknown and FindInvalidValues then find out what, if
// anything, is wrong.
//
// Conforms is the fast path that runs for every admission request. It reads the object only once, and allocates only for the
// few small objects that have CEL rules.
func Conforms(kind, version string, object []byte) bool {
	root := loadCRDTable().shapes[kindVersion{kind, schemaVersion(version)}]
	s := scanner{json: object}
	return root == nil || s.scanValue(root)
}

// scanner compares JSON with a shape, which is the schema of one value in Strimzi's CRD. The JSON must be syntactically valid.
// The scanner skips colons and commas, because the other tokens determine the structure.
type scanner struct {
	json   []byte
	offset int
}

// scanValue reads a value, and reports whether it matches the wanted shape. After a mismatch, the scanner's offset is
// undefined.
func (s *scanner) scanValue(want *shape) bool {
	first, begin := s.peek(), s.offset
	switch {
	case first == '{' && (want.fields != nil || want.typeName == typeObject && want.element != nil):
		return s.scanObject(want) && (want.celRuleKeys == nil || satisfiesCELRules(want, s.json[begin:s.offset]))
	case first == '[' && want.typeName == typeArray:
		return s.scanList(want)
	}
	s.skipValue()
	return want.allows(s.json[begin:s.offset])
}

func (s *scanner) scanObject(want *shape) bool {
	// Each field that is required or part of a oneOf has its own bit. seenBits collects the bits of the fields that are set.
	var seenBits uint64
	for s.offset++; s.peek() == '"'; {
		name, f := s.readString(), shapeField{shape: want.element}
		if want.element == nil {
			f = want.fields[string(name)]
		}
		switch {
		case f.shape == nil:
			return false
		case s.peek() == 'n': // the API server drops a null
			s.skipValue()
			seenBits &^= f.bit
		case s.scanValue(f.shape):
			seenBits |= f.bit
		default:
			return false
		}
	}
	// The object must have all required fields, and exactly one field of a oneOf.
	return s.consume('}') && seenBits&want.requiredBits == want.requiredBits &&
		(want.oneOf == nil || bits.OnesCount64(seenBits&want.oneOfBits) == 1)
}

func (s *scanner) scanList(want *shape) bool {
	items := 0
	for s.offset++; s.peek() != ']' && s.peek() != 0; items++ {
		if !s.scanValue(want.element) {
			return false
		}
	}
	return s.consume(']') && items >= want.minItems
}

// consume advances past the next token if it is the given closing bracket, and reports whether it was.
func (s *scanner) consume(token byte) bool {
	if s.peek() != token {
		return false
	}
	s.offset++
	return true
}

func satisfiesCELRules(want *shape, object []byte) bool {
	var given map[string]any
	return utiljson.Unmarshal(object, &given) == nil && len(want.celViolations(given)) == 0
}

// allows reports whether a raw JSON value matches the shape, without looking inside the value. It is for scalars, and for
// objects that may have arbitrary fields.
func (s *shape) allows(value []byte) bool {
	switch {
	case len(value) == 0:
		return false
	case s.typeName == typeAny:
		return s.fields == nil
	}
	switch value[0] {
	case '{':
		return s.typeName == typeObject
	case 't', 'f':
		return s.typeName == typeBoolean
	case '"':
		return s.allowsText(bytes.TrimSuffix(value[1:], []byte(`"`)))
	case '[', 'n':
		return false
	}
	return s.allowsNumber(value)
}

func (s *shape) allowsText(text []byte) bool {
	switch {
	case s.typeName != typeString && s.typeName != typeIntOrString:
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
	if s.typeName == typeNumber {
		n, err := strconv.ParseFloat(string(text), 64)
		return err == nil && s.inRange(n)
	}
	n, err := strconv.ParseInt(string(text), 10, 64)
	return err == nil && (s.typeName == typeInteger || s.typeName == typeIntOrString) && s.inRange(float64(n))
}

// skipValue advances past the next value.
func (s *scanner) skipValue() {
	for depth := 0; ; {
		switch s.peek() {
		case 0:
			return
		case '"':
			s.readString()
		case '{', '[':
			s.offset++
			depth++
		case '}', ']':
			s.offset++
			depth--
		default: // a number, true, false or null
			for s.offset++; s.offset < len(s.json) && strings.IndexByte(" \t\r\n,:}]", s.json[s.offset]) < 0; s.offset++ {
			}
		}
		if depth <= 0 {
			return
		}
	}
}

// peek returns the first byte of the next token, or 0 at the end.
func (s *scanner) peek() byte {
	for i := s.offset; i < len(s.json); i++ {
		if c := s.json[i]; c > ' ' && c != ',' && c != ':' {
			s.offset = i
			return c
		}
	}
	s.offset = len(s.json)
	return 0
}

// readString reads a string, and returns it without its quotes. Escapes are not decoded.
func (s *scanner) readString() []byte {
	begin := s.offset + 1
	for i := begin; i < len(s.json); i++ {
		switch s.json[i] {
		case '\\':
			i++
		case '"':
			s.offset = i + 1
			return s.json[begin:i]
		}
	}
	s.offset = len(s.json)
	return nil
}
