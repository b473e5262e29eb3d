package e2e

import (
	"context"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"math"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	prometheusv1 "github.com/prometheus/client_golang/api/prometheus/v1"
	"github.com/prometheus/common/model"
	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/sets"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerpod"
	"github.com/sluice-kafka/sluice/test/harness"
	"github.com/sluice-kafka/sluice/test/suite"
)

// monitoring is a cluster with two replicas of the operator, which a Prometheus scrapes.
type monitoring struct {
	*cluster
	// second does not lead at first, and the API server does not call it.
	second     *harness.Operator
	prometheus *harness.Prometheus
	// uncaused are the alerts that no step has caused yet.
	uncaused sets.Set[string]
}

// ofCluster selects series and alerts of the Kafka.
const ofCluster = `job="sluice/sluice", namespace="kafka", cluster="my-cluster"`

// TestEveryAlertOfTheChartFiresWhenItsFaultOccurs breaks one thing after the other until every alert of the chart has fired. Only
// the durations in the rules are shorter.
func TestEveryAlertOfTheChartFiresWhenItsFaultOccurs(t *testing.T) {
	suite.Declare(t, suite.Nightly, suite.Install)
	if _, err := harness.PrometheusBinary(t.Context()); err != nil {
		t.Fatal(err)
	}
	// A rebalance needs two brokers. One of them is the controller.
	var disk string
	m := &monitoring{uncaused: sets.New[string](), cluster: startCluster(t, clusterOptions{
		pools: twoBrokers(), kafka: oneReplica, encrypted: true, installed: func(c *cluster) {
			c.failReadsOfConnect()
			disk = c.mountDisk(1 << 30)
			c.args = []string{"--metrics-secure=true", "--warn-only=true", "--resync-interval=10s", "--cluster-resync-interval=10s"}
		},
	})}
	port, err := harness.FreePort()
	m.must(err)
	m.second = m.startReplica(fmt.Sprintf("--webhook-port=%d", port))
	create(t, m.client, kafkaTopicOf("orders", 4))
	m.annotate(map[string]any{apiv1.AnnotationTraffic: "true"})
	m.startPrometheus()

	m.step("all is well", (*monitoring).allIsWell)
	m.step("the owner of a pod cannot be read", (*monitoring).unreadableOwner)
	m.step("cert-manager is gone", (*monitoring).overdueCertificate)
	m.step("only the leader measures traffic", (*monitoring).trafficMeasured)
	m.step("the disks fill up", func(m *monitoring) { m.fullDisk(disk) })
	m.step("the controller is down", (*monitoring).controllerDown)
	m.step("a rebalance needs a broker that is down", (*monitoring).brokerDown)
	m.step("every query of the dashboard has data", (*monitoring).dashboard)
	m.step("a claim is deleted", (*monitoring).deletedClaim)
	m.step("Kafka is down", (*monitoring).kafkaDown)
	m.step("the leader is gone", (*monitoring).leaderGone)
	m.step("all replicas are gone", (*monitoring).replicasGone)
	m.step("the serving certificate cannot be written", (*monitoring).immutableCertificate)
	if m.uncaused.Len() > 0 {
		t.Errorf("no step has caused %v", sets.List(m.uncaused))
	}
}

// step runs a subtest. The next steps run even if it fails.
func (m *monitoring) step(narrative string, play func(*monitoring)) {
	m.t.Run(narrative, func(t *testing.T) {
		in := *m
		in.cluster = m.in(t)
		play(&in)
	})
}

func (m *monitoring) allIsWell() {
	m.await(time.Minute, m.hasData(
		`sum(up{job="sluice/sluice"}) == 2`, `sum(up{job="verified"}) == 2`, `up{job="apiserver"} == 1`,
		`sum(sluice_topic_resources{job="sluice/sluice", state="ready"}) == 1`,
		`sum(sluice_cluster_nodes{`+ofCluster+`}) == 2`,
		`sluice_health_state{state="Healthy", `+ofCluster+`}`,
		`sluice_cluster_condition{type="Ready", `+ofCluster+`}`,
	))
	scraped := time.Now()
	m.await(time.Minute, func(ctx context.Context) error {
		all, err := m.prometheus.Rules(ctx, nil)
		if err != nil {
			return err
		}
		for _, one := range all.Groups[0].Rules {
			if r := one.(prometheusv1.AlertingRule); r.Health != prometheusv1.RuleHealthGood || r.LastEvaluation.Before(scraped) || len(r.Alerts) > 0 {
				err = errors.Join(err, fmt.Errorf("%s is %s at %s: %s", r.Name, r.State, r.LastEvaluation, r.LastError))
			}
		}
		return err
	})
}

