package main

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/sluice-kafka/sluice/internal/operator/options"
	"github.com/sluice-kafka/sluice/internal/words"
)

// This file detects common mistakes on the command line, such as a mistyped flag or a missing value, and turns them into error
// messages that say what to write instead.

// explainUsageError replaces an error of the flag parser with a message that says what is wrong and what to write instead.
func explainUsageError(cmd *cobra.Command, args []string, err error) error {
	if dashErr := checkDashes(cmd, args); dashErr != nil {
		return dashErr
	}
	if unknown, ok := errors.AsType[*pflag.NotExistError](err); ok {
		return explainUnknownFlag(cmd, unknown)
	}
	if invalid, ok := errors.AsType[*pflag.InvalidValueError](err); ok {
		return fmt.Errorf("--%s=%s: %s", invalid.GetFlag().Name, words.Command(words.CutMiddle(invalid.GetValue(), 80)), options.ExpectedValue(invalid))
	}
	if missing, ok := errors.AsType[*pflag.ValueRequiredError](err); ok {
		return explainMissingValue(missing.GetFlag())
	}
	if stray, ok := errors.AsType[strayArgumentError](err); ok {
		return stray.explain(cmd, args)
	}
	if !cmd.HasParent() {
		return explainUnknownCommand(cmd, args, err)
	}
	return err
}

func explainMissingValue(f *pflag.Flag) error {
	placeholder, _ := pflag.UnquoteUsage(f)
	return fmt.Errorf("--%[1]s needs a value: write --%[1]s %[2]s", f.Name, strings.ToUpper(placeholder))
}

// checkDashes returns an error if a long flag does not begin with exactly two hyphens. With one hyphen, as in -dry-run, the
// parser would read the flag as several short flags. Typographic dashes, as in –dry-run, come from word processors.
func checkDashes(cmd *cobra.Command, args []string) error {
	for _, arg := range args {
		typedFlag, _, _ := strings.Cut(arg, "=")
		name := strings.TrimLeft(typedFlag, "-‐‑‒–—−")
		if dashes := strings.TrimSuffix(typedFlag, name); dashes != "" && dashes != "--" && cmd.Flags().Lookup(name) != nil {
			return fmt.Errorf("%s: write --%s, with two hyphens", typedFlag, name)
		}
	}
	return nil
}

// namesInOtherTools maps each Sluice flag to the names that Kafka's tools, kubectl and similar commands use for the same purpose.
// A user who types --broker-list, for example, is asked "did you mean --bootstrap-server?". These names are not accepted as
// aliases, because their meaning or their values may differ.
var namesInOtherTools = map[string][]string{
	"bootstrap-server": {"broker-list", "brokers", "broker", "server", "servers", "zookeeper", "b"},
	"command-config":   {"config", "consumer.config", "producer.config", "admin.config", "client-config", "properties"},
	"execute":          {"reassignment-json-file", "apply", "rollback", "undo"},
	"to-brokers":       {"broker-list"},
	"remove-brokers":   {"drain", "decommission"},
	"yes":              {"force", "auto-approve", "skip-confirm"},
	"dry-run":          {"generate"},
	"stop":             {"cancel", "abort"},
	"output":           {"format", "json"},
	"filename":         {"files", "path", "dir"},
	"kube-context":     {"context"},
	"policies":         {"policy", "policy-file"},
	"recursive":        {"recurse"},
	"old":              {"base", "previous"},
	"throttle":         {"rate"},
	"window":           {"duration", "interval"},
}

func explainUnknownFlag(cmd *cobra.Command, unknown *pflag.NotExistError) error {
	name, typedFlag := unknown.GetSpecifiedName(), "--"+unknown.GetSpecifiedName()
	if unknown.GetSpecifiedShortnames() != "" {
		typedFlag = "-" + name
	}
	problem := "unknown flag " + words.Printable(words.CutEnd(typedFlag, 80))
	if suggested := suggestedFlags(cmd.Flags(), name); len(suggested) > 0 {
		return fmt.Errorf("%s: did you mean %s?", problem, words.OneOf(suggested))
	}
	var commandsWithFlag []string
	for _, other := range cmd.Root().Commands() {
		if other.Flags().Lookup(name) != nil || len(name) == 1 && other.Flags().ShorthandLookup(name) != nil {
			commandsWithFlag = append(commandsWithFlag, other.CommandPath())
		}
	}
	if len(commandsWithFlag) > 0 {
		return fmt.Errorf("%s: it belongs to %s", problem, words.OneOf(commandsWithFlag))
	}
	return errors.New(problem)
}

// suggestedFlags returns the flags that a user may have meant by unknownName. It first looks for the name among the shorthands
// and in namesInOtherTools. Only if that finds nothing does it return flags with a similar spelling.
func suggestedFlags(flags *pflag.FlagSet, unknownName string) []string {
	var all, suggested []string
	flags.VisitAll(func(f *pflag.Flag) {
		if f.Hidden {
			return
		}
		all = append(all, f.Name)
		if slices.Contains(namesInOtherTools[f.Name], strings.ToLower(unknownName)) ||
			unknownName != "" && strings.EqualFold(f.Shorthand, unknownName) {
			suggested = append(suggested, f.Name)
		}
	})
	if len(suggested) == 0 {
		suggested = words.Suggestions(unknownName, all)
	}
	slices.Sort(suggested)
	for i, name := range suggested {
		suggested[i] = "--" + name
	}
	return suggested
}

