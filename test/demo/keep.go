package main

import (
	"context"
	"fmt"
	"os"
	"strings"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/rebalance/autorebalance"
)

// keep leaves everything running until Ctrl-C, and says what to try.
func (d *demo) keep(ctx context.Context) error {
	d.chapter("Left running until Ctrl-C")
	if d.noCluster == nil {
		d.say("Everything runs in a network of its own. In another terminal, enter it:")
		d.blank()
		d.suggest("%s", enterCommand())
	} else {
		d.say("In another terminal:")
		d.blank()
	}
	d.suggest("export KUBECONFIG=%s", d.plane.Kubeconfig)
	d.suggest("kubectl get kafkas,kafkatopics -A")
	d.suggest("kubectl apply -f test/demo/manifests/bad/topic-name.yaml")
	if d.noCluster == nil {
		d.suggest("bin/sluice top %s -n %s", cluster, namespace)
		d.suggestScaling()
	}
	d.blank()
	d.say("Kafka:    %s", strings.Join(d.servers(), ","))
	d.say("Metrics:  %s", d.operator.MetricsURL)
	d.say("Log:      %s", d.operator.Log)
	<-ctx.Done()
	d.say("Stopping ...")
	return nil
}

func (d *demo) suggestScaling() {
	removal := autorebalance.Name(cluster, apiv1.ModeRemoveBrokers)
	if !d.all {
		d.blank()
		d.say("Add a broker, and watch it get its share:")
		d.blank()
		d.suggest("kubectl scale kafkanodepool brokers -n %s --replicas=4", namespace)
		d.suggest("bin/sluice status -n %s --watch", namespace)
	}
	d.blank()
	d.say("Remove the fourth broker slowly, and follow its replicas:")
	d.blank()
	d.suggest("kubectl scale kafkanodepool brokers -n %s --replicas=3", namespace)
	d.suggest("%s", slowDownCommand(removal))
	d.suggest("bin/sluice status -n %s --watch", namespace)
	d.blank()
	d.say("Stop the moves, go on, or keep the broker after all:")
	d.blank()
	d.suggest("kubectl annotate kafkarebalance %s -n %s %s=%s", removal, namespace, apiv1.AnnotationRebalance, apiv1.RebalanceStop)
	d.suggest("kubectl annotate kafkarebalance %s -n %s %s=%s", removal, namespace, apiv1.AnnotationRebalance, apiv1.RebalanceRefresh)
	d.suggest("kubectl scale kafkanodepool brokers -n %s --replicas=4", namespace)
}

// enterCommand starts a shell in the network and the working directory of this process, and with its names of hosts.
func enterCommand() string {
	user := " --user --preserve-credentials"
	// Root may be running without a user namespace. Only then can the parent's namespace be read.
	own, _ := os.Readlink("/proc/self/ns/user")
	if parents, err := os.Readlink(fmt.Sprintf("/proc/%d/ns/user", os.Getppid())); err == nil && parents == own {
		user = ""
	}
	return fmt.Sprintf("nsenter --target %d%s --mount --net --wd", os.Getpid(), user)
}
