package status

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	admissionregistrationv1 "k8s.io/api/admissionregistration/v1"
	appsv1 "k8s.io/api/apps/v1"
	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/health"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/kafkarebalance"
	"github.com/sluice-kafka/sluice/internal/rebalance/leadership"
	"github.com/sluice-kafka/sluice/internal/rebalance/moves"
	"github.com/sluice-kafka/sluice/internal/rebalance/strimziscaling"
	"github.com/sluice-kafka/sluice/internal/words"
)

// input holds everything that was read from Kubernetes for one report of `sluice status`.
type input struct {
	Options
	operators      []*operator
	clusters       []*cluster
	failedRequests []FailedRequest

	// foundAllOperators is true if the search for operators covered all namespaces, so that no other operator can exist.
	// kafkasWereRead is false if the user may not list Kafkas.
	foundAllOperators, kafkasWereRead bool
	// forbiddenNamespace is the namespace in which the operator is expected. It is set only if the user may not list Deployments
	// there.
	forbiddenNamespace                                string
	mayServeV1beta2, storesV1beta2, servesOnlyV1beta2 bool
}

// cluster holds a Kafka and the objects that refer to it with the label strimzi.io/cluster.
type cluster struct {
	connection words.Connection
	// kubectl holds the namespace, and builds the commands that the report suggests.
	kubectl
	// Policy decides who may move replicas. Its inputs are promoted fields: c.Kafka, c.Pools, c.PodSets, and c.ObservedAt, which
	// is when the StrimziPodSets were listed, or zero if that failed. Policy.Kafka is nil if the Kafka does not exist or could
	// not be read.
	moves.Policy
	name string
	// operator is the Sluice installation that watches the namespace, or nil if none was found. noOperator is true if it is
	// certain that no such installation exists.
	operator   *operator
	noOperator bool

	topics     []*apiv1.KafkaTopic
	rebalances []*apiv1.KafkaRebalance
	configMaps map[string]observed.Value[*corev1.ConfigMap]
	// kafkaUserNames are the names of the cluster's KafkaUsers. They are read only if Sluice cannot connect to Kafka.
	kafkaUserNames  []string
	namespaceObject *corev1.Namespace
	// otherKafkaNames are the names of the Kafkas in the same namespace. They are set only if the label names a Kafka that does not
	// exist, and are used to suggest the correct label.
	otherKafkaNames []string

	// podsReadAt is when the pods were read, by the clock of the API server.
	podsReadAt time.Time
	pods       kafkaPods
	// unexplainedPods are the pods that are down for no known cause. Known causes are a failed Kubernetes Node, a volume that
	// blocks scheduling, and a finalizer.
	unexplainedPods []downPod
	// services and quotas are only read if the Kafka is not ready.
	services corev1.ServiceList
	quotas   corev1.ResourceQuotaList

	kafkaWasRead, topicsWereRead, poolsWereRead bool
}

// gather reads the objects for a report. It fails if the API server cannot be queried, or if the Kafka that opts.Name selects
// does not exist.
func gather(ctx context.Context, api Kubernetes, opts Options) (*input, error) {
	r := &reader{api: api}
	in := &input{Options: opts}
	var kafkas apiv1.KafkaList
	q := Query{Resource: "kafkas", Namespace: opts.Namespace}
	err := api.List(ctx, q, &kafkas)
	if in.kafkasWereRead = r.answeredOrRecordFailure("list", q, err); !in.kafkasWereRead && !errors.Is(err, ErrForbidden) {
		return nil, err
	}
	oldKafkas := &metav1.PartialObjectMetadataList{TypeMeta: metav1.TypeMeta{APIVersion: apiv1.Group + "/v1beta2", Kind: "KafkaList"}}
	oldErr := api.List(ctx, q, oldKafkas)
	in.servesOnlyV1beta2 = errors.Is(err, ErrNotFound) && (oldErr == nil || errors.Is(oldErr, ErrForbidden))
	if in.mayServeV1beta2 = !errors.Is(oldErr, ErrNotFound); in.mayServeV1beta2 {
		crd, _ := get[apiextensionsv1.CustomResourceDefinition](ctx, r.ignoringFailures(), Query{Resource: "customresourcedefinitions", Name: "kafkas." + apiv1.Group}).Get()
		in.storesV1beta2 = crd != nil && slices.Contains(crd.Status.StoredVersions, "v1beta2")
	}
	in.readOperators(ctx, r)
	in.readClusters(ctx, r, kafkas.Items)
	if opts.Name != "" && len(in.clusters) == 0 && in.kafkasWereRead && !in.servesOnlyV1beta2 {
		return nil, noSuchKafkaError(opts, kafkas.Items)
	}
	namespaces := []string{opts.Namespace}
	for _, c := range in.clusters {
		namespaces = append(namespaces, c.namespace)
	}
	for _, o := range in.operators {
		o.callWebhooks(ctx, r, namespaces)
	}
	// Read the details of all clusters concurrently.
	observed.MapConcurrently(in.clusters, func(c *cluster) struct{} {
		c.readDetails(ctx, r)
		return struct{}{}
	})
	in.failedRequests = r.sortedFailures()
	return in, ctx.Err()
}

