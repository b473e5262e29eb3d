package e2e

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/sluice-kafka/sluice/test/suite"
)

// Comments on the line before a block of commands. CONTRIBUTING.md describes them.
const (
	markRefused = "refused"
	markVaries  = "output varies"
	markNotRun  = "not run: "
	markBeside  = "run beside Strimzi"
	// markWorkflow stands before a GitHub workflow, whose steps test/release runs.
	markWorkflow = "run as a workflow"
)

// block is a block of commands in a page.
type block struct {
	line   int
	script string
	mark   string
	// shown is the output that the page shows directly below.
	shown string
}

var (
	fencedBlock = regexp.MustCompile("(?m)^(?: *<!-- (.*) -->\n+)?( *)```(.*)\n((?s).*?)^ *```$")
	commandLine = regexp.MustCompile(`(?m)^ *(\$ |(kubectl|helm|sluice|bin/sluice|make|go|git|curl|kustomize|kafka-\S+\.sh) +[a-z-]).*`)
	// Markdown has other ways to write code than fences of backticks.
	otherBlock = regexp.MustCompile("(?m)(^\n(    |\t)|^[ >]*(~~~|```)).*")
)

// parseBlocks returns the commands of a page. It is an error if a command is anywhere but in a block of sh.
func parseBlocks(page string) ([]block, error) {
	var blocks []block
	var errs []error
	if found := otherBlock.FindString(fencedBlock.ReplaceAllString(page, "block")); found != "" {
		errs = append(errs, fmt.Errorf("%q is not run: write it between two lines of ```", found))
	}
	afterCommands := 0
	for _, at := range fencedBlock.FindAllStringSubmatchIndex(page, -1) {
		parts := fencedBlock.FindStringSubmatch(page[at[0]:at[1]])
		mark, indent, language := parts[1], parts[2], parts[3]
		body := strings.ReplaceAll("\n"+parts[4], "\n"+indent, "\n")[1:]
		line := 1 + strings.Count(page[:at[4]], "\n")
		switch language {
		case "sh":
			blocks, afterCommands = append(blocks, block{line: line, script: body, mark: mark}), at[1]
		case "text", "yaml", "json", "hcl", "promql", "mermaid":
			if language == "text" && afterCommands > 0 && strings.TrimSpace(page[afterCommands:at[0]]) == "" {
				blocks[len(blocks)-1].shown = body
			} else if found := commandLine.FindString(body); found != "" && (language != "yaml" || mark != markWorkflow) {
				errs = append(errs, fmt.Errorf("line %d: %q is not run: put it in a block of sh", line, found))
			}
		default:
			errs = append(errs, fmt.Errorf("line %d: a block of %q is not run: write sh for commands, and text for output", line, language))
		}
	}
	for _, b := range blocks {
		switch {
		case b.mark == markRefused && b.shown == "":
			errs = append(errs, fmt.Errorf("line %d: show the refusal in a block of text directly below", b.line))
		case b.mark != "" && b.mark != markRefused && b.mark != markVaries && b.mark != markBeside && b.whyNotRun() == "":
			errs = append(errs, fmt.Errorf("line %d: unknown comment %q: CONTRIBUTING.md lists the known ones", b.line, b.mark))
		}
	}
	return blocks, errors.Join(errs...)
}

// maxCodeWidth is the number of characters that fit into a code block of a README on GitHub.
const maxCodeWidth = 90

// wideCodeLines returns the lines in a page's code blocks that are longer than maxCodeWidth.
func wideCodeLines(page string) []string {
	var wide []string
	for _, parts := range fencedBlock.FindAllStringSubmatch(page, -1) {
		for line := range strings.SplitSeq(parts[4], "\n") {
			if utf8.RuneCountInString(line) > maxCodeWidth {
				wide = append(wide, line)
			}
		}
	}
	return wide
}

func (b block) whyNotRun() string {
	if reason, found := strings.CutPrefix(b.mark, markNotRun); found {
		return strings.TrimSpace(reason)
	}
	return ""
}

// check compares the output and the result of the commands with the page.
func (b block) check(output string, result error) error {
	if b.mark == markRefused && result == nil {
		return errors.New("succeeded, but the page shows a refusal")
	}
	if b.mark != markRefused && result != nil {
		return result
	}
	oneLine := func(s string) string { return strings.Join(strings.Fields(s), " ") }
	rest := oneLine(output)
	for part := range strings.SplitSeq(b.shown, "...") {
		var found bool
		if _, rest, found = strings.Cut(rest, oneLine(part)); !found && b.mark != markVaries {
			return fmt.Errorf("did not print %q", oneLine(part))
		}
	}
	return nil
}

func TestDocCodeBlockCheckerFailsWhenTheOutputDiffersFromThePage(t *testing.T) {
	suite.Declare(t, suite.Long, suite.Docs)
	const commands = "```sh\nkubectl apply\n```\n"
	const withOutput = commands + "\n```text\nno\nsuch ... topic\n```\n"
	failed := errors.New("exit status 1")
	for name, test := range map[string]struct {
		page, output string
		result       error
		wantErr      string
	}{
		"output as shown":            {page: withOutput, output: "no such old topic"},
		"other output":               {page: withOutput, output: "topic: no such", wantErr: "did not print"},
		"an example of output":       {page: "<!-- output varies -->\n" + withOutput},
		"a failure":                  {page: withOutput, output: "no such topic", result: failed, wantErr: "exit status"},
		"a failure in a list":        {page: "1. a\n\n   ```sh\n   false\n   ```\n", result: failed, wantErr: "exit status"},
		"the refusal":                {page: "<!-- refused -->\n" + withOutput, output: "no such topic", result: failed},
		"another refusal":            {page: "<!-- refused -->\n" + withOutput, output: "timeout", result: failed, wantErr: "did not print"},
		"only a warning":             {page: "<!-- refused -->\n" + withOutput, output: "no such topic", wantErr: "succeeded"},
		"a refusal without output":   {page: "<!-- refused -->\n" + commands, result: failed, wantErr: "show the refusal"},
		"no reason":                  {page: "<!-- not run: -->\n" + commands, wantErr: "unknown comment"},
		"a block without a language": {page: "a\n\n```\nls\n```\n", wantErr: `line 3: a block of ""`},
		"a command as output":        {page: "```text\nkubectl get pods\n```\n", wantErr: "is not run"},
		"a command in YAML":          {page: "```yaml\nrun: |\n  git status\n```\n", wantErr: "is not run"},
		"a command in a workflow":    {page: "<!-- run as a workflow -->\n```yaml\nrun: |\n  git status\n```\n"},
		"an indented block":          {page: "a\n\n    ls\n", wantErr: "is not run"},
		"a block without an end":     {page: "```sh\nls\n", wantErr: "is not run"},
	} {
		blocks, err := parseBlocks(test.page)
		for _, b := range blocks {
			err = errors.Join(err, b.check(test.output, test.result))
		}
		if (err == nil) != (test.wantErr == "") || !strings.Contains(fmt.Sprint(err), test.wantErr) {
			t.Errorf("%s: got %v, want %q", name, err, test.wantErr)
		}
	}

	fits, wide := strings.Repeat("█", maxCodeWidth), strings.Repeat("x", maxCodeWidth+1)
	if got := wideCodeLines("prose " + wide + "\n\n```text\n" + fits + "\n" + wide + "\n```\n"); !slices.Equal(got, []string{wide}) {
		t.Errorf("got the wide lines %q, want only %q", got, wide)
	}
}
