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

// shape is the schema of one value: what Strimzi's CRD requires of the value in one version of the API.
type shape struct {
	// typeName holds the OpenAPI type of the value, which is one of the constants above.
	typeName string
	// fields has the known fields of an object, by name. It is nil if the value can have arbitrary fields.
	fields map[string]shapeField
	// element is the shape of the items of a list, or of the values of a map.
	element *shape

	// An object must have all fields in required, and exactly one of the fields in oneOf. requiredBits and oneOfBits are the
	// same two sets as bit masks; see shapeField.bit.
	required, oneOf         []string
	requiredBits, oneOfBits uint64
	// celRuleKeys identifies the CEL rules that the CRD has for the value. Each entry is a key of the map celRules, which
	// implements them.
	celRuleKeys []string

	enum             []string
	pattern          *regexp.Regexp
	minimum, maximum *float64
	minItems         int
}

// shapeField is a field of an object.
type shapeField struct {
	*shape
	// bit stands for the field in the masks requiredBits and oneOfBits of the enclosing shape. It is 0 if the field is in
	// neither set.
	bit uint64
}

// itemShape returns the shape of a list's items. For any other shape, it returns the shape itself.
func (s *shape) itemShape() *shape {
	for s.typeName == typeArray {
		s = s.element
	}
	return s
}

func (s *shape) inRange(n float64) bool {
	return (s.minimum == nil || n >= *s.minimum) && (s.maximum == nil || n <= *s.maximum)
}

// hasType reports whether a value has the type of the shape.
func (s *shape) hasType(value any) bool {
	actualType := typeOf(value)
	switch s.typeName {
	case typeAny:
		return true
	case typeNumber:
		return actualType == typeNumber || actualType == typeInteger
	case typeIntOrString:
		return actualType == typeString || actualType == typeInteger
	}
	return actualType == s.typeName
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

// shapesByName has the shapes that strimzi.txt defines, by name. That file is a table that is generated from Strimzi's CRDs.
type shapesByName map[string]*shape

// readShapes parses the lines of strimzi.txt. Each line has a shape's name and type, followed by constraints (key=value) and
// fields (name:shape). A line refers only to shapes on earlier lines. For example:
//
//	port integer minimum=9092
//	listeners object port!:port tls!:boolean
func readShapes(lines string) shapesByName {
	all := shapesByName{"any": {}}
	for _, typeName := range []string{typeBoolean, typeInteger, typeIntOrString, typeNumber, typeObject, typeString} {
		all[typeName] = &shape{typeName: typeName}
	}
	for line := range strings.Lines(lines) {
		parts := strings.Fields(line)
		s := &shape{typeName: parts[1]}
		for _, part := range parts[2:] {
			separator := strings.IndexAny(part, "=:")
			if key, value := part[:separator], part[separator+1:]; part[separator] == ':' {
				s.addField(key, all.lookUp(value))
			} else if key == "of" {
				s.element = all.lookUp(value)
			} else {
				s.addConstraint(key, value)
			}
		}
		all[parts[0]] = s
	}
	return all
}

// lookUp returns the shape with the given name. A name such as "[]port" stands for a list, whose shape is created on first use.
func (all shapesByName) lookUp(name string) *shape {
	if item, ok := strings.CutPrefix(name, "[]"); ok && all[name] == nil {
		all[name] = &shape{typeName: typeArray, element: all.lookUp(item)}
	}
	return all[name]
}

// addField adds a field to the shape of an object. A name that ends with "!" marks a required field. addField must be called
// after addConstraint, because it needs s.oneOf to assign the field's bit.
func (s *shape) addField(name string, value *shape) {
	name, required := strings.CutSuffix(name, "!")
	// Bits are assigned from the lowest upward, so the used bits plus 1 give the next free bit: 0b011 + 1 = 0b100.
	f, nextBit := shapeField{shape: value}, (s.requiredBits|s.oneOfBits)+1
	if required {
		f.bit, s.required = nextBit, append(s.required, name)
		s.requiredBits |= nextBit
	}
	if slices.Contains(s.oneOf, name) {
		f.bit = nextBit
		s.oneOfBits |= nextBit
	}
	if s.fields == nil {
		s.fields = map[string]shapeField{}
	}
	s.fields[name] = f
}

func (s *shape) addConstraint(key, value string) {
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
		s.celRuleKeys = append(s.celRuleKeys, value)
	}
}
