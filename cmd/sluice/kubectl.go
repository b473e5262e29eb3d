package main

import (
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// The sluice binary also works as a kubectl plugin if it is installed under these names. kubectl runs pluginProgram for `kubectl
// sluice`, and completionProgram to complete the plugin's arguments in a shell.
const (
	pluginProgram     = "kubectl-sluice"
	completionProgram = "kubectl_complete-sluice"
)

func programName(path string) string { return strings.TrimSuffix(filepath.Base(path), ".exe") }

// cobraArguments returns the arguments to pass to cobra. When kubectl runs this program as the completion helper, it passes the
// words typed so far, and expects the output of cobra's hidden __complete command.
func cobraArguments(program string, args []string) []string {
	if programName(program) == completionProgram {
		return append([]string{cobra.ShellCompRequestCmd}, args...)
	}
	return args
}

// usePluginNameInHelp makes the help say "kubectl sluice" if kubectl runs the program.
func usePluginNameInHelp(root *cobra.Command, program string) {
	if name := programName(program); name != pluginProgram && name != completionProgram {
		return
	}
	root.Annotations = map[string]string{cobra.CommandDisplayNameAnnotation: "kubectl sluice"}
	// Remove the completion command, because its scripts would complete "sluice", not "kubectl sluice". The shell completion of
	// kubectl already covers plugins.
	root.CompletionOptions.DisableDefaultCmd = true
	for _, cmd := range root.Commands() {
		rename := strings.NewReplacer(" sluice "+cmd.Name(), " "+cmd.CommandPath())
		cmd.Long, cmd.Example, root.Example = rename.Replace(cmd.Long), rename.Replace(cmd.Example), rename.Replace(root.Example)
	}
}

// kubeFlags select a Kubernetes cluster, as they do for kubectl.
type kubeFlags struct{ kubeconfig, kubeContext string }

func (k *kubeFlags) addTo(cmd *cobra.Command) {
	f := cmd.Flags()
	f.SetNormalizeFunc(func(_ *pflag.FlagSet, name string) pflag.NormalizedName {
		if name == "kube-context" { // also accept the name that this flag has in sluice validate
			return "context"
		}
		return pflag.NormalizedName(name)
	})
	f.StringVar(&k.kubeContext, "context", "", "`NAME` of the context in the kubeconfig (default: the current one)")
	f.StringVar(&k.kubeconfig, "kubeconfig", "", "kubeconfig `FILE` (default: $KUBECONFIG, else ~/.kube/config)")
	completeFlagWithFunc(cmd, "context", completeKubeContexts)
}
