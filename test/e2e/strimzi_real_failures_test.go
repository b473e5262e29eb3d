package e2e

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/sets"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/test/harness"
	"github.com/sluice-kafka/sluice/test/suite"
)

// TestRealStrimziClusterStaysInSightWhileItIsInTrouble gives Sluice only the permissions of values-beside-strimzi.yaml, with which
// it cannot read the Secret of Strimzi's CA.
func TestRealStrimziClusterStaysInSightWhileItIsInTrouble(t *testing.T) {
	suite.Declare(t, suite.Nightly, suite.Strimzi)
	c, strimzi := startKubernetesForStrimzi(t)
	strimzi.install(t, "--set", "operationTimeoutMs=60000")
	create(t, c.client, &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: namespace}})
	c.helm("install", "sluice", "charts/sluice", "--create-namespace", "--wait", "--values", "charts/sluice/values-beside-strimzi.yaml",
		"--set", "topics.credentials.secrets[0].namespace="+namespace+",topics.credentials.secrets[0].name=sluice")
	c.awaitAdmission()
	b := createFailingCluster(c, strimzi)
	b.play("broker down", (*beside).brokerDownAlertsAndKeepsItsVolumes)
	b.play("unsupported version", (*beside).unsupportedVersion)
	b.play("paused", (*beside).pausedReconciliation)
	b.play("new CA key and password", (*beside).newCAKeyAndPassword)
}

func (b *beside) brokerDownAlertsAndKeepsItsVolumes() {
	b.await(2*time.Minute, b.refusesToRemoveAVolume)
	b.brokerDoesNotStart(func() {
		b.scrapeSluice().fires("SluicePartitionsOffline", `severity="critical", broker="1", `+ofCluster)
		if err := b.refusesToRemoveAVolume(b.t.Context()); err != nil {
			b.t.Error(err)
		}
	})
}

// refusesToRemoveAVolume tries to remove the second volume of each pool, in a dry run.
func (b *beside) refusesToRemoveAVolume(ctx context.Context) error {
	removal := client.RawPatch(types.JSONPatchType, []byte(`[{"op": "remove", "path": "/spec/storage/volumes/1"}]`))
	for _, pool := range []string{"brokers", "mixed"} {
		err := b.client.Patch(ctx, &apiv1.KafkaNodePool{ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: pool}}, removal, client.DryRunAll)
		if err == nil {
			return fmt.Errorf("the removal of a volume with replicas from pool %s is admitted", pool)
		}
		if !strings.Contains(err.Error(), "[pool-volume-holds-replicas]") {
			return err
		}
	}
	return nil
}

// scrapeSluice starts a Prometheus with the chart's alerts, which scrapes the two current pods of the operator.
func (b *beside) scrapeSluice() *monitoring {
	var replicas []*harness.Operator
	b.await(time.Minute, func(ctx context.Context) error {
		pods := &corev1.PodList{}
		if err := b.client.List(ctx, pods, client.InNamespace(harness.Namespace)); err != nil {
			return err
		}
		replicas = nil
		for _, pod := range pods.Items {
			if pod.DeletionTimestamp == nil && isReady(&pod) {
				replicas = append(replicas, &harness.Operator{MetricsURL: "https://" + net.JoinHostPort(pod.Status.PodIP, "8443")})
			}
		}
		if len(replicas) != 2 {
			return fmt.Errorf("%d pods of the operator are ready", len(replicas))
		}
		return nil
	})
	scraped := *b.cluster
	scraped.operator = replicas[0]
	m := &monitoring{cluster: &scraped, second: replicas[1], uncaused: sets.New[string]()}
	m.startPrometheus()
	return m
}

// newCAKeyAndPassword fills a third broker with 400 MB, which takes almost seven minutes unless the scene raises the throttle. It
// restarts Sluice before the replacements, because a restart after them would hide a stale connection.
func (b *beside) newCAKeyAndPassword() {
	// Strimzi does not restart a broker that has the only in-sync replica of a partition that is being moved.
	b.deleteTopics("bulk")
	b.createTopic("large", 3, 2)
	for range 4 {
		b.fill("large", 3, 50_000_000)
	}
	b.annotateKafka(apiv1.AnnotationReplicationThrottle, "1MB")
	b.scale("brokers", 2)
	isCopying := func(ctx context.Context) error {
		if b.isCopiedThrottled(ctx, "large", 0) == nil {
			return nil
		}
		return b.isCopiedThrottled(ctx, "large", 1)
	}
	b.await(3*time.Minute, b.stateIs("FillingBrokers"))
	b.await(time.Minute, isCopying)
	b.strimzi.restartSluice(b.t)
	// Only a process that has taken the rebalance up can have a connection that goes stale.
	reported := b.mustProgress("message")
	b.await(2*time.Minute, func(ctx context.Context) error {
		if b.mustProgress("message") == reported {
			return fmt.Errorf("the progress is still %q", reported)
		}
		return isCopying(ctx)
	})

	b.replacePassword("sluice")
	b.replaceCAKey()
	if b.mustProgress("knownBrokers") != "0,1" {
		b.t.Fatal("the rebalance ended before the brokers had their new certificates")
	}
	b.annotateKafka(apiv1.AnnotationReplicationThrottle, "50MB")
	b.await(2*time.Minute, b.sluiceKnows(0, 1, 2))

	// Strimzi may restart the brokers once more, when it removes the old CA.
	b.awaitStrimzi()
	b.connectAsAdmin()
	b.hasItsShare(2)
	b.nothingIsThrottled()
	b.await(time.Minute, b.reportsHealthy)
}

func (b *beside) mustProgress(key string) string {
	b.t.Helper()
	data, err := b.progress(b.t.Context())
	if err != nil {
		b.t.Fatal(err)
	}
	return data[key]
}

// replacePassword deletes the Secret of a KafkaUser, and waits until the User Operator has written another password.
func (b *beside) replacePassword(user string) {
	key, old := client.ObjectKey{Namespace: namespace, Name: user}, &corev1.Secret{}
	if err := b.client.Get(b.t.Context(), key, old); err != nil {
		b.t.Fatal(err)
	}
	b.mustKubectl("delete", "secret", user)
	b.await(2*time.Minute, func(ctx context.Context) error {
		secret := &corev1.Secret{}
		err := b.client.Get(ctx, key, secret)
		if err == nil && bytes.Equal(secret.Data["password"], old.Data["password"]) {
			err = errors.New("the password is unchanged")
		}
		return err
	})
}

// replaceCAKey returns when the status has the new CA. By then Strimzi has restarted each broker twice: to trust the new CA, and to
// use a certificate from it.
func (b *beside) replaceCAKey() {
	before, err := b.get(b.t.Context())
	if err != nil {
		b.t.Fatal(err)
	}
	b.mustKubectl("annotate", "secret", name+"-cluster-ca", "strimzi.io/force-replace=true")
	b.await(5*time.Minute, func(ctx context.Context) error {
		k, err := b.get(ctx)
		if err == nil && (len(k.Status.Listeners) == 0 || slices.Equal(k.Status.Listeners[0].Certificates, before.Status.Listeners[0].Certificates)) {
			err = fmt.Errorf("the status does not have the new CA: %+v", k.Status.Conditions)
		}
		return err
	})
}
