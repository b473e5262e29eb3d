package clients

import (
	"errors"
	"regexp"
	"regexp/syntax"
	"strings"
)

// onlyJava matches what Java and Go read differently: flags and special groups, named classes, and classes in a class.
var onlyJava = regexp.MustCompile(`\(\?|\\[pP]|\[[^\]]*\[`)

// maxExpression limits the work for one expression.
const maxExpression = 1000

// javaRejects says why a regular expression is not valid in Java. It is empty if it is valid, or if Go cannot tell.
func javaRejects(expression string) string {
	if len(expression) > maxExpression || onlyJava.MatchString(expression) {
		return ""
	}
	_, err := syntax.Parse(expression, syntax.Perl)
	var wrong *syntax.Error
	if !errors.As(err, &wrong) {
		return ""
	}
	const start = "it is not a regular expression: "
	switch wrong.Code {
	case syntax.ErrMissingParen, syntax.ErrUnexpectedParen, syntax.ErrMissingBracket:
		return start + "a bracket has no partner; add that, or write a backslash before it"
	case syntax.ErrTrailingBackslash:
		return start + "it ends with a backslash; remove that"
	case syntax.ErrMissingRepeatArgument:
		if !strings.HasPrefix(wrong.Expr, "{") {
			return start + "nothing stands before " + wrong.Expr + "; write .* for any text"
		}
	default:
	}
	return ""
}
