package main

import (
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"
)

// The executable names under which kubectl looks for the plugin and for the plugin's completion helper.
const (
	pluginProgram     = "kubectl-sluice"
	completionProgram = "kubectl_complete-sluice"
)

func programName(path string) string { return strings.TrimSuffix(filepath.Base(path), ".exe") }

// argumentsOf returns the arguments to pass to cobra. When kubectl runs this program as the completion helper, it passes the
// words typed so far, and expects the output of cobra's hidden __complete command.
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
	// Cobra's completion scripts would complete "sluice", not "kubectl sluice". kubectl's own scripts complete the plugin.
	root.CompletionOptions.DisableDefaultCmd = true
	for _, cmd := range root.Commands() {
		rename := strings.NewReplacer(" sluice "+cmd.Name(), " "+cmd.CommandPath())
		cmd.Long, cmd.Example, root.Example = rename.Replace(cmd.Long), rename.Replace(cmd.Example), rename.Replace(root.Example)
	}
}
