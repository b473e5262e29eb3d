package placement

import (
	"errors"
	"fmt"
	"regexp"
	"regexp/syntax"
)

// ParseTopics compiles a regular expression that has to match the whole name of a topic, as in
// Cruise Control.
func ParseTopics(text string) (matches func(topic string) bool, err error) {
	if len(text) > maxExpression {
		return nil, fmt.Errorf("a regular expression of %d characters is too long; write one of %d at most", len(text), maxExpression)
	}
	parsed, err := syntax.Parse(text, syntax.Perl)
	if invalid, ok := errors.AsType[*syntax.Error](err); ok {
		err = fmt.Errorf("%s: `%s`", invalid.Code, invalid.Expr)
	}
	if err != nil {
		return nil, fmt.Errorf("not a regular expression that Sluice supports (%w); write one without lookaheads and backreferences, such as audit-.*|orders", err)
	}
	program, err := syntax.Compile(parsed.Simplify())
	if err != nil {
		return nil, err
	}
	if len(program.Inst) > maxInstructions {
		return nil, errors.New("this regular expression takes too long to match; write one with fewer repetitions")
	}
	expression, err := regexp.Compile("^(?:" + text + ")$")
	if err != nil {
		return nil, err
	}
	return expression.MatchString, nil
}

// These constants limit the length of a regular expression and the number of instructions that it compiles to. The time to
// match a topic can grow with the length of the topic's name times the number of instructions.
const (
	maxExpression   = 4096
	maxInstructions = 20_000
)