// failReadsOfConnect puts a proxy before the API server, which fails reads of the KafkaConnect shop.
func (c *cluster) failReadsOfConnect() {
	target, targetErr := url.Parse(c.plane.Config.Host)
	transport, err := rest.TransportFor(rest.AnonymousClientConfig(c.plane.Config))
	if err := errors.Join(targetErr, err); err != nil {
		c.t.Fatal(err)
	}
	mux := http.NewServeMux()
	mux.Handle("/", &httputil.ReverseProxy{
		Rewrite: func(r *httputil.ProxyRequest) { r.SetURL(target) }, Transport: transport, FlushInterval: -1,
	})
	mux.HandleFunc("GET /apis/kafka.strimzi.io/v1/namespaces/kafka/kafkaconnects/shop", func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(http.StatusTooManyRequests)
	})
	server := httptest.NewTLSServer(mux)
	c.t.Cleanup(server.Close)
	c.chart.APIServer = &rest.Config{Host: server.URL}
	c.chart.APIServer.CAData = pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})
}

func (m *monitoring) unreadableOwner() {
	m.isInactive("SluiceAdmissionFailing")
	pod := &corev1.Pod{}
	fromYAML(`
metadata:
  name: shop-connect-0
  namespace: kafka
  labels: {strimzi.io/cluster: shop, strimzi.io/component-type: kafka-connect, strimzi.io/pod-name: shop-connect-0}
spec:
  containers: [{name: connect, image: connect, volumeMounts: [{name: templated, mountPath: /mnt/templated}]}]
`, pod)
	m.fires("SluiceAdmissionFailing", `kind="Pod"`, pod)
}

func (m *monitoring) overdueCertificate() {
	m.isInactive("SluiceClusterCertificateNotRenewed")
	m.isInactive("SluiceClusterCertificateExpiring")
	m.plane.KillCertManager()
	until := time.Now().Add(20 * time.Minute)
	m.shorten(brokerpod.NodeCertSecretName(podOf("brokers", 0)), until)
	m.fires("SluiceClusterCertificateNotRenewed", ofCluster)
	m.fires("SluiceClusterCertificateExpiring", ofCluster)
	m.await(time.Minute, m.hasData(fmt.Sprintf(`sluice_cluster_certificate_expiration_timestamp_seconds{%s} == %d`, ofCluster, until.Unix())))
}

func (m *monitoring) trafficMeasured() {
	m.await(5*time.Minute, m.hasData(`count(sluice_traffic_broker_bytes_per_second{`+ofCluster+`}) == 2 * 3`))
}

// fullDisk leaves 3% of the disk that both brokers share.
func (m *monitoring) fullDisk(dir string) {
	m.annotateKafka(apiv1.AnnotationDiskLimit, nil)
	m.isInactive("SluiceDiskNearlyFull")
	m.isInactive("SluiceDiskFull")
	dirs, err := m.admin.LogDirs(m.t.Context(), 0)
	m.must(err)
	filler := filepath.Join(dir, "filler")
	m.must(os.WriteFile(filler, make([]byte, dirs[0].Usable-dirs[0].Total*3/100), 0o600))
	m.fires("SluiceDiskNearlyFull", `broker="0", `+ofCluster)
	m.fires("SluiceDiskFull", `broker="0", `+ofCluster)
	m.await(time.Minute, m.warns("DisksNearlyFull"))
	m.await(time.Minute, m.hasEvent("HealthChanged", "Degraded"))
	m.awaitStatus("DisksNearlyFull").says("data-0-" + podOf("brokers", 0))
	m.must(os.Remove(filler))
	m.isInactive("SluiceDiskFull")
	m.await(time.Minute, m.doesNotWarn("DisksNearlyFull"))
}

func (m *monitoring) controllerDown() {
	controller := client.ObjectKey{Namespace: namespace, Name: podOf("mixed", 1)}
	m.isInactive("SluiceNoActiveController")
	m.must(m.nodes.Hold(m.t.Context(), controller))
	m.fires("SluiceNoActiveController", ofCluster)
	m.await(2*time.Minute, m.warns("NoActiveController"))
	m.awaitStatus("NoActiveController").says(controller.Name).paste("describe pod")
	m.must(m.nodes.Release(m.t.Context(), controller))
	m.await(5*time.Minute, m.hasData(`sluice_health_state{state="Healthy", `+ofCluster+`}`, `sluice_cluster_condition{type="Ready", `+ofCluster+`}`))
}

