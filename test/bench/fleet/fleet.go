package main

import (
	"bytes"
	"context"
	_ "embed"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"text/template"
	"time"

	"golang.org/x/sync/errgroup"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/util/retry"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/health"
	"github.com/sluice-kafka/sluice/internal/conditions"
	"github.com/sluice-kafka/sluice/test/harness"
	"github.com/sluice-kafka/sluice/test/strimzi"
)

const (
	kafkaName, brokerPool = "kafka", "brokers"
	metadataVersion       = "4.3-IV0"
	partitionsPerTopic    = 3
	retention             = "86400000"
	// writers is how many objects are created at once.
	writers = 8
	// setupTimeout bounds the waits that are not timed.
	setupTimeout = 15 * time.Minute
)

//go:embed cluster.yaml
var clusterYAML string

var clusterTemplate = template.Must(template.New("cluster").Parse(clusterYAML))

func podName(broker int) string { return fmt.Sprintf("%s-%s-%d", kafkaName, brokerPool, broker) }

// fleet is an API server with an operator and its clusters, each in a namespace of its own.
type fleet struct {
	options
	// number keeps the addresses of the fleets apart.
	number, size int
	// abort ends the whole run.
	abort context.CancelCauseFunc

	plane     *harness.ControlPlane
	kube      client.WithWatch
	installed *harness.Installation
	process   *harness.Operator
	// stopping is closed before the process is stopped on purpose.
	stopping chan struct{}
	clusters []*fakeKafka
	// memoryLimit is the chart's, in bytes.
	memoryLimit int64

	cost                        cost
	withoutHanging, withHanging delays
}

// create sets the fleet up, and returns when the operator has nothing left to do.
func (f *fleet) create(ctx context.Context) error {
	if err := f.startControlPlane(ctx); err != nil {
		return err
	}
	// The resources are created before the webhooks exist, which is faster.
	if err := f.addClusters(ctx, f.size); err != nil {
		return err
	}
	if err := f.addKafkaTopics(ctx, f.topics); err != nil {
		return err
	}
	if err := f.installChart(ctx); err != nil {
		return err
	}
	if _, err := f.restart(ctx); err != nil {
		return err
	}
	if err := f.awaitTopics(ctx); err != nil {
		return err
	}
	return f.awaitAllHealthy(ctx)
}

func (f *fleet) startControlPlane(ctx context.Context) (err error) {
	opts := harness.ControlPlaneOptions{Audit: true, Out: os.Stderr}
	if f.keep != "" {
		if opts.Dir, err = os.MkdirTemp(f.keep, fmt.Sprintf("fleet-%d-", f.size)); err != nil {
			return err
		}
	}
	if f.plane, err = harness.StartControlPlane(ctx, opts); err != nil {
		return err
	}
	crds, err := strimzi.AllCRDs()
	if err != nil {
		return err
	}
	if err := f.plane.Install(ctx, crds); err != nil {
		return err
	}
	config := rest.CopyConfig(f.plane.Config)
	config.QPS, config.WarningHandler = -1, rest.NoWarnings{}
	f.kube, err = client.NewWithWatch(config, client.Options{Scheme: harness.Scheme()})
	return err
}

func (f *fleet) installChart(ctx context.Context) error {
	port, err := harness.FreePort()
	if err != nil {
		return err
	}
	binary, err := filepath.Abs(f.operator)
	if err != nil {
		return err
	}
	f.installed = &harness.Installation{ControlPlane: f.plane, WebhookPort: port, Executable: binary}
	if err := f.installed.Upgrade(ctx, os.Stderr, map[string]any{"debug": map[string]any{"enabled": f.profiles != ""}}); err != nil {
		return err
	}
	var deployment appsv1.Deployment
	if err := f.kube.Get(ctx, client.ObjectKey{Namespace: harness.Namespace, Name: "sluice"}, &deployment); err != nil {
		return err
	}
	f.memoryLimit = deployment.Spec.Template.Spec.Containers[0].Resources.Limits.Memory().Value()
	return nil
}

