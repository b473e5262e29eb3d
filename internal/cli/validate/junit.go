package validate

import (
	"cmp"
	"encoding/xml"
	"fmt"
	"io"
)

// The JUnit report format that CI systems read. Each file is a test suite, and each object is a test case.
type (
	junitSuites struct {
		XMLName  xml.Name      `xml:"testsuites"`
		Name     string        `xml:"name,attr"`
		Tests    int           `xml:"tests,attr"`
		Failures int           `xml:"failures,attr"`
		Suites   []*junitSuite `xml:"testsuite"`
	}
	junitSuite struct {
		Name     string       `xml:"name,attr"`
		Tests    int          `xml:"tests,attr"`
		Failures int          `xml:"failures,attr"`
		Cases    []*junitCase `xml:"testcase"`
	}
	junitCase struct {
		Name    string        `xml:"name,attr"`
		Class   string        `xml:"classname,attr"`
		File    string        `xml:"file,attr,omitempty"`
		Line    int           `xml:"line,attr,omitempty"`
		Failure *junitFailure `xml:"failure"`
		Output  string        `xml:"system-out,omitempty"`
	}
	// junitFailure holds all errors of a test case, because some CI systems accept only one failure per case.
	junitFailure struct {
		Message string `xml:"message,attr"`
		Type    string `xml:"type,attr"`
		Text    string `xml:",chardata"`
	}
)

// junitCaseKey identifies the object that a test case represents.
type junitCaseKey struct {
	file, kind, namespace, name string
	line                        int
}

func (r *Report) writeJUnit(w io.Writer) error {
	root := r.buildJUnit()
	if _, err := io.WriteString(w, xml.Header); err != nil {
		return err
	}
	encoder := xml.NewEncoder(w)
	encoder.Indent("", "  ")
	if err := encoder.Encode(root); err != nil {
		return err
	}
	_, err := io.WriteString(w, "\n")
	return err
}

func (r *Report) buildJUnit() *junitSuites {
	b := junitBuilder{root: &junitSuites{Name: "sluice validate"}, suites: map[string]*junitSuite{},
		cases: map[junitCaseKey]*junitCase{}}
	b.fallbackSuiteName, b.fallbackCaseName = "all files", "the file"
	if r.checksStoredObjects {
		b.fallbackSuiteName, b.fallbackCaseName = "stored resources", "the cluster"
	}
	for _, o := range r.Objects {
		b.caseOf(junitCaseKey{o.File, o.Kind, o.Namespace, o.Name, o.Line})
	}
	for _, m := range r.Messages {
		b.add(m)
	}
	for _, s := range b.root.Suites {
		b.root.Tests += s.Tests
		b.root.Failures += s.Failures
	}
	return b.root
}

type junitBuilder struct {
	root   *junitSuites
	suites map[string]*junitSuite
	cases  map[junitCaseKey]*junitCase
	// fallbackSuiteName is the name of the test suite that collects the messages without a file. fallbackCaseName is the name of
	// the test case that collects the messages that are not about an object.
	fallbackSuiteName, fallbackCaseName string
}

func (b *junitBuilder) caseOf(o junitCaseKey) *junitCase {
	if c := b.cases[o]; c != nil {
		return c
	}
	s := b.suites[o.file]
	if s == nil {
		s = &junitSuite{Name: cmp.Or(escapePathForCI(o.file), b.fallbackSuiteName)}
		b.suites[o.file] = s
		b.root.Suites = append(b.root.Suites, s)
	}
	name := fmt.Sprintf("%s %s/%s", o.kind, o.namespace, o.name)
	switch {
	case o.kind == "":
		name = b.fallbackCaseName
	case o.namespace == "":
		name = fmt.Sprintf("%s %s", o.kind, o.name)
	}
	c := &junitCase{Name: plainText(name), Class: s.Name, File: escapePathForCI(o.file), Line: o.line}
	b.cases[o] = c
	s.Cases = append(s.Cases, c)
	s.Tests++
	return c
}

func (b *junitBuilder) add(m Message) {
	c := b.caseOf(junitCaseKey{m.File, m.Kind, m.Namespace, m.Name, m.objectLine})
	line := m.String() + "\n"
	switch {
	case m.Severity != Error:
		c.Output += line
	case c.Failure == nil:
		c.Failure = &junitFailure{Message: m.body(), Type: m.Rule, Text: line}
		b.suites[m.File].Failures++
	default:
		c.Failure.Text += line
	}
}
