// Command sluice makes it safe to change Kafka on Kubernetes.
package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"

	"github.com/spf13/cobra"
	ctrl "sigs.k8s.io/controller-runtime"

	"github.com/sluice-kafka/sluice/internal/cli/check"
	"github.com/sluice-kafka/sluice/internal/cli/export"
	"github.com/sluice-kafka/sluice/internal/cli/rebalance"
)

func main() {
	os.Exit(execute(ctrl.SetupSignalHandler(), cobraArguments(os.Args[0], os.Args[1:]), os.Stdin, os.Stdout, os.Stderr))
}

// execute runs the command line and returns the exit code.
func execute(ctx context.Context, args []string, stdin io.Reader, stdout, stderr io.Writer) int {
	root := newRoot()
	usePluginNameInHelp(root, os.Args[0])
	stripBackquotesForCompletion(root, args)
	root.SetArgs(args)
	root.SetIn(stdin)
	root.SetOut(stdout)
	root.SetErr(stderr)
	refuseUnknownShells(root)
	refuseUnknownHelpTopics(root)
	cmd, err := root.ExecuteContextC(ctx)
	switch {
	case err == nil:
		return 0
	case errors.Is(err, errManifestRefused), errors.Is(err, rebalance.ErrIncomplete), errors.Is(err, check.ErrFailed):
		return 1 // the command has already printed the reason
	case errors.Is(err, check.ErrInconclusive), errors.Is(err, export.ErrIncomplete):
		return 3 // the command ran, but could not read everything from Kafka
	}
	if isUsageError(err) {
		err = explainUsageError(cmd, args, err)
		printError(stderr, err)
		fmt.Fprintf(stderr, "See '%s --help'.\n", cmd.CommandPath())
		if cmd.Name() == rebalanceCommandName {
			printUsageErrorAsJSONL(args, stdout, err)
		}
	} else {
		printError(stderr, err)
	}
	// The commands listed here exit with 2 if they cannot run. The other commands exit with 1 in that case, as they did in
	// earlier releases, so that existing scripts keep working.
	if slices.Contains([]string{validateCommandName, checkCommandName, rebalanceCommandName,
		exportCommandName, statusCommandName, explainCommandName}, cmd.Name()) {
		return 2
	}
	return 1
}

func newRoot() *cobra.Command {
	root := &cobra.Command{
		Use:   "sluice",
		Short: "Makes it safe to change Apache Kafka on Kubernetes",
		Long: `Sluice makes it safe to change Apache Kafka. It finds mistakes in Strimzi's
resources before they are applied, shows which brokers are busy, and moves
replicas to drain, fill or balance brokers. In Kubernetes, its operator checks
resources at kubectl apply, and moves replicas when a cluster is scaled.`,
		Example: `  sluice validate -R manifests/
  sluice status -A
  sluice check my-cluster -n kafka
  sluice top my-cluster -n kafka
  sluice rebalance my-cluster -n kafka --remove-brokers 3 --dry-run`,
		Version: currentVersion(),
		// Turn off cobra's own error output, because the function execute prints errors and suggestions itself.
		SilenceErrors:              true,
		SilenceUsage:               true,
		DisableSuggestions:         true,
		SuggestionsMinimumDistance: 2,
	}
	root.AddGroup(commandGroups...)
	root.SetHelpCommandGroupID(groupOther)
	root.SetCompletionCommandGroupID(groupOther)
	root.SetUsageFunc(printUsage)
	root.AddCommand(newOperatorCommand(), newTopicOnlyCommand(), newValidateCommand(), newExplainCommand(), newRebalanceCommand(), newTopCommand(), newCheckCommand(),
		newExportCommand(), newClientPropertiesCommand(), newStatusCommand(), newCRDsCommand(), newRemoveFinalizersCommand(), newCopyMetricsExporterCommand(), newVersionCommand())
	for _, cmd := range root.Commands() {
		disableFileCompletionForNonPaths(cmd)
	}
	return root
}
