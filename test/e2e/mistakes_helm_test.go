package e2e

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path"
	"path/filepath"
	"time"

	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// undoneReleasesKeepExistingTopics adds topics to a chart: two that exist in Kafka, a new one, and one with a typo. Helm
// creates the valid resources, and deletes them again because the typo is refused.
func (c *cluster) undoneReleasesKeepExistingTopics(h helmVersion) {
	for i, undo := range []struct {
		narrative, command string
		flags              []string
	}{
		{"install with a rollback on failure", "install", []string{h.rollbackOnFailure}},
		{"upgrade with a rollback on failure", "upgrade", []string{h.rollbackOnFailure}},
		{"upgrade with a cleanup on failure", "upgrade", []string{"--cleanup-on-fail"}},
		{"rollback after a failed upgrade", "upgrade", nil},
	} {
		c.scene(undo.narrative+" keeps existing topics", func(c *cluster) {
			release := fmt.Sprintf("%s-shop-%d", h.name, i)
			topic := func(suffix, retention string) declaredTopic {
				return declaredTopic{name: release + "-" + suffix, config: "retention.ms: " + retention}
			}
			valid := fmt.Sprint(month.Milliseconds())
			orders, payments, added, typo := topic("orders", valid), topic("payments", valid), topic("added", valid), topic("typo", "7d")
			c.createInKafka(nil, orders, payments)
			c.fillTopics(0, orders, payments)

			settings := fmt.Sprintf("\n{apiVersion: v1, kind: ConfigMap, metadata: {name: %s}}\n", release)
			if undo.command == "upgrade" {
				c.succeeds(c.runHelm(h, "install", release, c.chartOf(fileOf(settings))))
			}
			kubeconfig := "--kubeconfig=" + c.delayTopicDeletions()
			chart := c.chartOf(fileOf(settings, orders, payments, added, typo))
			c.isRefusedBy(c.runHelm(h, append([]string{undo.command, release, chart, kubeconfig}, undo.flags...)...), "topic-option-value")
			if undo.flags == nil {
				c.succeeds(c.runHelm(h, "rollback", release, "1", kubeconfig))
			}
			c.awaitDeletedInKafka(added)
			c.awaitDeletionOf(orders, payments)
			c.haveAllRecords(orders, payments)
			c.awaitKept(orders, payments)
		})
	}
}

// delayTopicDeletions returns a kubeconfig for a proxy that forwards the deletion of a KafkaTopic only when the resource is
// ready. Otherwise, Helm could delete a resource before Sluice has taken its topic over, and the topic would survive by luck.
func (c *cluster) delayTopicDeletions() string {
	c.t.Helper()
	server, err := url.Parse(c.plane.Config.Host)
	if err != nil {
		c.t.Fatal(err)
	}
	forward := httputil.NewSingleHostReverseProxy(server)
	if forward.Transport, err = rest.TransportFor(c.plane.Config); err != nil {
		c.t.Fatal(err)
	}
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodDelete && path.Base(path.Dir(r.URL.Path)) == "kafkatopics" {
			isReady := c.topicHas(declaredTopic{name: path.Base(r.URL.Path)}, "True", "")
			if err := wait.PollUntilContextTimeout(r.Context(), 50*time.Millisecond, within, true, func(ctx context.Context) (bool, error) {
				return client.IgnoreNotFound(isReady(ctx)) == nil, nil
			}); err != nil {
				c.t.Errorf("waiting until %s is ready: %v", r.URL.Path, err)
			}
		}
		forward.ServeHTTP(w, r)
	}))
	c.t.Cleanup(proxy.Close)
	file := filepath.Join(c.t.TempDir(), "kubeconfig")
	if err := os.WriteFile(file, fmt.Appendf(nil, `{apiVersion: v1, kind: Config, current-context: proxy,
  clusters: [{name: proxy, cluster: {server: %q}}], contexts: [{name: proxy, context: {cluster: proxy}}]}`, proxy.URL), 0o600); err != nil {
		c.t.Fatal(err)
	}
	return file
}

// uninstallDeletesNewAndReleasedTopics has a topic that the release creates, and an existing one with deletion-policy: delete.
func (c *cluster) uninstallDeletesNewAndReleasedTopics(h helmVersion) {
	release := h.name + "-trial"
	created, released := declaredTopic{name: release + "-created"}, declaredTopic{name: release + "-released", annotations: policyDelete}
	c.createInKafka(nil, released)
	c.fillTopics(0, released)
	c.succeeds(c.runHelm(h, "install", release, c.chartOf(fileOf(created, released))))
	c.await(time.Minute, c.topicHas(created, "True", ""))
	c.await(time.Minute, c.topicHas(released, "True", ""))
	c.fillTopics(0, created)
	c.succeeds(c.runHelm(h, "uninstall", release))
	c.awaitDeletedInKafka(created, released)
}

func (c *cluster) takeoverWithKubectlDeletesTheTopic() {
	leftover := declaredTopic{name: "leftover"}
	c.createInKafka(nil, leftover)
	c.fillTopics(0, leftover)
	c.declare(leftover)
	c.succeeds(c.deleteFile(leftover))
	c.awaitDeletedInKafka(leftover)
}