// restart replaces the operator's process, and returns when the new one is ready. startedAt is when that process was started.
func (f *fleet) restart(ctx context.Context) (startedAt time.Time, err error) {
	if err := f.stopOperator(); err != nil {
		return startedAt, err
	}
	startedAt = time.Now()
	process, err := f.installed.StartOperator(ctx)
	if err != nil {
		return startedAt, err
	}
	stopping := make(chan struct{})
	f.process, f.stopping = process, stopping
	go func() {
		select {
		case <-stopping:
		case <-process.Ended():
			// An operator ends if it loses its Lease, for example because the machine is overloaded.
			f.abort(fmt.Errorf("the operator of %d clusters has ended by itself", f.size))
		}
	}()
	return startedAt, nil
}

func (f *fleet) stopOperator() error {
	running := f.process
	if running == nil {
		return nil
	}
	f.process = nil
	close(f.stopping)
	return running.Stop()
}

// stop stops whatever was started.
func (f *fleet) stop() error {
	err := f.stopOperator()
	for _, k := range f.clusters {
		err = errors.Join(err, k.close())
	}
	if f.plane != nil {
		err = errors.Join(err, f.plane.Stop())
	}
	return err
}

// addClusters adds clusters without KafkaTopics until the fleet has the given number.
func (f *fleet) addClusters(ctx context.Context, total int) error {
	existing := len(f.clusters)
	manifests := map[*fakeKafka]*bytes.Buffer{}
	for n := existing; n < total; n++ {
		var ips []string
		for broker := range brokers {
			address := (n*brokers + broker) + 1
			ips = append(ips, fmt.Sprintf("127.%d.%d.%d", 1+f.number, address/256, address%256))
		}
		// A cluster ID has 22 characters.
		k, err := startKafka(fmt.Sprintf("cluster%015d", n), fmt.Sprintf("team-%d", n), ips)
		if err != nil {
			return err
		}
		k.setTopics(f.topics, partitionsPerTopic)
		f.clusters = append(f.clusters, k)
		manifests[k] = &bytes.Buffer{}
		if err := clusterTemplate.Execute(manifests[k], map[string]any{"ID": k.id, "Namespace": k.namespace, "IPs": ips}); err != nil {
			return err
		}
	}
	return forEach(ctx, f.clusters[existing:], func(ctx context.Context, k *fakeKafka) error { return f.createAll(ctx, manifests[k]) })
}

// createAll creates the objects of a manifest with their status.
func (f *fleet) createAll(ctx context.Context, manifest *bytes.Buffer) error {
	objects, err := harness.DecodeYAML(manifest)
	if err != nil {
		return err
	}
	for _, o := range objects {
		status, hasStatus := o.Object["status"]
		err := retryAdmission(func() error { return f.kube.Create(ctx, o) })
		if err == nil && hasStatus {
			before := o.DeepCopy()
			o.Object["status"] = status
			err = f.kube.Status().Patch(ctx, o, client.MergeFrom(before))
		}
		if err != nil {
			return fmt.Errorf("creating %s %s/%s: %w", o.GetKind(), o.GetNamespace(), o.GetName(), err)
		}
	}
	return nil
}

// addKafkaTopics creates KafkaTopics for the first topics of every cluster.
func (f *fleet) addKafkaTopics(ctx context.Context, count int) error {
	return forEach(ctx, f.clusters, func(ctx context.Context, k *fakeKafka) error {
		for n := range count {
			t := &apiv1.KafkaTopic{
				ObjectMeta: metav1.ObjectMeta{
					Namespace: k.namespace, Name: topicName(n), Labels: map[string]string{apiv1.LabelCluster: kafkaName},
					Finalizers: []string{apiv1.FinalizerTopic}, // saves the operator a write
				},
				Spec: apiv1.KafkaTopicSpec{
					Partitions: new(int64(partitionsPerTopic)), Replicas: new(int64(replicationFactor)),
					Config: apiv1.Config{"retention.ms": apiextensionsv1.JSON{Raw: []byte(retention)}},
				},
			}
			if err := retryAdmission(func() error { return f.kube.Create(ctx, t) }); err != nil {
				return fmt.Errorf("creating KafkaTopic %s/%s: %w", t.Namespace, t.Name, err)
			}
		}
		return nil
	})
}

