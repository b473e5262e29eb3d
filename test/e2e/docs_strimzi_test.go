package e2e

import (
	"context"
	"fmt"
	"os"
	"slices"
	"testing"
	"time"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/test/suite"
)

const (
	readme                 = "README.md"
	strimziTutorial        = "docs/getting-started/strimzi.md"
	strimziTutorialCluster = "docs/getting-started/strimzi-cluster.yaml"
)

// followTutorial begins with a secured cluster of four brokers that knows nothing of Sluice.
func (b *beside) followTutorial(tutorial page) {
	b.createClusterWith()
	b.mustKubectl("annotate", "kafka", name, apiv1.AnnotationSluiceRebalance+"-", apiv1.AnnotationTopicsCredentials+"-")
	b.scale("brokers", 4)
	b.await(5*time.Minute, b.registered(0, 1, 2, 3))
	b.putOn("bulk", slices.Repeat([][]int32{{3, 0, 1}}, besidePartitions)...)
	b.follow([]page{tutorial})
	b.settlesWith(0, 1, 2)
	b.records.stopAndVerify()
}

func TestTutorialWorksBesideASimulatedStrimzi(t *testing.T) {
	suite.Declare(t, suite.Nightly, suite.Docs)
	b, tutorial := prepareBesideImitation(t, strimziTutorial)
	tutorial.after = `sluice validate -n kafka -f "$REPOSITORY/` + strimziTutorialCluster + `"`
	b.followTutorial(tutorial)
}

// TestReadmeWorksAsWritten begins with the tutorial's cluster, but without authentication, because the README sets no credentials.
func TestReadmeWorksAsWritten(t *testing.T) {
	suite.Declare(t, suite.Nightly, suite.Docs)
	b, p := prepareBesideImitation(t, readme)
	p.from = readmeInstallHeading // the fake Strimzi has no kubelet for the port-forwards of the earlier commands
	objects := readTutorialCluster(t)
	for _, o := range objects {
		if o.GetKind() != apiv1.KindKafka {
			continue
		}
		// The brokers may be on the disk of this machine, which may be rather full.
		o.SetAnnotations(map[string]string{apiv1.AnnotationDiskLimit: "99%"})
		removeAuthentication(t, o)
	}
	defer b.explainFailure()
	b.apply(objects...)
	b.await(6*time.Minute, b.isReady)
	b.mustKubectl("wait", "--for=condition=Ready", "--timeout=10m", "kafkatopics", "--all")
	p.before = `
		BOOTSTRAP=$(kubectl get kafka my-cluster -n kafka -o jsonpath='{.status.listeners[0].bootstrapServers}')
		kafka-producer-perf-test.sh --producer-props bootstrap.servers="$BOOTSTRAP" --topic orders --num-records 6000 --record-size 10000 --throughput -1`
	// The README's Events are not compared, because Strimzi may remove the broker before Sluice reports that it is empty.
	p.after = `
		events() { kubectl get events -n kafka -o custom-columns=:reason,:message; }
		for _ in $(seq 300); do events | grep RebalanceFinished >/dev/null && break; sleep 1; done
		events | grep 'RebalanceStarted *Emptying broker 3: .* will be copied'
		events | grep 'RebalanceFinished *Emptying broker 3: it is empty'`
	b.follow([]page{p})
}

// prepareBesideImitation starts the fake Strimzi for a page that installs Sluice. The operator that Helm installs runs as a
// process, because a pod could not reach the brokers on loopback. TestRealStrimziTutorialCommandsWorkAsWritten needs no such help.
func prepareBesideImitation(t *testing.T, path string) (*beside, page) {
	c := startPlaneForImitation(t)
	var err error
	if c.chart, err = c.plane.PrepareChart(t.Context()); err != nil {
		t.Fatal(err)
	}
	b := &beside{cluster: c, strimzi: c.imitateStrimzi(func(context.Context) error { return nil })}
	return b, page{
		path: path,
		prepare: func(term *terminal) {
			term.env = append(term.env, fmt.Sprintf(`BASH_FUNC_helm%%%%=() { command helm "$@" --wait=hookOnly --set webhook.url.host=127.0.0.1:%d; }`, c.chart.WebhookPort))
		},
		afterInstall: func(term *terminal) {
			if err := c.chart.ReadRelease(t.Context(), os.Stderr); err != nil {
				term.t.Fatal(err)
			}
			term.startOperator()
			t.Cleanup(term.operator.Kill)
		},
	}
}
