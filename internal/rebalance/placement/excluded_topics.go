package placement

import (
	"errors"
	"fmt"
	"regexp"
	"regexp/syntax"
)

// ParseTopics compiles a regular expression that selects topics, such as the topics to exclude from a rebalance. As in Cruise
// Control, the expression has to match the whole name of a topic.
func ParseTopics(text string) (matches func(topic string) bool, err error) {
	if len(text) > maxExpressionLength {
		return nil, fmt.Errorf("a regular expression of %d characters is too long; write one of %d at most", len(text), maxExpressionLength)
	}
	parsed, err := syntax.Parse(text, syntax.Perl)
	if syntaxErr, ok := errors.AsType[*syntax.Error](err); ok {
		err = fmt.Errorf("%s: `%s`", syntaxErr.Code, syntaxErr.Expr)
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
	maxExpressionLength = 4096
	maxInstructions     = 20_000
)
