package main

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"strings"

	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/util/validation"
	"k8s.io/utils/clock"

	"github.com/sluice-kafka/sluice/internal/cli/livecluster"
	"github.com/sluice-kafka/sluice/internal/cli/status"
	"github.com/sluice-kafka/sluice/internal/words"
)

const statusCommandName = "status"

type statusOptions struct {
	kubeFlags
	allNamespaces, watch bool
	status.Options
}

// newStatusCommand returns `sluice status`. In its help and output, "moving" means replicas or partition leaders that are being
// moved, and "waiting" means changes that are blocked or pending, such as a scale-down.
func newStatusCommand() *cobra.Command {
	var opts statusOptions
	cmd := &cobra.Command{
		Use:     statusCommandName + " [NAME]",
		Short:   "Show what is going on, and what to do next",
		GroupID: groupManifests,
		Long: `Shows the operator and each Kafka in a namespace, or only the Kafka called NAME.
For each Kafka, it shows the health, the topics, what is moving, what is
waiting, and the next step.

It changes nothing, and needs no access to Kafka. If you may create KafkaTopics,
it tests the webhooks with a dry run. If you lack a permission to read, it
shows the rest and names what is missing.

Exit codes: 0 if it printed a status, even a bad one, and 2 if it could not.`,
		Example: "  sluice status -A\n" +
			"  sluice status my-cluster -n kafka --watch\n" +
			"  sluice status -n kafka --context prod -o json",
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := cmp.Or(refuseEmptyFlags(cmd.Flags()), parseOutputFormat(&opts.Output, status.Formats),
				opts.parseNames(args)); err != nil {
				return err
			}
			return wrapRunError(runStatus(cmd, opts))
		},
	}
	f := cmd.Flags()
	opts.addTo(cmd)
	f.StringVarP(&opts.Namespace, "namespace", "n", "", "`NAME` of the namespace (default: the context's namespace)")
	f.BoolVarP(&opts.allNamespaces, "all-namespaces", "A", false, "show the clusters in all namespaces")
	f.StringVar(&opts.OperatorNamespace, "operator-namespace", "", "`NAME` of the operator's namespace, needed only if that namespace is not called sluice and you lack permission to search all namespaces")
	f.BoolVarP(&opts.watch, "watch", "w", false, "keep showing the status as it changes")
	f.StringVarP(&opts.Output, "output", "o", status.FormatTable, "`FORMAT` of the output: "+words.OneOf(status.Formats))
	completeFlagValues(cmd, "output", status.Formats...)
	cmd.ValidArgsFunction = completeKafkaArgument
	return cmd
}

func (o *statusOptions) parseNames(args []string) error {
	for _, namespace := range []string{o.Namespace, o.OperatorNamespace} {
		if namespace != "" && len(validation.IsDNS1123Label(namespace)) > 0 {
			return fmt.Errorf("%s cannot be the name of a namespace: use lowercase letters, digits and dashes", words.Quote(namespace))
		}
	}
	switch {
	case len(args) == 0:
		return nil
	case len(args) > 1:
		return errors.New("name one Kafka, or none to show all of them")
	case args[0] == "" || len(validation.IsValidLabelValue(args[0])) > 0:
		return fmt.Errorf("%s cannot be the name of a Kafka: give only the name, and its namespace with -n", words.Quote(args[0]))
	}
	o.Name = args[0]
	return nil
}

func runStatus(cmd *cobra.Command, opts statusOptions) error {
	cluster, contextNamespace, err := livecluster.Open(opts.kubeconfig, opts.kubeContext)
	if err != nil {
		return err
	}
	if opts.Namespace = cmp.Or(opts.Namespace, contextNamespace); opts.allNamespaces {
		opts.Namespace = ""
	}
	for _, name := range []string{"kubeconfig", "context"} {
		if flag := cmd.Flag(name); flag.Changed {
			opts.KubectlFlags = append(opts.KubectlFlags, "--"+name+"="+flag.Value.String())
		}
	}
	opts.Connection = words.Connection{
		Program: strings.Fields(cmd.Root().CommandPath()), Args: givenFlags("--context", cluster.Context(), "--kubeconfig", opts.kubeconfig),
	}
	out := cmd.OutOrStdout()
	if !opts.watch {
		return status.Run(cmd.Context(), cluster, opts.Options, out)
	}
	redraw := isTerminal(out) && os.Getenv("TERM") != "dumb" && opts.Output != status.FormatJSON
	return status.Watch{Options: opts.Options, Out: out, Err: cmd.ErrOrStderr(), Redraw: redraw, Clock: clock.RealClock{}}.Run(cmd.Context(), cluster)
}
