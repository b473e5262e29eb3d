package main

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/validation"

	"github.com/sluice-kafka/sluice/internal/cli/livecluster"
	"github.com/sluice-kafka/sluice/internal/kafka"
	"github.com/sluice-kafka/sluice/internal/kafka/security"
	"github.com/sluice-kafka/sluice/internal/words"
)

// connectionFlags tell a command how to connect to a Kafka cluster: by the name of its resource, or by bootstrap servers.
type connectionFlags struct {
	name, namespace string
	kubeFlags
	choice           livecluster.Choice
	bootstrapServers []string
	commandConfig    string
	readOnly         bool // see kafka.Config.ReadOnly
}

// connectionUsage and connectionHelp are part of the help of each command that takes the name of a Kafka.
const (
	connectionUsage = " (NAME | --bootstrap-server HOST:PORT)"
	connectionHelp  = `

NAME is a Kafka resource. The command reaches its brokers through the API
server, and needs only a kubeconfig that allows port-forwards.`
)

// addTo makes a command take the name of a Kafka as its argument. It keeps a flag --namespace that has another meaning.
func (c *connectionFlags) addTo(cmd *cobra.Command) {
	c.kubeFlags.addTo(cmd)
	c.addKafkaFlags(cmd)
	cmd.Args, cmd.ValidArgsFunction = c.takeName, completeKafkaArgument
	cmd.Long = strings.Replace(cmd.Long, "\n\n", connectionHelp+"\n\n", 1)
	groupFlags(cmd, "Connect to Kafka", namespaceFlag(cmd), "context", "kubeconfig", "listener", "secret", "bootstrap-server", "command-config")
}

func (c *connectionFlags) addKafkaFlags(cmd *cobra.Command) {
	f := cmd.Flags()
	if f.Lookup("namespace") == nil {
		f.StringVarP(&c.namespace, "namespace", "n", "", "`NAME` of the Kafka's namespace (default: the context's namespace)")
	} else {
		f.StringVar(&c.namespace, "kafka-namespace", "", "`NAME` of the Kafka's namespace (default: --namespace, else the context's)")
	}
	f.StringVar(&c.choice.Listener, "listener", "", "`NAME` of the Kafka's internal listener (default: the first that suits the credentials)")
	f.StringVar(&c.choice.Secret, "secret", "", "`NAME` of a Secret with credentials in the Kafka's namespace, such as a KafkaUser's")
	f.StringSliceVar(&c.bootstrapServers, "bootstrap-server", nil, "brokers to connect to directly, as `HOST:PORT`, separated by commas")
	f.StringVar(&c.commandConfig, "command-config", "", "properties `FILE` with TLS and SASL settings, as for Kafka's own tools")
}

func namespaceFlag(cmd *cobra.Command) string {
	return cmp.Or(cmd.Flag("kafka-namespace"), cmd.Flag("namespace")).Name
}

// kafkaNamePattern begins with a letter, as the names of a Kafka's Services do. So the 4 in --remove-brokers 3 4 is no name.
var kafkaNamePattern = regexp.MustCompile(`^[a-z][a-z0-9-]{0,62}$`)

func (c *connectionFlags) takeName(cmd *cobra.Command, args []string) error {
	for _, arg := range args {
		if c.name != "" || !kafkaNamePattern.MatchString(arg) || arg == "true" || arg == "false" ||
			slices.ContainsFunc([]string{"bootstrap-server", "from-snapshot"}, cmd.Flags().Changed) {
			return strayArgumentError(arg)
		}
		c.name = arg
	}
	return nil
}

// require is check for a command that cannot do without a cluster.
func (c *connectionFlags) require(cmd *cobra.Command) error {
	if c.name == "" && !cmd.Flags().Changed("bootstrap-server") {
		return fmt.Errorf("the name of a Kafka or --bootstrap-server is missing: write %[1]s my-cluster -n kafka, or %[1]s --bootstrap-server kafka:9092", cmd.CommandPath())
	}
	return c.check(cmd, "context", "kubeconfig")
}

