package main

import (
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"
)

// The names by which kubectl finds the plugin, and the program that completes its arguments.
const (
	pluginProgram     = "kubectl-sluice"
	completionProgram = "kubectl_complete-sluice"
)

func programName(path string) string { return strings.TrimSuffix(filepath.Base(path), ".exe") }

// argumentsOf returns the arguments for the command. kubectl gives the program for completion the words that were
// typed so far, and expects the answer of cobra's hidden command.
func argumentsOf(program string, args []string) []string {
	if programName(program) == completionProgram {
		return append([]string{cobra.ShellCompRequestCmd}, args...)
	}
	return args
}

// nameAsPlugin makes the help say "kubectl sluice" if kubectl runs the program.
func nameAsPlugin(root *cobra.Command, program string) {
	if name := programName(program); name != pluginProgram && name != completionProgram {
		return
	}
	root.Annotations = map[string]string{cobra.CommandDisplayNameAnnotation: "kubectl sluice"}
	// Its scripts would complete the command sluice. Those of kubectl complete the plugin.
	root.CompletionOptions.DisableDefaultCmd = true
	for _, cmd := range root.Commands() {
		rename := strings.NewReplacer(" sluice "+cmd.Name(), " "+cmd.CommandPath())
		cmd.Long, cmd.Example, root.Example = rename.Replace(cmd.Long), rename.Replace(cmd.Example), rename.Replace(root.Example)
	}
}
