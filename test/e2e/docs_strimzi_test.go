package e2e

import (
	"context"
	"fmt"
	"os"
	"slices"
	"testing"
	"time"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

const strimziTutorial = "docs/getting-started/strimzi.md"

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

// followTutorialBesideImitation runs the operator that Helm installs as a process, because a pod could not reach the
// brokers on loopback. TestRealStrimziTutorial needs no such help.
func followTutorialBesideImitation(t *testing.T) {
	c := startPlaneForImitation(t)
	var err error
	if c.chart, err = c.plane.PrepareChart(t.Context()); err != nil {
		t.Fatal(err)
	}
	b := &beside{cluster: c, strimzi: c.imitateStrimzi(func(context.Context) error { return nil })}
	b.followTutorial(page{
		path: strimziTutorial,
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
	})
}
