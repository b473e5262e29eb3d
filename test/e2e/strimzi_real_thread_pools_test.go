package e2e

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/sluice-kafka/sluice/test/suite"
)

const replicaFetchers = "num.replica.fetchers"

// TestRealStrimziRestartsNoBrokerWhenThreadPoolsAreResizedInSmallSteps shows what the rule kafka-thread-pool warns about, and
// follows its advice and the guide's.
func TestRealStrimziRestartsNoBrokerWhenThreadPoolsAreResizedInSmallSteps(t *testing.T) {
	suite.Declare(t, suite.Nightly, suite.Strimzi)
	c, strimzi := startKubernetesForStrimzi(t)
	strimzi.install(t)
	strimzi.runSmallCluster()
	c.install()
	c.awaitAdmission()
	// A starting broker keeps a dynamic value only if it is in a metadata snapshot. By default, Kafka writes one every hour.
	c.configure(map[string]any{"metadata.log.max.snapshot.interval.ms": 2000})
	c.await(slow, c.isReady)

	c.scene("the first value takes one restart", func(c *cluster) {
		c.restartsBroker(func() { c.resizeUnwarned(replicaFetchers, "4") })
		c.restartsNothing(c.awaitStrimzi)
		c.brokerRunsWith(replicaFetchers, "4")
	})
	c.scene("the advised steps restart nothing", func(c *cluster) {
		c.restartsNothing(func() { c.resizeAsAdvised(replicaFetchers, "20") })
		c.brokerRunsWith(replicaFetchers, "20")
	})
	c.scene("a jump restarts the broker until it is undone", func(c *cluster) {
		c.loopsUntilUndone("50", "20")
		c.restartsNothing(func() { c.resizeAsAdvised(replicaFetchers, "4") })
	})
	// The broker was last started with 50. If its config file had a size near 4, it would accept the removal and keep that size.
	c.scene("a removal restarts the broker until it is undone", func(c *cluster) {
		c.loopsUntilUndone("null", "4")
		c.restartsNothing(func() { c.resizeAsAdvised(replicaFetchers, "null") })
		c.brokerRunsWith(replicaFetchers, "1")
	})
	c.scene("a dedicated controller keeps its size until it gets the advised step", (*cluster).controllerKeepsItsSize)
}

// loopsUntilUndone ignores the warning, and then takes the way out in docs/guides/troubleshooting.md.
func (c *cluster) loopsUntilUndone(size, before string) {
	c.restartsBroker(func() {
		if c.resize(replicaFetchers, size) == "" {
			c.t.Error("there was no warning")
		}
	})
	c.restartsBroker(c.awaitStrimzi)
	c.brokerRunsWith(replicaFetchers, before)
	c.resize(replicaFetchers, before)
	c.restartsNothing(c.awaitStrimzi)
	c.brokerRunsWith(replicaFetchers, before)
}

func (c *cluster) controllerKeepsItsSize() {
	const config, failure = "num.network.threads", "Cluster default configs could not be applied"
	controller := podOf("controllers", 100)
	logged := func(text string) int {
		log, err := os.ReadFile(filepath.Join(c.plane.Dir, "pods", namespace+"_"+controller, "kafka.log"))
		if err != nil {
			c.t.Fatal(err)
		}
		return strings.Count(string(log), text)
	}
	before, was := logged(failure), c.running()[controller]
	var step string
	c.restartsBroker(func() { step = c.resize(config, "8") })
	c.brokerRunsWith(config, "8")
	if step != "6" || logged(failure) == before || c.running()[controller] != was {
		c.t.Fatalf("the advised step is %q, or the controller has accepted the size or was restarted", step)
	}

	c.restartsNothing(func() {
		c.resizeUnwarned(config, step)
		c.resizeUnwarned(config, "8")
	})
	c.await(time.Minute, func(context.Context) error {
		if logged("from 6 to 8") == 0 {
			return errors.New("the controller has not resized its pool")
		}
		return nil
	})
}

var advisedStep = regexp.MustCompile(`first set (\d+) and let Strimzi apply it`)

// adviceOn patches a config, and returns the size that the warning advises, if any. The size null removes the config.
func (c *cluster) adviceOn(config, size string, flags ...string) string {
	c.t.Helper()
	patch := fmt.Sprintf(`{"spec":{"kafka":{"config":{%q:%s}}}}`, config, size)
	o := c.kubectlWith(nil, append([]string{"patch", "kafka", name, "--type=merge", "-p", patch}, flags...)...)
	c.succeeds(o)
	if step := advisedStep.FindStringSubmatch(o.output); step != nil {
		return step[1]
	}
	return ""
}

// resize returns when Strimzi has reconciled the change.
func (c *cluster) resize(config, size string) (advised string) {
	c.t.Helper()
	advised = c.adviceOn(config, size)
	c.succeeds(c.kubectlWith(nil, "wait", "kafka", name, "--timeout=15m", "--for=jsonpath={.status.observedGeneration}="+
		c.kubectlWith(nil, "get", "kafka", name, "-o", "jsonpath={.metadata.generation}").output))
	return advised
}

func (c *cluster) resizeUnwarned(config, size string) {
	c.t.Helper()
	if c.resize(config, size) != "" {
		c.t.Error("there was a warning")
	}
}

func (c *cluster) resizeAsAdvised(config, size string) {
	c.t.Helper()
	step := c.adviceOn(config, size, "--dry-run=server")
	if step == "" {
		c.t.Error("there was no warning")
	}
	for ; step != ""; step = c.adviceOn(config, size, "--dry-run=server") {
		c.resizeUnwarned(config, step)
	}
	c.resizeUnwarned(config, size)
}

func (c *cluster) brokerRunsWith(config, size string) {
	c.t.Helper()
	c.await(time.Minute, func(ctx context.Context) error {
		all, err := c.admin.BrokerConfig(ctx, 0)
		if err == nil && all[config].Value != size {
			return fmt.Errorf("%s is %+v, want %s", config, all[config], size)
		}
		return err
	})
}

// restartsBroker first waits for a snapshot that has the broker's present configs. The Kafka is ready afterward.
func (c *cluster) restartsBroker(work func()) {
	c.t.Helper()
	since := time.Now()
	c.await(time.Minute, func(context.Context) error {
		snapshots, err := filepath.Glob(filepath.Join(c.diskOf("data-0-"+podOfBroker(0)), "*", "__cluster_metadata-0", "*.checkpoint"))
		for _, snapshot := range snapshots {
			if info, err := os.Stat(snapshot); err == nil && info.ModTime().After(since) {
				return nil
			}
		}
		return errors.Join(err, errors.New("the broker has written no new snapshot"))
	})
	key := client.ObjectKey{Namespace: namespace, Name: podOfBroker(0)}
	before := awaitReady(c.t, c.client, key)
	work()
	c.await(slow, c.isReady)
	if awaitReady(c.t, c.client, key).UID == before.UID {
		c.t.Error("the broker was not restarted")
	}
}
