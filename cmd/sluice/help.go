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

// helpWidth is the line width of the help. commandColumn and flagColumn are the columns in which the descriptions of commands and
// of flags begin.
const (
	helpWidth     = 80
	commandColumn = 21
	flagColumn    = 28
)

// flagGroupsAnnotation is the key of the cobra annotation that stores a command's flag groups. Each group is one line, which
// consists of the title, a tab, and the flag names.
const flagGroupsAnnotation = "flag-groups"

// groupFlags lists the named flags under a title in the help. Groups and flags appear in the order in which they are passed.
func groupFlags(cmd *cobra.Command, title string, names ...string) {
	if cmd.Annotations == nil {
		cmd.Annotations = map[string]string{}
	}
	cmd.Annotations[flagGroupsAnnotation] += title + "\t" + strings.Join(names, " ") + "\n"
}

// printUsage prints the part of the help that follows a command's description: usage, subcommands, examples and flags.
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
	for _, group := range visibleFlagGroups(cmd) {
		fmt.Fprintf(out, "\n%s:\n", group.title)
		for _, f := range group.flags {
			_, description := pflag.UnquoteUsage(f)
			if value := flagDefault(f); value != "" {
				description += " (default: " + value + ")"
			}
			printRow(out, flagSyntax(f), description, flagColumn)
		}
	}
}

type flagGroup struct {
	title string
	flags []*pflag.Flag
}

// visibleFlagGroups returns a command's flags for the help: first the groups that groupFlags has defined, and then one group with
// all other flags that are not hidden.
func visibleFlagGroups(cmd *cobra.Command) (groups []flagGroup) {
	var groupedFlags []*pflag.Flag
	ungrouped := flagGroup{title: "Flags"}
	for line := range strings.Lines(cmd.Annotations[flagGroupsAnnotation]) {
		title, names, _ := strings.Cut(line, "\t")
		group := flagGroup{title: title}
		for name := range strings.FieldsSeq(names) {
			group.flags = append(group.flags, cmd.Flags().Lookup(name))
		}
		groups, groupedFlags = append(groups, group), append(groupedFlags, group.flags...)
		ungrouped.title = "Other flags"
	}
	cmd.Flags().VisitAll(func(f *pflag.Flag) {
		if !f.Hidden && !slices.Contains(groupedFlags, f) {
			ungrouped.flags = append(ungrouped.flags, f)
		}
	})
	if len(ungrouped.flags) > 0 {
		groups = append(groups, ungrouped)
	}
	return groups
}

// flagSyntax returns a flag as the help shows it, indented so that the long names of all flags line up.
func flagSyntax(f *pflag.Flag) string {
	syntax := "    --" + f.Name
	if f.Shorthand != "" {
		syntax = "-" + f.Shorthand + ", --" + f.Name
	}
	if placeholder, _ := pflag.UnquoteUsage(f); f.NoOptDefVal == "" {
		syntax += " " + strings.ToUpper(placeholder)
	}
	return syntax
}

// flagDefault returns the default of a flag for the help, or an empty string if the default is a zero value.
func flagDefault(f *pflag.Flag) string {
	if slices.Contains([]string{"false", "0", "0s"}, f.DefValue) {
		return ""
	}
	return strings.Trim(f.DefValue, "[]")
}

// printRow prints a name, and wraps its description in a second column. If the name is too long, the description begins on the
// next line.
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
