package policy

import (
	"errors"
	"fmt"
	"regexp"
	"regexp/syntax"
	"strings"

	"k8s.io/utils/lru"
)

const namespaceVariable = "{namespace}"

// namePattern is the regular expression that a topic policy requires whole topic names to match. In it, {namespace} stands for
// the namespace of the KafkaTopic, as in '{namespace}\..+'. A namePattern is safe for concurrent use.
type namePattern struct {
	text          string
	usesNamespace bool
	// compiled caches the *regexp.Regexp for each recently used namespace.
	compiled *lru.Cache
}

// maxCompiledExpressions limits the cache of compiled expressions, so that short-lived namespaces do not make it grow forever.
const maxCompiledExpressions = 256

func newNamePattern(text string) (*namePattern, error) {
	p := &namePattern{text: text, usesNamespace: strings.Contains(text, namespaceVariable), compiled: lru.New(maxCompiledExpressions)}
	expression := p.expressionFor("namespace")
	if unknown := variablePattern.FindString(expression); unknown != "" {
		return nil, fmt.Errorf("%s is unknown: the only variable is %s", unknown, namespaceVariable)
	}
	if _, err := regexp.Compile(expression); err != nil {
		return nil, fmt.Errorf("must be a regular expression, such as '{namespace}\\..+': %w", err)
	}
	switch {
	case strings.HasSuffix(text, "-*"), strings.HasSuffix(text, "_*"):
		return nil, errors.New("must be a regular expression, not a wildcard pattern: write .* instead of *")
	case strings.Contains(text, "$"+namespaceVariable):
		return nil, errors.New("write " + namespaceVariable + " without the $")
	}
	return p, nil
}

var variablePattern = regexp.MustCompile(`\{[a-zA-Z]{2,}\}`)

// expressionFor returns the regular expression with {namespace} replaced.
func (p *namePattern) expressionFor(namespace string) string {
	return strings.ReplaceAll(p.text, namespaceVariable, regexp.QuoteMeta(namespace))
}

func (p *namePattern) matches(namespace, name string) bool {
	if !p.usesNamespace {
		namespace = ""
	}
	compiled, ok := p.compiled.Get(namespace)
	if !ok {
		re, err := regexp.Compile("^(?:" + p.expressionFor(namespace) + ")$")
		if err != nil { // possible if the pattern has {namespace} inside [...]
			return false
		}
		p.compiled.Add(namespace, re)
		compiled = re
	}
	return compiled.(*regexp.Regexp).MatchString(name)
}

// suggestName returns a topic name that matches the pattern and, if possible, resembles name. It returns "" if it finds none.
func (p *namePattern) suggestName(namespace, name string) string {
	parsed, err := syntax.Parse(p.expressionFor(namespace), syntax.Perl)
	if err != nil {
		return ""
	}
	lastPart := name[strings.LastIndex(name, ".")+1:]
	for _, filler := range []string{lastPart, strings.ToLower(lastPart), "example", ""} {
		if example := generateMatch(parsed, filler); legalTopicName.MatchString(example) && p.matches(namespace, example) {
			return example
		}
	}
	return ""
}

var legalTopicName = regexp.MustCompile(`^[\w.-]{1,249}$`)

// generateMatch returns a short text that matches an expression. For each repetition, such as .+, it inserts filler if filler
// matches that repetition. For shop\..+ and the filler "orders", it returns "shop.orders".
func generateMatch(re *syntax.Regexp, filler string) string {
	switch re.Op { //nolint:exhaustive // the others match empty text
	case syntax.OpLiteral:
		return string(re.Rune)
	case syntax.OpAnyChar, syntax.OpAnyCharNotNL, syntax.OpCharClass:
		return regexp.MustCompile(re.String()).FindString("abcdefghijklmnopqrstuvwxyz1234567890ABCDEFGHIJKLMNOPQRSTUVWXYZ._-")
	case syntax.OpCapture, syntax.OpAlternate:
		return generateMatch(re.Sub[0], filler)
	case syntax.OpConcat:
		var b strings.Builder
		for _, part := range re.Sub {
			b.WriteString(generateMatch(part, filler))
		}
		return b.String()
	case syntax.OpStar, syntax.OpPlus, syntax.OpRepeat:
		if fits, _ := regexp.MatchString("^(?:"+re.String()+")$", filler); fits {
			return filler
		}
		if re.Op == syntax.OpPlus {
			return generateMatch(re.Sub[0], filler)
		}
		return strings.Repeat(generateMatch(re.Sub[0], filler), re.Min)
	}
	return ""
}
