package main

import (
	"flag"
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// The generator is a test because no other program can import the commands of package main.
var writeCommandsPage = flag.Bool("write-commands-page", false, "write docs/reference/commands.md")

func TestCommandsPageIsCurrent(t *testing.T) {
	const file = "../../docs/reference/commands.md"
	if *writeCommandsPage {
		if err := os.WriteFile(file, []byte(commandsPage()), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if page, err := os.ReadFile(file); err != nil || string(page) != commandsPage() {
		t.Errorf("%s differs from the help (error: %v): run make generate", file, err)
	}
}

const commandsIntroduction = `<!-- Written by make generate from the help in cmd/sluice; do not edit. -->

# Commands and flags

This page lists all commands and their flags. To read the same text in a terminal, add ` + "`--help`" + ` to a command.

| Command | Purpose |
| --- | --- |
`

func commandsPage() string {
	root := newRoot()
	root.InitDefaultCompletionCmd()
	var index, sections strings.Builder
	for _, group := range root.Groups() {
		for _, cmd := range root.Commands() {
			if cmd.GroupID == group.ID && cmd.IsAvailableCommand() {
				fmt.Fprintf(&index, "| [`sluice %[1]s`](#sluice-%[1]s) | %[2]s |\n", cmd.Name(), cmd.Short)
				writeCommand(&sections, cmd)
			}
		}
	}
	return commandsIntroduction + index.String() + sections.String()
}

func writeCommand(b *strings.Builder, cmd *cobra.Command) {
	fmt.Fprintf(b, "\n## %s\n\n", cmd.CommandPath())
	if cmd.Long == "" {
		b.WriteString(cmd.Short + ".\n")
	}
	for line := range strings.Lines(cmd.Long) {
		if text := strings.TrimSpace(line); strings.HasPrefix(line, "  ") {
			b.WriteString("`" + text + "`\n")
		} else {
			b.WriteString(markCode(text) + "\n")
		}
	}
	if cmd.HasSubCommands() {
		b.WriteString("\n")
		for _, sub := range cmd.Commands() {
			fmt.Fprintf(b, "- `%s`\n", sub.CommandPath())
		}
		writeFlagTables(b, cmd.Commands()[0]) // only completion has subcommands, and their flags are equal
		return
	}
	fmt.Fprintf(b, "\nUsage: `%s`\n", cmd.UseLine())
	writeExamples(b, cmd.Example)
	if cmd.Name() == "operator" {
		b.WriteString("\n[Configuration](configuration.md) lists the flags, with their environment variables and chart values.\n")
		return
	}
	writeFlagTables(b, cmd)
}

// writeExamples writes a list, because the tests of the manual run the commands in code blocks.
func writeExamples(b *strings.Builder, examples string) {
	if examples != "" {
		b.WriteString("\nExamples:\n\n")
	}
	indent := ""
	for line := range strings.Lines(strings.ReplaceAll(examples, "\\\n    ", "")) {
		if text, isComment := strings.CutPrefix(strings.TrimSpace(line), "# "); isComment {
			fmt.Fprintf(b, "- %s:\n", text)
			indent = "  "
		} else if text != "" {
			fmt.Fprintf(b, "%s- `%s`\n", indent, text)
		}
	}
}

func writeFlagTables(b *strings.Builder, cmd *cobra.Command) {
	for _, group := range visibleFlags(cmd) {
		fmt.Fprintf(b, "\n%s:\n\n| Flag | Description |\n| --- | --- |\n", group.title)
		for _, f := range group.flags {
			_, description := pflag.UnquoteUsage(f)
			description = markCode(description)
			if value := flagDefault(f); value != "" {
				description += " (default: `" + value + "`)"
			}
			fmt.Fprintf(b, "| `%s` | %s |\n", strings.TrimSpace(flagSyntax(f)), strings.ReplaceAll(description, "|", `\|`))
		}
	}
}

// codeInHelp matches flags, environment variables, annotations and paths in the home directory.
var codeInHelp = regexp.MustCompile(`\B--?[a-zA-Z][a-z-]*|\$[A-Z]+|[A-Z]+_[A-Z_]+|sluice\.dev/[a-z-]+|~/[\w./]+`)

func markCode(text string) string { return codeInHelp.ReplaceAllString(text, "`$0`") }
