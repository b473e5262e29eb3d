package strimzi

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller/controllerutil"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/test/harness"
	"github.com/sluice-kafka/sluice/test/kafka"
)

// labelNodeID finds the pod of a broker whose pool is gone. Strimzi has no such label.
const labelNodeID = "example.org/node-id"

func (r *reconciliation) labels(pool string) map[string]string {
	return map[string]string{
		apiv1.LabelCluster: r.Kafka.Name, apiv1.LabelKind: apiv1.KindKafka, apiv1.LabelComponentType: apiv1.ComponentKafka, apiv1.LabelPoolName: pool,
	}
}

// writePodSets gives each pool a pod set, by which Sluice knows that Strimzi runs the cluster. It lists no pods.
func (r *reconciliation) writePodSets(ctx context.Context) error {
	for i := range r.pools {
		p := &r.pools[i]
		set := &unstructured.Unstructured{}
		set.SetAPIVersion(apiv1.GroupStrimziPodSet + "/v1")
		set.SetKind(apiv1.KindStrimziPodSet)
		set.SetNamespace(p.Namespace)
		set.SetName(r.Kafka.Name + "-" + p.Name)
		_, err := controllerutil.CreateOrUpdate(ctx, r.Client, set, func() error {
			set.SetLabels(r.labels(p.Name))
			return controllerutil.SetOwnerReference(p, set, r.Client.Scheme())
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// stopBrokers also deletes their disks, as for PVCs with deleteClaim.
func (r *reconciliation) stopBrokers(ctx context.Context) error {
	if r.brokers == nil {
		return nil
	}
	for _, id := range r.brokers.Brokers() {
		if slices.Contains(r.brokerIDs(), id) {
			continue
		}
		err := r.after(ctx, fmt.Sprintf("stopping broker %d", id), func() error {
			if err := r.Client.DeleteAllOf(ctx, &corev1.Pod{}, client.InNamespace(r.Kafka.Namespace), client.MatchingLabels{labelNodeID: fmt.Sprint(id)}); err != nil {
				return err
			}
			return r.brokers.RemoveBroker(ctx, id)
		})
		if err != nil {
			return err
		}
	}
	return nil
}

func (r *reconciliation) startBrokers(ctx context.Context) error {
	if r.brokers == nil {
		return r.startCluster(ctx)
	}
	for _, id := range r.brokerIDs() {
		if slices.Contains(r.brokers.Brokers(), id) {
			continue
		}
		if err := r.after(ctx, fmt.Sprintf("creating the pod of broker %d", id), func() error { return r.createPod(ctx, id) }); err != nil {
			return err
		}
		if err := r.after(ctx, fmt.Sprintf("starting broker %d", id), func() error { return r.brokers.AddBroker(ctx, id) }); err != nil {
			return err
		}
	}
	return nil
}

// createPod creates a pod that runs on loopback, as far as the API server knows: Sluice connects to nothing but the addresses of
// pods.
func (r *reconciliation) createPod(ctx context.Context, id int32) error {
	pool := r.poolsOfBrokers()[id]
	pod := &corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{Namespace: r.Kafka.Namespace, Name: fmt.Sprintf("%s-%s-%d", r.Kafka.Name, pool, id), Labels: r.labels(pool)},
		Spec:       corev1.PodSpec{Containers: []corev1.Container{{Name: "kafka", Image: "none"}}},
	}
	pod.Labels[apiv1.LabelBrokerRole], pod.Labels[labelNodeID] = "true", fmt.Sprint(id)
	if err := r.Client.Create(ctx, pod); client.IgnoreAlreadyExists(err) != nil {
		return err
	}
	return harness.EditStatus(ctx, r.Client, pod, func() {
		pod.Status.Phase, pod.Status.PodIP, pod.Status.PodIPs = corev1.PodRunning, "127.0.0.1", []corev1.PodIP{{IP: "127.0.0.1"}}
	})
}

// startCluster starts one controller, whatever the pools say, and the first brokers, whose IDs have to count from 0.
func (r *reconciliation) startCluster(ctx context.Context) (err error) {
	for _, id := range r.brokerIDs() {
		if err := r.createPod(ctx, id); err != nil {
			return err
		}
	}
	if r.authority, err = kafka.NewAuthority("cluster-ca"); err != nil {
		return err
	}
	if err := r.writeSecret(ctx, r.Kafka.Name+"-cluster-ca-cert", map[string][]byte{"ca.crt": r.authority.CA()}); err != nil {
		return err
	}
	options, err := optionsOf(r.kafka)
	if err != nil {
		return err
	}
	options.Brokers, options.Authority = len(r.brokerIDs()), r.authority
	if r.brokers, err = kafka.Start(ctx, options); err != nil {
		return err
	}
	r.Logf("started %s", r.brokers)
	if r.raw, err = kgo.NewClient(kgo.SeedBrokers(r.brokers.Bootstrap()...), kgo.MetadataMinAge(100*time.Millisecond)); err != nil {
		return err
	}
	r.admin = kadm.NewClient(r.raw)
	return nil
}

func (s *Imitation) writeSecret(ctx context.Context, name string, data map[string][]byte) error {
	secret := &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: s.Kafka.Namespace, Name: name}}
	_, err := controllerutil.CreateOrUpdate(ctx, s.Client, secret, func() error {
		secret.Labels, secret.Data = map[string]string{apiv1.LabelCluster: s.Kafka.Name}, data
		return nil
	})
	return err
}

// optionsOf converts the listeners, the authorization and the config of a Kafka resource into options for the test cluster.
func optionsOf(k *apiv1.Kafka) (kafka.Options, error) {
	var spec struct {
		Listeners []struct {
			Name           string
			TLS            bool
			Authentication struct{ Type string }
		}
		Authorization struct {
			Type       string
			SuperUsers []string
		}
		Config map[string]json.RawMessage
	}
	if err := convert(k.Spec.Kafka, &spec); err != nil {
		return kafka.Options{}, err
	}
	options := kafka.Options{Authorize: spec.Authorization.Type == "simple", Config: map[string]string{
		// The brokers and the fake Strimzi use a listener without authentication.
		"super.users": "User:" + strings.Join(append(spec.Authorization.SuperUsers, "ANONYMOUS"), ";User:"),
	}}
	for name, value := range spec.Config {
		options.Config[name] = strings.Trim(string(value), `"`)
	}
	for _, l := range spec.Listeners {
		listener := kafka.Listener{Name: strings.ToUpper(l.Name), TLS: l.TLS, Mutual: l.Authentication.Type == "tls"}
		listener.Hosts = []string{"127.0.0.1", "localhost", fmt.Sprintf("%s-kafka-bootstrap.%s.svc", k.Name, k.Namespace)}
		if l.Authentication.Type == scram {
			listener.Mechanisms = []string{strings.ToUpper(scram)}
		}
		options.Listeners = append(options.Listeners, listener)
	}
	return options, nil
}

func convert(from, to any) error {
	text, err := json.Marshal(from)
	if err != nil {
		return err
	}
	return json.Unmarshal(text, to)
}
