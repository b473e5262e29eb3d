package main

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// Groups of commands.
const (
	groupManifests = "manifests"
	groupKafka     = "kafka"
	groupOperator  = "operator"
	groupOther     = "other"
)

var commandGroups = []*cobra.Group{
	{ID: groupManifests, Title: "Check manifests, and the clusters that run in Kubernetes"},
	{ID: groupKafka, Title: "Work on any Kafka cluster, with or without Kubernetes"},
	{ID: groupOperator, Title: "Run Sluice in Kubernetes (the Helm chart does this for you)"},
	{ID: groupOther, Title: "Other commands"},
}

// The width of the help, and the columns in which descriptions begin.
const (
	helpWidth     = 80
	commandColumn = 21
	flagColumn    = 28
)

// flagGroups is the annotation of a command that has a line for each group of its flags: the title, a tab, and the names.
const flagGroups = "flag-groups"

// groupFlags lists flags under a title in the help, in the order of the calls and of the names.
func groupFlags(cmd *cobra.Command, title string, names ...string) {
	if cmd.Annotations == nil {
		cmd.Annotations = map[string]string{}
	}
	cmd.Annotations[flagGroups] += title + "\t" + strings.Join(names, " ") + "\n"
}

// printUsage prints the help after the description of a command.
func printUsage(cmd *cobra.Command) error {
	out := cmd.OutOrStderr()
	usage := cmd.UseLine()
	if cmd.HasAvailableSubCommands() {
		usage = cmd.CommandPath() + " [command]"
	}
	fmt.Fprintf(out, "Usage:\n  %s\n", usage)
	printCommands(out, cmd)
	if cmd.HasExample() {
		fmt.Fprintf(out, "\nExamples:\n%s\n", cmd.Example)
	}
	printFlags(out, cmd)
	if cmd.HasAvailableSubCommands() {
		fmt.Fprintf(out, "\nUse \"%s [command] --help\" to learn more about a command.\n", cmd.CommandPath())
	}
	return nil
}

func printCommands(out io.Writer, parent *cobra.Command) {
	for _, group := range append(slices.Clone(parent.Groups()), &cobra.Group{Title: "Commands"}) {
		title := "\n" + group.Title + ":\n"
		for _, cmd := range parent.Commands() {
			if cmd.GroupID == group.ID && cmd.IsAvailableCommand() {
				fmt.Fprint(out, title)
				printRow(out, cmd.Name(), cmd.Short, commandColumn)
				title = ""
			}
		}
	}
}

func printFlags(out io.Writer, cmd *cobra.Command) {
	var listed []string
	for line := range strings.Lines(cmd.Annotations[flagGroups]) {
		title, names, _ := strings.Cut(line, "\t")
		printFlagGroup(out, cmd.Flags(), title, strings.Fields(names))
		listed = append(listed, strings.Fields(names)...)
	}
	var others []string
	cmd.Flags().VisitAll(func(f *pflag.Flag) {
		if !slices.Contains(listed, f.Name) {
			others = append(others, f.Name)
		}
	})
	title := "Flags"
	if len(listed) > 0 {
		title = "Other flags"
	}
	printFlagGroup(out, cmd.Flags(), title, others)
}

func printFlagGroup(out io.Writer, flags *pflag.FlagSet, title string, names []string) {
	title = "\n" + title + ":\n"
	for _, name := range names {
		f := flags.Lookup(name)
		if f.Hidden {
			continue
		}
		placeholder, description := pflag.UnquoteUsage(f)
		written := "    --" + f.Name
		if f.Shorthand != "" {
			written = "-" + f.Shorthand + ", --" + f.Name
		}
		if f.NoOptDefVal == "" {
			written += " " + strings.ToUpper(placeholder)
		}
		if !slices.Contains([]string{"", "[]", "false", "0", "0s"}, f.DefValue) {
			description += " (default: " + strings.Trim(f.DefValue, "[]") + ")"
		}
		fmt.Fprint(out, title)
		printRow(out, written, description, flagColumn)
		title = ""
	}
}

// printRow wraps a description in a column of its own. It begins on the next line if the name is too long.
func printRow(out io.Writer, name, description string, column int) {
	line := "  " + name
	if len(line)+2 > column {
		fmt.Fprintln(out, line)
		line = ""
	}
	for word := range strings.FieldsSeq(description) {
		if len(line) > column && len(line)+1+len(word) > helpWidth {
			fmt.Fprintln(out, line)
			line = ""
		}
		line = fmt.Sprintf("%-*s %s", column-1, line, word)
	}
	fmt.Fprintln(out, line)
}
