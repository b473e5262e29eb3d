package main

import (
	"context"
	"fmt"
	"os"
	"strings"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/rebalance/autorebalance"
	"github.com/sluice-kafka/sluice/test/harness"
)

// keep leaves the first part running where the second could not be shown, which leaves
// both.
func (d *demo) keep(ctx context.Context) error {
	if os.Getenv("KEEP") == "" {
		return nil
	}
	select {
	case <-ctx.Done():
		return nil // it was interrupted
	default:
	}
	d.chapter("Left running until Ctrl-C")
	d.say("In another terminal:")
	d.blank()
	d.showTopics(d.plane.Kubeconfig)
	d.blank()
	d.say("Kafka:    %s", strings.Join(d.kafka.Bootstrap(), ","))
	d.say("Metrics:  %s", d.operator.MetricsURL)
	d.say("Log:      %s", d.operator.Log)
	<-ctx.Done()
	d.say("Stopping ...")
	return nil
}

// showTopics says what to try on the API server of the first part.
func (s *story) showTopics(kubeconfig string) {
	s.suggest("export KUBECONFIG=%s", kubeconfig)
	s.suggest("kubectl get kafkatopics -n %s", namespace)
	s.suggest("kubectl describe kafkatopic %s -n %s", topicName(0), namespace)
	s.suggest("kubectl apply -f test/demo/manifests/bad/topic-name.yaml")
}

// keep leaves both parts running.
func (d *runningDemo) keep(ctx context.Context) error {
	if os.Getenv("KEEP") == "" {
		return nil
	}
	binary, err := harness.Binary(ctx)
	if err != nil {
		return err
	}
	removal := autorebalance.Name(cluster, apiv1.ModeRemoveBrokers)
	d.chapter("Left running until Ctrl-C")
	d.say("The Kafka cluster is in a network of its own. In another terminal, enter it:")
	d.blank()
	d.suggest("%s", enterCommand())
	d.suggest("export KUBECONFIG=%s", d.plane.Kubeconfig)
	d.blank()
	d.say("Remove a broker slowly, and follow its replicas:")
	d.blank()
	d.suggest("kubectl scale kafkanodepool brokers -n %s --replicas=3", namespace)
	d.suggest("%s", slowDownCommand(removal))
	d.suggest("%s status -n %s --watch", binary, namespace)
	d.blank()
	d.say("Stop the moves, go on, or keep the broker after all:")
	d.blank()
	d.suggest("kubectl annotate kafkarebalance %s -n %s %s=%s", removal, namespace, apiv1.AnnotationRebalance, apiv1.RebalanceStop)
	d.suggest("kubectl annotate kafkarebalance %s -n %s %s=%s", removal, namespace, apiv1.AnnotationRebalance, apiv1.RebalanceRefresh)
	d.suggest("kubectl scale kafkanodepool brokers -n %s --replicas=4", namespace)
	d.blank()
	d.say("The topics of the first chapters are on another API server. In a third terminal:")
	d.blank()
	d.showTopics(os.Args[2])
	d.blank()
	d.say("Kafka:    %s, in the cluster's network", bootstrap)
	d.say("Metrics:  %s, there too", d.operator.MetricsURL)
	d.say("Log:      %s", d.operator.Log)
	<-ctx.Done()
	d.say("Stopping ...")
	return nil
}

// enterCommand starts a shell in the network of this process, and with its names of hosts.
func enterCommand() string {
	user := " --user --preserve-credentials"
	// Root may have got no user namespace. That of the parent can be read only then.
	own, _ := os.Readlink("/proc/self/ns/user")
	if parents, err := os.Readlink(fmt.Sprintf("/proc/%d/ns/user", os.Getppid())); err == nil && parents == own {
		user = ""
	}
	return fmt.Sprintf("nsenter --target %d%s --mount --net", os.Getpid(), user)
}