// awaitTopics waits until all KafkaTopics are ready.
func (f *fleet) awaitTopics(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, setupTimeout)
	defer cancel()
	return forEach(ctx, f.clusters, func(ctx context.Context, k *fakeKafka) error {
		err := wait.PollUntilContextCancel(ctx, 500*time.Millisecond, false, func(ctx context.Context) (bool, error) {
			var topics apiv1.KafkaTopicList
			err := f.kube.List(ctx, &topics, client.InNamespace(k.namespace))
			return !slices.ContainsFunc(topics.Items, func(t apiv1.KafkaTopic) bool { return !conditions.Ready(t.Status.Conditions) }), err
		})
		if err != nil {
			return fmt.Errorf("waiting for the KafkaTopics in %s to be ready: %w", k.namespace, err)
		}
		return nil
	})
}

func (f *fleet) awaitAllHealthy(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, setupTimeout)
	defer cancel()
	for _, k := range f.clusters {
		if err := f.awaitHealth(ctx, k, health.Healthy); err != nil {
			return fmt.Errorf("waiting for the cluster in %s to be reported as healthy: %w", k.namespace, err)
		}
	}
	return nil
}

func (f *fleet) awaitHealth(ctx context.Context, k *fakeKafka, state health.State) error {
	return awaitObject(ctx, f.kube, &corev1.ConfigMapList{}, k.namespace, func(cm *corev1.ConfigMap) bool {
		record, err := health.ParseRecord(cm.Data)
		return cm.Name == health.ConfigMapName(kafkaName) && err == nil && record.State == state
	})
}

// awaitObject watches a namespace until one of its objects matches. Polling would load the API server, and blur the times.
func awaitObject[T client.Object](ctx context.Context, kube client.WithWatch, list client.ObjectList, namespace string, matches func(T) bool) error {
	for ctx.Err() == nil {
		// With the resource version 0, the API server does not wait for its cache to catch up with etcd.
		w, err := kube.Watch(ctx, list, &client.ListOptions{Namespace: namespace, Raw: &metav1.ListOptions{ResourceVersion: "0"}})
		if err != nil {
			return err
		}
		for event := range w.ResultChan() {
			if o, ok := event.Object.(T); ok && matches(o) {
				w.Stop()
				return nil
			}
		}
	}
	return ctx.Err()
}

func (k *fakeKafka) resource() *apiv1.Kafka {
	return &apiv1.Kafka{ObjectMeta: metav1.ObjectMeta{Namespace: k.namespace, Name: kafkaName}}
}

func mergePatch(format string, args ...any) client.Patch {
	return client.RawPatch(types.MergePatchType, fmt.Appendf(nil, format, args...))
}

// retryAdmission repeats a write whose webhook call has failed, which happens when the machine is overloaded.
func retryAdmission(write func() error) error {
	return retry.OnError(wait.Backoff{Steps: 10, Duration: time.Second}, apierrors.IsInternalError, write)
}

// forEach calls do for the clusters, as many at once as there are writers, until one call fails.
func forEach(ctx context.Context, clusters []*fakeKafka, do func(context.Context, *fakeKafka) error) error {
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(writers)
	for _, k := range clusters {
		g.Go(func() error { return do(ctx, k) })
	}
	return g.Wait()
}

// pauseUntil lets a window of a measurement pass.
func pauseUntil(ctx context.Context, end time.Time) error {
	select {
	case <-time.After(time.Until(end)):
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}