func noSuchKafkaError(opts Options, kafkas []apiv1.Kafka) error {
	var names []string
	for i := range kafkas {
		names = append(names, kafkas[i].Name)
	}
	hint := ""
	if len(names) > 0 {
		hint = "; it has " + words.List(names, words.DefaultListLimit)
	} else if opts.Namespace != "" {
		hint = ": choose another namespace with -n, or all with -A"
	}
	return fmt.Errorf("there is no Kafka %s in %s%s", words.Quote(opts.Name), describeScope(opts.Namespace), hint)
}

// readClusters lists the KafkaTopics, KafkaNodePools and KafkaRebalances, and groups them with their Kafkas into in.clusters.
// Resources whose label names a missing Kafka also form a cluster, so that the report can point out the wrong label.
func (in *input) readClusters(ctx context.Context, r *reader, kafkas []apiv1.Kafka) {
	query := func(resource string) Query {
		q := Query{Resource: resource, Namespace: in.Namespace}
		if in.Name != "" {
			q.Labels = map[string]string{apiv1.LabelCluster: in.Name}
		}
		return q
	}
	var topics apiv1.KafkaTopicList
	var pools apiv1.KafkaNodePoolList
	var rebalances apiv1.KafkaRebalanceList
	topicsWereRead := r.list(ctx, query("kafkatopics"), &topics)
	poolsWereRead := r.list(ctx, query("kafkanodepools"), &pools)
	r.list(ctx, query("kafkarebalances"), &rebalances)

	byName := map[types.NamespacedName]*cluster{}
	clusterFor := func(namespace, name string) *cluster {
		key := types.NamespacedName{Namespace: namespace, Name: name}
		if byName[key] == nil {
			c := &cluster{kubectl: kubectl{namespace, in.KubectlFlags, in.mayServeV1beta2}, name: name, connection: in.Connection,
				kafkaWasRead: in.kafkasWereRead, topicsWereRead: topicsWereRead, poolsWereRead: poolsWereRead}
			if i := slices.IndexFunc(in.operators, func(o *operator) bool { return o.watches(namespace) }); i >= 0 {
				c.operator = in.operators[i]
			}
			c.noOperator = c.operator == nil && in.foundAllOperators
			byName[key] = c
		}
		return byName[key]
	}
	for i := range kafkas {
		if k := &kafkas[i]; in.Name == "" || k.Name == in.Name {
			clusterFor(k.Namespace, k.Name).Kafka = k
		}
	}
	for i := range topics.Items {
		t := &topics.Items[i]
		c := clusterFor(t.Namespace, t.Labels[apiv1.LabelCluster])
		c.topics = append(c.topics, t)
	}
	for i := range pools.Items {
		p := &pools.Items[i]
		c := clusterFor(p.Namespace, p.Labels[apiv1.LabelCluster])
		c.Pools = append(c.Pools, p)
	}
	for i := range rebalances.Items {
		if rebalance := &rebalances.Items[i]; !rebalance.IsTemplate() {
			c := clusterFor(rebalance.Namespace, kafkarebalance.KafkaOf(rebalance))
			c.rebalances = append(c.rebalances, rebalance)
		}
	}
	for _, c := range byName {
		for i := range kafkas {
			if c.Kafka == nil && kafkas[i].Namespace == c.namespace {
				c.otherKafkaNames = append(c.otherKafkaNames, kafkas[i].Name)
			}
		}
	}
	in.clusters = slices.SortedFunc(maps.Values(byName), func(a, b *cluster) int {
		return cmp.Or(cmp.Compare(a.namespace, b.namespace), cmp.Compare(a.name, b.name))
	})
}

// readDetails reads the pods, ConfigMaps and other objects of a cluster. It gets the ConfigMaps by name, because a list would
// also download the stored rebalance plans.
func (c *cluster) readDetails(ctx context.Context, r *reader) {
	if c.Kafka == nil {
		return
	}
	c.namespaceObject, _ = get[corev1.Namespace](ctx, r, Query{Resource: "namespaces", Name: c.namespace}).Get()
	var wasRead bool
	c.PodSets, wasRead = r.listNames(ctx, apiv1.GroupStrimziPodSet, apiv1.KindStrimziPodSet, c.queryForPodSets())
	if wasRead {
		// ObservedAt is when the StrimziPodSets were read. It stays zero after a failure, so that an empty list is not trusted.
		c.ObservedAt = r.api.Now()
	}
	c.podsReadAt = r.api.Now()
	c.readPods(ctx, r)
	c.readPodSetErrors(ctx, r)
	c.readServicesAndQuotas(ctx, r)
	names := []string{health.ConfigMapName(c.name), strimziscaling.ConfigMapName(c.name), leadership.ConfigMapName(c.name)}
	for _, rebalance := range c.rebalances {
		if rebalance.State() == apiv1.RebalanceRebalancing {
			names = append(names, rebalance.Name)
		}
	}
	c.configMaps = observed.MapConcurrently(names, func(name string) observed.Value[*corev1.ConfigMap] {
		return get[corev1.ConfigMap](ctx, r, Query{Resource: "configmaps", Namespace: c.namespace, Name: name})
	})
	if record, _ := strimziscaling.ParseRecord(c.configMapData(strimziscaling.ConfigMapName(c.name))); record.State == strimziscaling.CannotConnect {
		c.kafkaUserNames, _ = r.listNames(ctx, apiv1.Group, apiv1.KindKafkaUser,
			Query{Resource: "kafkausers", Namespace: c.namespace, Labels: map[string]string{apiv1.LabelCluster: c.name}})
	}
}