func explainUnknownCommand(root *cobra.Command, args []string, err error) error {
	if len(args) == 0 || strings.HasPrefix(args[0], "-") {
		return err
	}
	if similar := root.SuggestionsFor(args[0]); len(similar) > 0 {
		return fmt.Errorf("unknown command %s: did you mean %s?", words.Quote(args[0]), words.OneOf(similar))
	}
	var names []string
	for _, cmd := range root.Commands() {
		if cmd.GroupID == groupKafka || cmd.GroupID == groupManifests {
			names = append(names, cmd.Name())
		}
	}
	return fmt.Errorf("unknown command %s: begin with a command, such as %s", words.Quote(args[0]), words.OneOf(names))
}

// refuseUnknownHelpTopics adds cobra's help command, and makes it fail for an unknown command instead of exiting with 0.
func refuseUnknownHelpTopics(root *cobra.Command) {
	root.InitDefaultHelpCmd()
	help, _, _ := root.Find([]string{"help"})
	help.Args = func(_ *cobra.Command, args []string) error {
		if _, _, err := root.Find(args); err != nil {
			return runError{explainUnknownCommand(root, args, err)}
		}
		return nil
	}
}

// strayArgumentError reports a positional argument that the command does not take.
type strayArgumentError string

func (e strayArgumentError) Error() string {
	return "unexpected argument " + words.Quote(string(e))
}

// refusePositionalArgs is a cobra argument validator that refuses all positional arguments.
func refusePositionalArgs(_ *cobra.Command, args []string) error {
	if len(args) > 0 {
		return strayArgumentError(args[0])
	}
	return nil
}

// explain adds advice to the error, based on the flag that precedes the stray argument.
func (e strayArgumentError) explain(cmd *cobra.Command, args []string) error {
	stray := string(e)
	f, value := flagBefore(cmd.Flags(), args, stray)
	switch {
	// In pflag, NoOptDefVal is empty if a flag requires a value.
	case f != nil && f.NoOptDefVal == "" && strings.HasPrefix(value, "-"):
		return explainMissingValue(f) // the flag consumed the next flag as its value
	case f != nil && f.Value.Type() == "bool" && slices.Contains([]string{"true", "false"}, stray):
		return fmt.Errorf("%w: write --%s=%s", e, f.Name, stray)
	case strings.Contains(stray, ":") && cmd.Flags().Lookup("bootstrap-server") != nil && !cmd.Flags().Changed("bootstrap-server"):
		return fmt.Errorf("%w: write %s", e, words.Command("--bootstrap-server", stray))
	case cmd.Flag("listener") != nil && (f == nil || f.Value.Type() == "bool" || f.Name == "namespace" || (f.Name == "bootstrap-server" && !strings.Contains(stray, ":"))):
		return fmt.Errorf("%w: give either the name of one Kafka, with its namespace in -n, or --bootstrap-server", e)
	case f == nil || f.Value.Type() == "bool":
		return fmt.Errorf("%w: %s takes only flags", e, cmd.CommandPath())
	}
	return fmt.Errorf("%w: %s", e, secondValueAdvice(f, value, stray))
}

// secondValueAdvice says what to write instead if a flag is followed by two values, as in `--remove-brokers 3 4`.
func secondValueAdvice(f *pflag.Flag, first, second string) string {
	placeholder, _ := pflag.UnquoteUsage(f)
	switch {
	case f.Name == "remove-disks":
		return "repeat --remove-disks for each log directory"
	// Only flags that take a list have this default.
	case f.DefValue == "[]":
		return "separate the values with commas and no spaces, as in " + words.Command("--"+f.Name, strings.TrimSuffix(first, ",")+","+strings.Trim(second, ","))
	case placeholder == "FILE":
		return fmt.Sprintf("--%s takes one file: name only one, and check that no wildcard matches several files", f.Name)
	}
	return fmt.Sprintf("--%s takes one value, without spaces", f.Name)
}

// flagBefore returns the flag that directly precedes a stray argument, and that flag's value. It returns nil if no flag does.
func flagBefore(flags *pflag.FlagSet, args []string, stray string) (f *pflag.Flag, value string) {
	for i := 0; i < len(args); i++ {
		if args[i] == stray {
			return f, value
		}
		typedFlag, inline, hasValue := strings.Cut(args[i], "=")
		f, value = lookupFlag(flags, typedFlag), inline
		if f != nil && !hasValue && f.NoOptDefVal == "" && i+1 < len(args) {
			i++
			value = args[i]
		}
	}
	return nil, ""
}

func lookupFlag(flags *pflag.FlagSet, typedFlag string) *pflag.Flag {
	if name, isLong := strings.CutPrefix(typedFlag, "--"); isLong {
		return flags.Lookup(name)
	}
	if len(typedFlag) == 2 && typedFlag[0] == '-' {
		return flags.ShorthandLookup(typedFlag[1:])
	}
	return nil
}

// refuseEmptyFlags refuses flags with an empty value, which may come from an unset variable in a script. An empty value would
// count as an absent flag. For example, `sluice rebalance --relieve ""` would balance the whole cluster instead of only freeing
// space on full disks.
func refuseEmptyFlags(flags *pflag.FlagSet) (err error) {
	flags.Visit(func(f *pflag.Flag) {
		if f.Value.String() == "" {
			err = fmt.Errorf("--%s is empty: set a value, or remove the flag", f.Name)
		}
	})
	return err
}

// parseOutputFormat validates and normalizes the value of --output, ignoring case. Some commands call the human-readable format
// "text" and others call it "table", so every command accepts both names.
func parseOutputFormat(format *string, known []string) error {
	if synonym := map[string]string{"text": "table", "table": "text"}[strings.ToLower(*format)]; slices.Contains(known, synonym) {
		*format = synonym
	}
	if !slices.Contains(known, strings.ToLower(*format)) {
		return fmt.Errorf("--output=%s: the formats are %s", words.Command(*format), strings.Join(known, ", "))
	}
	*format = strings.ToLower(*format)
	return nil
}
