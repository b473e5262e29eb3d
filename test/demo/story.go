package main

import (
	"fmt"
	"io"
	"strings"
	"unicode/utf8"

	"github.com/sluice-kafka/sluice/internal/words"
)

// story prints what happens so that it reads from top to bottom, in 80 columns.
type story struct{ out io.Writer }

func (s *story) chapter(title string) {
	fmt.Fprintf(s.out, "\n%s\n%s\n", title, strings.Repeat("=", len(title)))
}

// say prints a paragraph of the demo's own text.
func (s *story) say(format string, args ...any) {
	text, indent := fmt.Sprintf(format, args...), ""
	if utf8.RuneCountInString(text) <= words.PageWidth {
		fmt.Fprintln(s.out, text)
		return
	}
	if strings.HasPrefix(text, "[ok] ") {
		indent = "     "
	}
	fmt.Fprint(s.out, words.Wrap("", indent, text, words.PageWidth))
}

func (s *story) blank() {
	fmt.Fprintln(s.out)
}

// command shows what a reader would type.
func (s *story) command(format string, args ...any) {
	s.blank()
	s.commandLine("$ ", fmt.Sprintf(format, args...))
}

// suggest shows a command for the reader to paste.
func (s *story) suggest(format string, args ...any) {
	s.commandLine("  ", fmt.Sprintf(format, args...))
}

func (s *story) commandLine(prompt, command string) {
	lines := strings.TrimSuffix(words.Wrap(prompt, "    ", command, words.PageWidth-2), "\n")
	fmt.Fprintln(s.out, strings.ReplaceAll(lines, "\n", " \\\n"))
}

// answer shows what came back. Lines that fit keep their spaces, so that tables stay aligned.
func (s *story) answer(text string) {
	for line := range strings.SplitSeq(strings.TrimRight(text, "\n"), "\n") {
		if utf8.RuneCountInString(line) <= words.PageWidth {
			fmt.Fprintln(s.out, line)
		} else {
			fmt.Fprint(s.out, words.Wrap("", "  ", line, words.PageWidth))
		}
	}
}

// check prints that a step had the expected result, or fails the demo.
func (s *story) check(ok bool, format string, args ...any) error {
	text := fmt.Sprintf(format, args...)
	if !ok {
		return fmt.Errorf("not as it should be: %s", text)
	}
	s.say("[ok] %s", text)
	return nil
}

// counted puts a number before its noun.
func counted(n int, noun string) string {
	if n != 1 && strings.HasSuffix(noun, "ch") {
		noun += "e"
	}
	return words.Count(n, noun)
}
