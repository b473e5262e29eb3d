package fields

import (
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// Types of values, as OpenAPI names them.
const (
	typeAny         = ""
	typeArray       = "array"
	typeBoolean     = "boolean"
	typeInteger     = "integer"
	typeIntOrString = "intOrString"
	typeNumber      = "number"
	typeObject      = "object"
	typeString      = "string"
)

// shape is what a CRD requires of a value, in one version of the API.
type shape struct {
	// is holds the OpenAPI type of the value, which is one of the constants above.
	is string
	// fields has the known fields of an object, by name. It is nil if the value can have arbitrary fields.
	fields map[string]member
	// of is the shape of the items of a list, or of the values of a map.
	of *shape

	// An object must have all fields in required, and exactly one of the fields in oneOf. requiredBits and oneOfBits are the
	// same two sets as bit masks; see member.bit.
	required, oneOf         []string
	requiredBits, oneOfBits uint64
	// rules identifies the CEL rules that the CRD has for the value. Each entry is a key of the map celRules, which implements
	// them.
	rules []string

	enum             []string
	pattern          *regexp.Regexp
	minimum, maximum *float64
	minItems         int
}

// member is a field of an object.
type member struct {
	*shape
	// bit stands for the field in requiredBits and oneOfBits.
	bit uint64
}

// item returns the shape of a list's items. For any other shape, it returns the shape itself.
func (s *shape) item() *shape {
	for s.is == typeArray {
		s = s.of
	}
	return s
}

func (s *shape) inRange(n float64) bool {
	return (s.minimum == nil || n >= *s.minimum) && (s.maximum == nil || n <= *s.maximum)
}

// hasType reports whether a value has the type of the shape.
func (s *shape) hasType(value any) bool {
	is := typeOf(value)
	switch s.is {
	case typeAny:
		return true
	case typeNumber:
		return is == typeNumber || is == typeInteger
	case typeIntOrString:
		return is == typeString || is == typeInteger
	}
	return is == s.is
}

// typeOf returns the type of a decoded value, or typeAny for a null.
func typeOf(value any) string {
	switch v := value.(type) {
	case string:
		return typeString
	case bool:
		return typeBoolean
	case int64:
		return typeInteger
	case float64:
		if v == math.Trunc(v) && math.Abs(v) < math.MaxInt64 {
			return typeInteger
		}
		return typeNumber
	case []any:
		return typeArray
	case map[string]any:
		return typeObject
	}
	return typeAny
}

// shapes has the shapes that strimzi.txt defines, by name. That file is a table that is generated from Strimzi's CRDs.
type shapes map[string]*shape

// readShapes parses the lines of strimzi.txt. Each line has a shape's name and type, followed by constraints (key=value) and
// fields (name:shape). A line refers only to shapes on earlier lines.
func readShapes(lines string) shapes {
	all := shapes{"any": {}}
	for _, is := range []string{typeBoolean, typeInteger, typeIntOrString, typeNumber, typeObject, typeString} {
		all[is] = &shape{is: is}
	}
	for line := range strings.Lines(lines) {
		parts := strings.Fields(line)
		s := &shape{is: parts[1]}
		for _, part := range parts[2:] {
			at := strings.IndexAny(part, "=:")
			if key, value := part[:at], part[at+1:]; part[at] == ':' {
				s.addField(key, all.named(value))
			} else if key == "of" {
				s.of = all.named(value)
			} else {
				s.addLimit(key, value)
			}
		}
		all[parts[0]] = s
	}
	return all
}

func (all shapes) named(name string) *shape {
	if item, ok := strings.CutPrefix(name, "[]"); ok && all[name] == nil {
		all[name] = &shape{is: typeArray, of: all.named(item)}
	}
	return all[name]
}

// addField adds a field to the shape of an object. A name that ends with "!" marks a required field. addField must be called
// after addLimit, because it needs s.oneOf to assign the field's bit.
func (s *shape) addField(name string, value *shape) {
	name, required := strings.CutSuffix(name, "!")
	f, next := member{shape: value}, (s.requiredBits|s.oneOfBits)+1
	if required {
		f.bit, s.required = next, append(s.required, name)
		s.requiredBits |= next
	}
	if slices.Contains(s.oneOf, name) {
		f.bit = next
		s.oneOfBits |= next
	}
	if s.fields == nil {
		s.fields = map[string]member{}
	}
	s.fields[name] = f
}

func (s *shape) addLimit(key, value string) {
	number, _ := strconv.ParseFloat(value, 64) // number is used only for the keys whose value is numeric
	switch key {
	case "enum":
		s.enum = strings.Split(value, ",")
	case "oneOf":
		s.oneOf = strings.Split(value, ",")
	case "pattern":
		s.pattern = regexp.MustCompile(value)
	case "minimum":
		s.minimum = &number
	case "maximum":
		s.maximum = &number
	case "minItems":
		s.minItems = int(number)
	case "rule":
		s.rules = append(s.rules, value)
	}
}