func (m *monitoring) brokerDown() {
	r := &apiv1.KafkaRebalance{
		ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: name, Labels: map[string]string{apiv1.LabelCluster: name}},
		Spec:       apiv1.KafkaRebalanceSpec{Mode: apiv1.ModeRemoveBrokers, Brokers: []int64{1}},
	}
	create(m.t, m.client, r)
	m.await(time.Minute, m.rebalanceIs(r, apiv1.RebalanceProposalReady))
	m.isInactive("SluiceClusterNotReady")
	for topic, minISR := range map[string]string{"lenient": "1", "strict": "2"} {
		_, err := m.kadm.CreateTopic(m.t.Context(), 1, 2, map[string]*string{"min.insync.replicas": &minISR}, topic)
		m.must(err)
	}
	partitionAlerts := []string{"SluicePartitionsOffline", "SluicePartitionsUnderMinISR", "SluicePartitionsUnderReplicated"}
	for _, alert := range partitionAlerts {
		m.isInactive(alert)
	}
	m.must(m.nodes.Hold(m.t.Context(), brokerPod(0)))
	m.fires("SluiceClusterNotReady", ofCluster)
	for _, alert := range partitionAlerts {
		m.fires(alert, `broker="0", `+ofCluster)
	}
	m.await(time.Minute, m.hasData(`sluice_health_partitions{problem="OfflinePartitions"} == 2`))
	m.await(time.Minute, m.warns("UnderMinISR"))
	m.awaitStatus("OfflinePartitions").paste("describe pod")
	m.isInactive("SluiceRebalanceStuck")
	m.annotateObject(r, apiv1.AnnotationRebalance, apiv1.RebalanceApprove)
	m.fires("SluiceRebalanceStuck", `namespace="kafka", name="my-cluster"`)
}

func (m *monitoring) dashboard() {
	stored := &corev1.ConfigMap{}
	m.must(m.client.Get(m.t.Context(), client.ObjectKey{Namespace: harness.Namespace, Name: "sluice-dashboard"}, stored))
	text := strings.NewReplacer("$job", "sluice/sluice", "$__rate_interval", "1h").Replace(stored.Data["sluice.json"])
	var dashboard struct {
		Panels []struct{ Targets []struct{ Expr string } }
	}
	m.must(json.Unmarshal([]byte(text), &dashboard))
	queries := []string{regexp.MustCompile(`label_values\((\w+), job\)`).FindStringSubmatch(text)[1]}
	for _, panel := range dashboard.Panels {
		for _, target := range panel.Targets {
			queries = append(queries, target.Expr)
		}
	}
	if want := 1 + strings.Count(text, `"expr"`); len(queries) != want {
		m.t.Errorf("found %d of %d queries", len(queries), want)
	}
	m.t.Logf("%d queries", len(queries))
	create(m.t, m.client, kafkaTopicOf("payments", 1))
	waived, refused := kafkaTopicOf("empty", 0), kafkaTopicOf("copy", 4)
	refused.Spec.TopicName = new("orders")
	m.await(time.Minute, m.whileRequesting(m.hasData(queries...), waived, refused))
}

func (m *monitoring) deletedClaim() {
	m.isInactive("SluiceClusterDataAtRisk")
	m.must(m.client.Delete(m.t.Context(), &corev1.PersistentVolumeClaim{ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: "data-0-" + podOf("mixed", 1)}}))
	m.fires("SluiceClusterDataAtRisk", `reason="DiskTerminating", `+ofCluster)
}

func (m *monitoring) kafkaDown() {
	m.isInactive("SluiceClusterUnreachable")
	m.isInactive("SluiceTopicsNotApplied")
	m.isInactive("SluiceHealthUnknown")
	m.isInactive("SluiceHealthReportOutdated")
	m.must(m.nodes.Hold(m.t.Context(), client.ObjectKey{Namespace: namespace, Name: podOf("mixed", 1)}))
	m.fires("SluiceClusterUnreachable", ofCluster)
	m.fires("SluiceHealthUnknown", ofCluster)
	m.fires("SluiceHealthReportOutdated", ofCluster)
	m.keepFiringUntil("SluiceHealthReportOutdated", "SluicePartitionsOffline", "SluicePartitionsUnderMinISR")
	m.fires("SluiceTopicsNotApplied", `cluster="kafka/my-cluster"`)
}

func (m *monitoring) leaderGone() {
	m.isInactive("SluiceNoLeader")
	m.isInactive("SluiceWebhookUnreachable")
	lease := &coordinationv1.Lease{ObjectMeta: metav1.ObjectMeta{Namespace: harness.Namespace, Name: "sluice-leader"}}
	m.merge(lease, map[string]any{"spec": map[string]any{"holderIdentity": "somebody else", "leaseDurationSeconds": 3600}})
	m.operator.Kill()
	m.fires("SluiceWebhookUnreachable", `name="kafkatopics.sluice.dev"`, kafkaTopicOf("late", 1))
	m.fires("SluiceNoLeader", "")
	m.keepFiringUntil("SluiceNoLeader", "SluicePartitionsOffline", "SluicePartitionsUnderMinISR", "SluiceClusterUnreachable",
		"SluiceClusterDataAtRisk", "SluiceClusterCertificateExpiring")

	m.must(m.client.Delete(m.t.Context(), lease))
	m.isInactive("SluiceNoLeader")
	m.await(time.Minute, m.hasData(`sluice_cluster_nodes{pod="second"}`, `sum(sluice_cluster_nodes{`+ofCluster+`}) == 2`))
}

