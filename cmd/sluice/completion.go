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

// offer makes the shell complete a flag with fixed values.
func offer(cmd *cobra.Command, flag string, values ...string) {
	offerFrom(cmd, flag, cobra.FixedCompletions(values, cobra.ShellCompDirectiveNoFileComp|cobra.ShellCompDirectiveKeepOrder))
}

func offerFrom(cmd *cobra.Command, flag string, values cobra.CompletionFunc) {
	_ = cmd.RegisterFlagCompletionFunc(flag, values) // a test completes each of these flags
}

// completeOnlyPaths keeps the shell from offering files, except where a path belongs. It never asks a cluster, so
// that the key always answers at once.
func completeOnlyPaths(cmd *cobra.Command) {
	if cmd.ValidArgsFunction == nil {
		cmd.ValidArgsFunction = cobra.NoFileCompletions
	}
	cmd.Flags().VisitAll(func(f *pflag.Flag) {
		placeholder, _ := pflag.UnquoteUsage(f)
		if _, offered := cmd.GetFlagCompletionFunc(f.Name); !offered && !slices.Contains([]string{"FILE", "PATH", "PATTERN"}, placeholder) {
			offerFrom(cmd, f.Name, cobra.NoFileCompletions)
		}
	})
}

// describeForCompletion removes the backquotes that mark the placeholder of a flag, which shells would show.
func describeForCompletion(root *cobra.Command, args []string) {
	if len(args) == 0 || args[0] != cobra.ShellCompRequestCmd {
		return
	}
	for _, cmd := range root.Commands() {
		cmd.Flags().VisitAll(func(f *pflag.Flag) { _, f.Usage = pflag.UnquoteUsage(f) })
	}
}

// refuseUnknownShells adds cobra's completion command, which by itself answers an unknown shell with its help and exit
// code 0. The command writes its scripts to the output that root has now.
func refuseUnknownShells(root *cobra.Command) {
	root.InitDefaultCompletionCmd()
	completion, _, err := root.Find([]string{"completion"})
	if err != nil {
		return // the kubectl plugin has no such command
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

// kubeContexts offers the contexts of the kubeconfig.
func kubeContexts(cmd *cobra.Command, _ []string, _ string) ([]cobra.Completion, cobra.ShellCompDirective) {
	rules := clientcmd.NewDefaultClientConfigLoadingRules()
	rules.ExplicitPath = cmd.Flag("kubeconfig").Value.String()
	config, err := rules.Load()
	if err != nil {
		return nil, cobra.ShellCompDirectiveNoFileComp
	}
	return slices.Sorted(maps.Keys(config.Contexts)), cobra.ShellCompDirectiveNoFileComp
}
