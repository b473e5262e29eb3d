package main

import (
	"fmt"
	"maps"
	"slices"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"k8s.io/client-go/tools/clientcmd"

	"github.com/sluice-kafka/sluice/internal/words"
)

// completeWith registers fixed values for the shell completion of a flag.
func completeWith(cmd *cobra.Command, flag string, values ...string) {
	completeWithFunc(cmd, flag, cobra.FixedCompletions(values, cobra.ShellCompDirectiveNoFileComp|cobra.ShellCompDirectiveKeepOrder))
}

func completeWithFunc(cmd *cobra.Command, flag string, values cobra.CompletionFunc) {
	_ = cmd.RegisterFlagCompletionFunc(flag, values) // fails only for a wrong flag name, which a test would catch
}

// completeOnlyPaths turns off the completion of file names, except for flags and arguments that take a path. Completion never
// contacts a cluster, so that the Tab key always responds immediately.
func completeOnlyPaths(cmd *cobra.Command) {
	if cmd.ValidArgsFunction == nil {
		cmd.ValidArgsFunction = cobra.NoFileCompletions
	}
	cmd.Flags().VisitAll(func(f *pflag.Flag) {
		placeholder, _ := pflag.UnquoteUsage(f)
		if _, offered := cmd.GetFlagCompletionFunc(f.Name); !offered && !slices.Contains([]string{"FILE", "PATH", "PATTERN"}, placeholder) {
			completeWithFunc(cmd, f.Name, cobra.NoFileCompletions)
		}
	})
}

// describeForCompletion removes the backquotes from all flag descriptions if args is a request for shell completion. pflag uses
// backquotes to mark the name of a flag's value, as in `FILE`, and shells would display them.
func describeForCompletion(root *cobra.Command, args []string) {
	if len(args) == 0 || args[0] != cobra.ShellCompRequestCmd {
		return
	}
	for _, cmd := range root.Commands() {
		cmd.Flags().VisitAll(func(f *pflag.Flag) { _, f.Usage = pflag.UnquoteUsage(f) })
	}
}

// refuseUnknownShells adds cobra's completion command, and makes it fail for an unknown shell. By default, cobra prints the help
// and exits with 0. Set the output of root before calling this function, because the completion command keeps that writer.
func refuseUnknownShells(root *cobra.Command) {
	root.InitDefaultCompletionCmd()
	completion, _, err := root.Find([]string{"completion"})
	if err != nil {
		return // there is no completion command when sluice runs as a kubectl plugin
	}
	completion.Args = cobra.ArbitraryArgs
	completion.RunE = func(cmd *cobra.Command, args []string) error {
		if len(args) == 0 {
			return cmd.Help()
		}
		var shells []string
		for _, shell := range cmd.Commands() {
			shells = append(shells, shell.Name())
		}
		return fmt.Errorf("unknown shell %s: use %s", words.Quote(args[0]), words.OneOf(shells))
	}
}

// kubeContexts returns the names of the contexts in the kubeconfig, for shell completion.
func kubeContexts(cmd *cobra.Command, _ []string, _ string) ([]cobra.Completion, cobra.ShellCompDirective) {
	rules := clientcmd.NewDefaultClientConfigLoadingRules()
	rules.ExplicitPath = cmd.Flag("kubeconfig").Value.String()
	config, err := rules.Load()
	if err != nil {
		return nil, cobra.ShellCompDirectiveNoFileComp
	}
	return slices.Sorted(maps.Keys(config.Contexts)), cobra.ShellCompDirectiveNoFileComp
}