func (m *monitoring) replicasGone() {
	m.isInactive("SluiceDown")
	m.second.Kill()
	m.fires("SluiceDown", "")
}

func (m *monitoring) immutableCertificate() {
	m.isInactive("SluiceServingCertificateNotRenewed")
	secret := &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: harness.Namespace, Name: "sluice-serving-cert"}}
	m.must(m.client.Delete(m.t.Context(), secret))
	m.startReplica("--metrics-bind-address="+m.hostOf(m.second.MetricsURL), "--cert-validity=1m", "--cert-propagation-delay=1s", "--cert-retire-after=5s")
	m.merge(secret, map[string]any{"immutable": true})
	m.fires("SluiceServingCertificateNotRenewed", "")
	m.await(time.Minute, m.hasData(`sluice_serving_certificate_expiration_timestamp_seconds - sluice_serving_certificate_renewal_timestamp_seconds == 20`))
}

func (m *monitoring) startReplica(args ...string) *harness.Operator {
	replica, err := m.chart.StartOperator(m.t.Context(), slices.Concat(m.args, args)...)
	m.must(err)
	m.t.Cleanup(replica.Kill)
	return replica
}

func kafkaTopicOf(topic string, partitions int64) *apiv1.KafkaTopic {
	t := &apiv1.KafkaTopic{}
	fromYAML(fmt.Sprintf("spec: {partitions: %d, replicas: 1}", partitions), t)
	t.Namespace, t.Name, t.Labels = namespace, topic, map[string]string{apiv1.LabelCluster: name}
	return t
}

// isInactive waits until an alert is neither pending nor firing, so that only the next step can be the cause of the alert.
func (m *monitoring) isInactive(alert string) {
	m.step(alert+" is inactive", func(m *monitoring) {
		m.await(time.Minute, m.hasData(fmt.Sprintf(`absent(ALERTS{alertname=%q})`, alert)))
	})
}

// fires waits until an alert fires once with some labels. Meanwhile it tries to create some objects.
func (m *monitoring) fires(alert, labels string, requests ...client.Object) {
	m.uncaused.Delete(alert)
	m.step(alert+" fires", func(m *monitoring) {
		query := fmt.Sprintf(`count(ALERTS{alertname=%q, alertstate="firing", %s}) == 1`, alert, labels)
		m.await(time.Minute, m.whileRequesting(m.hasData(query), requests...))
		all, err := m.prometheus.Alerts(m.t.Context())
		m.must(err)
		for _, a := range all.Alerts {
			if string(a.Labels[model.AlertNameLabel]) != alert {
				continue
			}
			text := string(a.Annotations["description"])
			m.t.Log(text)
			if regexp.MustCompile(`^$|<error| [ .]`).MatchString(text) {
				m.t.Error("the description has an error or an empty label")
			}
		}
	})
}

// keepFiringUntil checks that some alerts were still firing when the successor said that Sluice had lost sight of their problems.
func (m *monitoring) keepFiringUntil(successor string, alerts ...string) {
	for _, alert := range alerts {
		m.step(alert+" keeps firing until "+successor, func(m *monitoring) {
			m.await(time.Minute, m.hasData(fmt.Sprintf(
				`last_over_time((ALERTS{alertname=%q, alertstate="firing"} and on () ALERTS{alertname=%q, alertstate="firing"})[1m:1s])`, alert, successor)))
		})
	}
}

// whileRequesting sends a dry run of each object to admission before each check.
func (m *monitoring) whileRequesting(check func(context.Context) error, objects ...client.Object) func(context.Context) error {
	return func(ctx context.Context) error {
		var answers []error
		for _, o := range objects {
			answers = append(answers, m.client.Create(ctx, o.DeepCopyObject().(client.Object), client.DryRunAll))
		}
		if err := check(ctx); err != nil {
			return errors.Join(err, errors.Join(answers...))
		}
		return nil
	}
}

// hasData checks that each query returns a number.
func (m *monitoring) hasData(queries ...string) func(context.Context) error {
	return func(ctx context.Context) error {
		var failures []error
		for _, query := range queries {
			samples, err := m.query(ctx, query)
			if err == nil && !slices.ContainsFunc(samples, func(s *model.Sample) bool { return !math.IsNaN(float64(s.Value)) }) {
				err = fmt.Errorf("no data for %s", query)
			}
			failures = append(failures, err)
		}
		return errors.Join(failures...)
	}
}
