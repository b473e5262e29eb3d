package main

import (
	"cmp"
	"errors"
	"fmt"

	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/util/validation"

	"github.com/sluice-kafka/sluice/internal/cli/export"
	"github.com/sluice-kafka/sluice/internal/cli/rebalance"
	"github.com/sluice-kafka/sluice/internal/kafka"
	"github.com/sluice-kafka/sluice/internal/topic/policy"
	"github.com/sluice-kafka/sluice/internal/words"
)

const exportCommandName = "export"

type exportOptions struct {
	connection connectionFlags
	policyFile string
	export.Options
}

// newExportCommand returns `sluice export`. Its help uses three terms. A "protected" KafkaTopic has a deletion-policy annotation
// that guards its topic against accidental deletion. A "policy" is an administrator's rule for topics, such as a maximum
// retention.ms. An "external cluster" has no Kafka resource, so the webhook does not know its broker defaults, and can check a
// policy only against values that the manifest sets.
func newExportCommand() *cobra.Command {
	opts := exportOptions{connection: connectionFlags{readOnly: true}}
	cmd := &cobra.Command{
		Use:     exportCommandName + " (NAME | --bootstrap-server HOST:PORT --cluster NAME)",
		Short:   "Print existing topics as KafkaTopic manifests",
		GroupID: groupKafka,
		Long: `Prints a protected KafkaTopic for each topic, with its partitions, its replicas
and the configs that are set on it. Applying these manifests changes nothing in
Kafka. Internal topics and replication throttles are left out.

On an external cluster, a manifest must state every config that a policy limits.
With --policies, the manifests also state these values if the topic inherits
them. Applying them then sets the values that are already in effect.

It only reads, and needs DESCRIBE and DESCRIBE_CONFIGS on the topics.

Exit codes: 0 if it exported all topics that it could list, 2 if it could not
run, and 3 if it left out topics whose configs it could not read.`,
		Example: "  sluice export my-cluster -n kafka > topics.yaml\n" +
			"  sluice export --bootstrap-server kafka:9092 --cluster my-cluster \\\n" +
			"    --topics 'shop\\..*' -n shop --output-dir topics/",
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := cmp.Or(opts.connection.require(cmd), refuseEmptyFlags(cmd.Flags()), opts.parseFlags()); err != nil {
				return err
			}
			// Errors from here on are wrapped in runError. A bare error counts as a usage error, and is printed with a hint at
			// --help.
			return wrapRunError(runExport(cmd, opts))
		},
	}
	f := cmd.Flags()
	f.StringVar(&opts.Cluster, "cluster", "", "`NAME` of the Kafka resource or external cluster, for the label strimzi.io/cluster (default: the argument)")
	f.StringVarP(&opts.Namespace, "namespace", "n", "", "`NAME` of the namespace to write into the manifests")
	f.StringArrayVar(&opts.Scope.Topics, "topics", nil, "export only these `TOPICS`: names or regular expressions, separated by commas")
	f.StringArrayVar(&opts.Scope.ExcludedTopics, "exclude-topics", nil, "skip these `TOPICS`: names or regular expressions, separated by commas")
	f.StringVar(&opts.Folder, "output-dir", "", "write one file for each topic into the folder at this `PATH`; existing files are kept")
	f.Var(&singleFileFlag{&opts.policyFile}, "policies", "YAML `FILE` with the policies of an external cluster; the manifests then also state the inherited values that the policies limit")
	opts.connection.addTo(cmd)
	return cmd
}

// parseFlags validates --cluster and --namespace, and splits the topic lists into their entries.
func (o *exportOptions) parseFlags() error {
	switch o.Cluster = cmp.Or(o.Cluster, o.connection.name); {
	case o.Cluster == "":
		return errors.New("--cluster is missing: name the Kafka resource or the external cluster that the topics belong to")
	case len(validation.IsValidLabelValue(o.Cluster)) > 0:
		// words.Command quotes the value as a shell would need it.
		return fmt.Errorf("--cluster=%s: use at most 63 letters, digits, '-', '_' and '.'", words.Command(o.Cluster))
	case o.Namespace != "" && len(validation.IsDNS1123Label(o.Namespace)) > 0:
		return fmt.Errorf("--namespace=%s: use at most 63 lowercase letters, digits and '-'", words.Command(o.Namespace))
	}
	topics, err := rebalance.ParseTopics("--topics", o.Scope.Topics)
	excluded, excludedErr := rebalance.ParseTopics("--exclude-topics", o.Scope.ExcludedTopics)
	o.Scope.Topics, o.Scope.ExcludedTopics = topics, excluded
	return cmp.Or(err, excludedErr)
}

func runExport(cmd *cobra.Command, opts exportOptions) (err error) {
	if opts.Policies, err = policy.Load(opts.policyFile); err != nil {
		return err
	}
	for _, p := range opts.Policies {
		// DependsOn reports whether the policy's result depends on a topic's namespace, and whether it depends on its cluster.
		if needsNamespace, _ := p.DependsOn(); needsNamespace && opts.Namespace == "" {
			return fmt.Errorf("--namespace is missing, and the policy %s depends on it: name the namespace that the manifests are for", p.Name)
		}
	}
	conn, err := opts.connection.connect(cmd)
	if err != nil {
		return err
	}
	defer conn.client.Close()
	// kafka.Explain shortens a connection error for display. It returns other errors, and nil, unchanged.
	return kafka.Explain(export.Run(cmd.Context(), conn.client, opts.Options, cmd.OutOrStdout(), cmd.ErrOrStderr()))
}
