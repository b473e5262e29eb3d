package words

import "slices"

// Connection says how the user has reached a Kafka cluster, so that suggested commands reach the same cluster.
type Connection struct {
	// Program is how the user started Sluice, and Args are the arguments that select the cluster.
	Program, Args []string
	// Pod is set if the cluster was reached by the name of its Kafka resource.
	Pod *BrokerPod
}

// BrokerPod is where Kafka's own tools run for a cluster that cannot be reached from the user's computer.
type BrokerPod struct {
	// Args select the pod for kubectl, and Address is the listener's address inside Kubernetes.
	Args    []string
	Address string
	// NeedsProperties is set if the listener needs TLS or credentials.
	NeedsProperties bool
}

// Sluice returns a command of Sluice.
func (c Connection) Sluice(command string, flags ...string) ShellLine {
	return Quoted(slices.Concat(c.Program, []string{command}, c.Args, flags)...)
}

// KafkaTool returns a command that runs one of Kafka's scripts. The connection flags come first, because kafka-transactions.sh
// accepts them only before its subcommand.
func (c Connection) KafkaTool(script string, args ...string) ShellLine {
	line, connection := Quoted(script), slices.Clone(c.Args)
	if c.Pod != nil {
		// Without a heap size of its own, the script would take the broker's, and could get the container killed.
		line = c.Pod.Exec(c.Pod.NeedsProperties, "env", "KAFKA_HEAP_OPTS=-Xmx128m", "/opt/kafka/bin/"+script)
		if connection = []string{"--bootstrap-server", c.Pod.Address}; c.Pod.NeedsProperties {
			line = slices.Concat(c.Sluice("client-properties"), ShellLine{"|"}, line)
			connection = append(connection, "--command-config", "/dev/stdin")
		}
	}
	// kafka-leader-election.sh accepts --command-config only from Kafka 4.2 on (KIP-1147), so use the older name of that flag.
	if i := slices.Index(connection, "--command-config"); i >= 0 && script == "kafka-leader-election.sh" {
		connection[i] = "--admin.config"
	}
	return append(line, Quoted(append(connection, args...)...)...)
}

// Exec returns a command that runs in the pod. Unless it reads a pipe or a file, it must not take the standard input, from
// which it would swallow the next lines that the user has pasted.
func (p *BrokerPod) Exec(readsInput bool, command ...string) ShellLine {
	kubectl := []string{"kubectl", "exec"}
	if readsInput {
		kubectl = append(kubectl, "-i")
	}
	return Quoted(slices.Concat(kubectl, p.Args, []string{"-c", "kafka", "--"}, command)...)
}
