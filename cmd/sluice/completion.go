package main

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/tools/clientcmd"

	"github.com/sluice-kafka/sluice/internal/words"
)

// completeFlagValues registers fixed values for the shell completion of a flag.
func completeFlagValues(cmd *cobra.Command, flag string, values ...string) {
	completeFlagWithFunc(cmd, flag, cobra.FixedCompletions(values, cobra.ShellCompDirectiveNoFileComp|cobra.ShellCompDirectiveKeepOrder))
}

func completeFlagWithFunc(cmd *cobra.Command, flag string, values cobra.CompletionFunc) {
	_ = cmd.RegisterFlagCompletionFunc(flag, values) // fails only for a wrong flag name, which a test would catch
}

// disableFileCompletionForNonPaths turns off the completion of file names, except for flags and arguments that take a path.
func disableFileCompletionForNonPaths(cmd *cobra.Command) {
	if cmd.ValidArgsFunction == nil {
		cmd.ValidArgsFunction = cobra.NoFileCompletions
	}
	cmd.Flags().VisitAll(func(f *pflag.Flag) {
		placeholder, _ := pflag.UnquoteUsage(f)
		if _, hasCompletion := cmd.GetFlagCompletionFunc(f.Name); !hasCompletion &&
			!slices.Contains([]string{"FILE", "PATH", "PATTERN"}, placeholder) {
			completeFlagWithFunc(cmd, f.Name, cobra.NoFileCompletions)
		}
	})
}

// stripBackquotesForCompletion removes the backquotes from all flag descriptions if args is a request for shell completion. pflag
// uses backquotes to mark the name of a flag's value, as in `FILE`, and shells would display them.
func stripBackquotesForCompletion(root *cobra.Command, args []string) {
	if len(args) == 0 || args[0] != cobra.ShellCompRequestCmd {
		return
	}
	for _, cmd := range root.Commands() {
		cmd.Flags().VisitAll(func(f *pflag.Flag) { _, f.Usage = pflag.UnquoteUsage(f) })
	}
}

// refuseUnknownShells adds cobra's completion command, and makes it fail for an unknown shell. By default, cobra would print the
// help and exit with 0. Call root.SetOut first, because cobra captures the output writer when it creates the command.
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

// completeKubeContexts returns the names of the contexts in the kubeconfig, for shell completion.
func completeKubeContexts(cmd *cobra.Command, _ []string, _ string) ([]cobra.Completion, cobra.ShellCompDirective) {
	rules := clientcmd.NewDefaultClientConfigLoadingRules()
	rules.ExplicitPath = cmd.Flag("kubeconfig").Value.String()
	config, err := rules.Load()
	if err != nil {
		return nil, cobra.ShellCompDirectiveNoFileComp
	}
	return slices.Sorted(maps.Keys(config.Contexts)), cobra.ShellCompDirectiveNoFileComp
}

// completionTimeout keeps the Tab key responsive if the API server is not.
const completionTimeout = 3 * time.Second

func completeKafkaArgument(cmd *cobra.Command, args []string, typed string) ([]cobra.Completion, cobra.ShellCompDirective) {
	if len(args) > 0 {
		return nil, cobra.ShellCompDirectiveNoFileComp
	}
	return completeKafkas(cmd, args, typed)
}

func completeKafkas(cmd *cobra.Command, _ []string, _ string) (names []cobra.Completion, _ cobra.ShellCompDirective) {
	cluster, namespace, err := openForKafka(cmd)
	if err != nil || cmd.Flags().Changed("bootstrap-server") {
		return nil, cobra.ShellCompDirectiveNoFileComp
	}
	found := make(chan []metav1.PartialObjectMetadata, 1)
	go func() { found <- cluster.Kafkas(cmd.Context(), namespace) }() // API discovery ignores the context
	select {
	case kafkas := <-found:
		for _, k := range kafkas {
			names = append(names, k.Name)
		}
	case <-time.After(completionTimeout):
	}
	return names, cobra.ShellCompDirectiveNoFileComp
}