// check refuses invalid names, and flags that would be ignored. needName lists further flags that work only with a name.
func (c *connectionFlags) check(cmd *cobra.Command, needName ...string) error {
	for _, flag := range append(needName, namespaceFlag(cmd), "listener", "secret") {
		if c.name == "" && cmd.Flags().Changed(flag) {
			return fmt.Errorf("--%s is for connecting to a Kafka by its name: remove the flag, or name the Kafka instead of its address", flag)
		}
	}
	for _, name := range []string{c.name, c.namespace, c.choice.Secret} {
		if name != "" && len(validation.IsDNS1123Subdomain(name)) > 0 {
			return fmt.Errorf("%s cannot be a name in Kubernetes: use lowercase letters, digits and dashes", words.Quote(name))
		}
	}
	if c.choice.Secret != "" && c.commandConfig != "" {
		return errors.New("--secret does not go with --command-config: both give credentials, so remove one of them")
	}
	return nil
}

// connection is an open client, with what a command needs to suggest further commands. byName is nil with --bootstrap-server.
type connection struct {
	words.Connection
	client *kafka.Client
	byName *livecluster.Kafka
}

func (c *connectionFlags) connect(cmd *cobra.Command) (conn connection, err error) {
	cfg := kafka.Config{ClientID: "sluice-" + cmd.Name(), AllowKafka3: true, ReadOnly: c.readOnly}
	if c.commandConfig != "" {
		if cfg.Security, err = readCommandConfig(c.commandConfig, cmd.ErrOrStderr()); err != nil {
			return conn, err
		}
		c.choice.File = &cfg.Security
	}
	conn.Program = strings.Fields(cmd.Root().CommandPath())
	conn.Args = givenFlags("--bootstrap-server", strings.Join(c.bootstrapServers, ","), "--listener", c.choice.Listener,
		"--secret", c.choice.Secret, "--command-config", c.commandConfig)
	if c.name == "" {
		conn.client, err = c.newDirectClient(cmd, cfg)
		return conn, err
	}
	cluster, namespace, err := openForKafka(cmd)
	if err == nil {
		conn.byName, err = cluster.Connect(cmd.Context(), types.NamespacedName{Namespace: namespace, Name: c.name}, c.choice, cfg, cmd.ErrOrStderr())
	}
	if err != nil {
		return conn, runError{err}
	}
	// The context is always named, because staging and production often have a Kafka of the same name.
	where, route := givenFlags("-n", namespace, "--context", cluster.Context(), "--kubeconfig", c.kubeconfig), conn.byName.Route
	conn.client, conn.Args = conn.byName.Client, slices.Concat([]string{c.name}, where, conn.Args)
	conn.Pod = &words.BrokerPod{
		Args: append([]string{conn.byName.Pod}, where...), Address: route.BootstrapServers[0], NeedsProperties: route.Security != security.Config{},
	}
	if cmd.Name() == checkCommandName || cmd.Name() == rebalanceCommandName { // they send many requests, one after another
		conn.client.ConnectToAll(cmd.Context())
	}
	return conn, nil
}

// openForKafka opens the context that the flags select, and returns the namespace in which to look for a Kafka.
func openForKafka(cmd *cobra.Command) (*livecluster.Cluster, string, error) {
	value := func(flag string) string { return cmd.Flag(flag).Value.String() }
	cluster, namespace, err := livecluster.Open(value("kubeconfig"), value("context"))
	return cluster, cmp.Or(value(namespaceFlag(cmd)), value("namespace"), namespace), err
}

// givenFlags takes pairs of a flag and its value, and returns those that have a value.
func givenFlags(pairs ...string) (args []string) {
	for pair := range slices.Chunk(pairs, 2) {
		if pair[1] != "" {
			args = append(args, pair...)
		}
	}
	return args
}
