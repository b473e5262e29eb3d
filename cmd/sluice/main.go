// Command sluice makes it safe to change Kafka on Kubernetes.
package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/spf13/cobra"
	ctrl "sigs.k8s.io/controller-runtime"

	"github.com/sluice-kafka/sluice/internal/cli/rebalance"
)

func main() {
	os.Exit(execute(ctrl.SetupSignalHandler(), os.Args[1:], os.Stdin, os.Stdout, os.Stderr))
}

// execute runs the command line and returns the exit code.
func execute(ctx context.Context, args []string, stdin io.Reader, stdout, stderr io.Writer) int {
	root := newRoot()
	nameAsPlugin(root, os.Args[0])
	root.SetArgs(args)
	root.SetIn(stdin)
	root.SetOut(stdout)
	root.SetErr(stderr)
	cmd, err := root.ExecuteContextC(ctx)
	switch {
	case err == nil:
		return 0
	case errors.Is(err, errRefused), errors.Is(err, rebalance.ErrIncomplete):
		return 1 // the output has the reason
	}
	fmt.Fprintf(stderr, "sluice: %v\n", err)
	if !errors.As(err, new(runError)) {
		fmt.Fprintf(stderr, "See '%s --help'.\n", cmd.CommandPath())
		if cmd.Name() == rebalanceName {
			endStream(args, stdout, err)
		}
	}
	if cmd.Name() == validateName || cmd.Name() == rebalanceName {
		return 2
	}
	return 1
}

// runError is an error that is not about the command line.
type runError struct{ error }

func (e runError) Unwrap() error { return e.error }

func newRoot() *cobra.Command {
	root := &cobra.Command{
		Use:   "sluice",
		Short: "Makes it safe to change Apache Kafka on Kubernetes",
		Long: "Sluice validates Strimzi's resources when they are applied to Kubernetes. It refuses mistakes\n" +
			"with the reason and how to fix them, and runs controllers that apply the resources to Kafka.",
		Version: currentVersion(),
		// execute prints errors, without the usage.
		SilenceErrors: true,
		SilenceUsage:  true,
	}
	root.AddCommand(newOperatorCommand(), newTopicOnlyCommand(), newValidateCommand(), newRebalanceCommand(), newTopCommand(), newCRDsCommand(), newRemoveFinalizersCommand(), newVersionCommand())
	return root
}
