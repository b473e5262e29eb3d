package fields

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/sluice-kafka/sluice/internal/words"
)

// This file builds the messages about values that Strimzi's CRDs do not allow. A shape is the schema of one value in those
// CRDs, and a position is a shape together with the value's path.

// typeNames are the names of the types as messages show them.
// typeOf returns typeAny for a null value, which is why messages call that type empty.
var typeNames = map[string]string{
	typeAny: "empty", typeArray: "a list", typeBoolean: "a boolean", typeInteger: "a number", typeNumber: "a number",
	typeObject: "an object", typeString: "a string",
}

// WrongType returns the message for a value that does not have the wanted OpenAPI type.
func WrongType(want string, value any) string {
	actualType := typeOf(value)
	wantedName, fix := typeNames[want], ""
	switch want {
	case typeObject:
		fix = "indent its fields under it, or leave it out"
	case typeArray:
		fix = "write each item on its own line, after a dash"
	case typeBoolean:
		return "must be true or false without quotes, and is " + typeNames[actualType]
	case typeInteger:
		wantedName, fix = "a whole number", adviceForNumber(value, func(s string) error { _, err := strconv.ParseInt(s, 10, 64); return err })
	case typeNumber:
		fix = adviceForNumber(value, func(s string) error { _, err := strconv.ParseFloat(s, 64); return err })
	case typeIntOrString:
		wantedName, fix = "a string or a whole number", adviceForString(actualType)
	default:
		fix = adviceForString(actualType)
	}
	return fmt.Sprintf("must be %s, and is %s: %s", wantedName, typeNames[actualType], fix)
}

func adviceForNumber(value any, parse func(string) error) string {
	if s, ok := value.(string); ok && parse(strings.TrimSpace(s)) == nil {
		return "remove the quotes"
	}
	return "write digits only"
}

func adviceForString(actualType string) string {
	if actualType == typeBoolean || actualType == typeInteger || actualType == typeNumber {
		return "put it in quotes"
	}
	return "write a single value"
}

// describeExpectedValue describes the value that a missing field should have. The result is appended to the words "add this
// field", as in ", with the value true or false".
func (s *shape) describeExpectedValue() string {
	switch {
	case s.enum != nil:
		return ", with the value " + words.OneOf(s.enum)
	case s.typeName == typeBoolean:
		return ", with the value true or false"
	case s.minItems > 0:
		return ", with at least one item"
	case s.typeName == typeObject && s.required == nil:
		return ", even if it is only {}"
	case s.typeName == typeObject:
		return ", with " + words.NounWithNames("the field", s.required, words.All)
	}
	return ", with " + typeNames[s.typeName]
}

// describeEnumMismatch returns the message for a text that is not among the allowed values of an enum. source says where that
// list comes from, such as "the cluster's CRD".
func describeEnumMismatch(text string, allowed []string, source string) string {
	all := fmt.Sprintf("%s allows only %s", source, words.OneOf(allowed))
	if near, ok := words.NearestSpelling(text, allowed); ok && len(allowed) > 1 {
		return fmt.Sprintf("%s: did you mean %q?", all, near)
	}
	return all
}

const (
	formAmount  = "an amount such as 500m, 2 or 4Gi"
	formSize    = "a size such as 500Mi or 4Gi"
	formHeap    = "a whole number with the unit m or g, such as 512m or 2g"
	formNetwork = "a rate such as 10000KiB/s or 100MB/s"
)

// forms has a readable description of each regular expression that the CRDs require a field to match. The key is the end of the
// field's path.
var forms = map[string]string{
	"limits": formAmount, "requests": formAmount,
	"sizeLimit": formSize, "tmpDirSizeLimit": formSize, "disk": formSize,
	"-Xms": formHeap, "-Xmx": formHeap,
	"inboundNetwork": formNetwork, "outboundNetwork": formNetwork,
	"cpu":            "a number of cores such as 2, 0.5 or 500m",
	"url":            "a URL that begins with http://, https:// or ftp://, without spaces or brackets",
	"alias":          "1 to 100 letters, digits, '.', '_' and '-'",
	"listeners.name": "1 to 11 lowercase letters and digits",
	"plugins.name":   "at least 2 lowercase letters, digits, '-' and '_', and begin and end with a letter or digit",
}

// describePatternMismatch returns the message for a string that does not match the regular expression in its field's schema.
func (p position) describePatternMismatch() string {
	for pathSuffix, form := range forms {
		if strings.HasSuffix(p.pathWithoutIndexes, "."+pathSuffix) {
			return "must be " + form
		}
	}
	return "must match " + p.pattern.String()
}

func (s *shape) describeAllowedRange() string {
	switch {
	case s.maximum == nil:
		return fmt.Sprintf("must be %v or more", *s.minimum)
	case s.minimum == nil:
		return fmt.Sprintf("must be %v or less", *s.maximum)
	}
	return fmt.Sprintf("must be %v to %v", *s.minimum, *s.maximum)
}