// configMapData returns the data of a ConfigMap. It returns nil if the ConfigMap was not read, or is left over from an earlier Kafka of
// the same name.
func (c *cluster) configMapData(configMap string) map[string]string {
	cm, _ := c.configMaps[configMap].Get()
	if cm == nil {
		return nil
	}
	if owner := metav1.GetControllerOf(cm); owner != nil && owner.Kind == apiv1.KindKafka && owner.UID != c.Kafka.UID {
		return nil
	}
	return cm.Data
}

// defaultOperatorNamespace is the namespace into which Sluice's installation guide installs the Helm chart.
const defaultOperatorNamespace = "sluice"

// readOperators finds the Deployments of Sluice's operator. Without --operator-namespace, it first searches all namespaces at
// once (the namespace ""). If that fails, it tries the default namespace of the operator, and then the namespace of the Kafkas.
func (in *input) readOperators(ctx context.Context, r *reader) {
	namespaces := []string{in.OperatorNamespace}
	if in.OperatorNamespace == "" {
		namespaces = append(namespaces, defaultOperatorNamespace, in.Namespace)
	}
	failures := map[string]error{}
	for _, namespace := range namespaces {
		var list appsv1.DeploymentList
		failures[namespace] = r.api.List(ctx, Query{Resource: "deployments", Namespace: namespace, Labels: map[string]string{"app.kubernetes.io/name": "sluice"}}, &list)
		for i := range list.Items {
			if o := newOperator(&list.Items[i], in.KubectlFlags); o != nil && (in.Namespace == "" || in.Namespace == o.namespace || o.watches(in.Namespace)) {
				o.readDetails(ctx, r)
				in.operators = append(in.operators, o)
			}
		}
		in.foundAllOperators = namespace == "" && failures[namespace] == nil
		if in.foundAllOperators || len(in.operators) > 0 {
			return
		}
	}
	// No operator was found. Report only one failed request, preferably for a single namespace, so that the user asks for no
	// more permissions than necessary.
	namespace := in.OperatorNamespace
	if expected := cmp.Or(namespace, defaultOperatorNamespace); errors.Is(failures[expected], ErrForbidden) {
		namespace, in.forbiddenNamespace = expected, expected
	}
	r.answeredOrRecordFailure("list", Query{Resource: "deployments", Namespace: namespace}, failures[namespace])
}

// readDetails reads the operator's leader Lease, its webhook configurations, the endpoints of the webhooks, and its pods.
func (o *operator) readDetails(ctx context.Context, r *reader) {
	o.readAt = r.api.Now()
	o.lease = get[coordinationv1.Lease](ctx, r, Query{Resource: "leases", Namespace: o.namespace, Name: apiv1.LeaderLease})
	if o.boolFlag("webhooks", true) {
		o.validatingConfig = get[admissionregistrationv1.ValidatingWebhookConfiguration](ctx, r,
			Query{Resource: "validatingwebhookconfigurations", Name: cmp.Or(o.args["validating-webhook-configuration"], o.deployment.Name)})
		o.mutatingConfig = get[admissionregistrationv1.MutatingWebhookConfiguration](ctx, r,
			Query{Resource: "mutatingwebhookconfigurations", Name: cmp.Or(o.args["mutating-webhook-configuration"], o.deployment.Name)})
	}
	if hook := o.firstWebhook(); hook != nil && hook.ClientConfig.Service != nil {
		var list discoveryv1.EndpointSliceList
		service := hook.ClientConfig.Service
		if r.list(ctx, Query{Resource: "endpointslices", Namespace: service.Namespace, Labels: map[string]string{discoveryv1.LabelServiceName: service.Name}}, &list) {
			o.endpoints = observed.Known(list.Items)
		}
	}
	// While the operator works, its pods are only a detail, so a failure to list them is not reported.
	if o.state() != Down && o.webhooks().State != Down {
		r = r.ignoringFailures()
	}
	r.list(ctx, Query{Resource: "pods", Namespace: o.namespace, Labels: o.deployment.Spec.Selector.MatchLabels}, &o.pods)
	o.downPods = readDownPods(ctx, r, o.pods.Items, nil)
}
