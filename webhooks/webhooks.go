// Package webhooks serves the admission webhooks. It validates objects with the rules of internal/validation, and package
// webhooks/pod adds volumes to pods. Other objects that the rules need come from the manager's cache. Admission never connects to
// Kafka.
package webhooks

import (
	"context"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/discovery"
	"k8s.io/utils/clock"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"
	ctrlmetrics "sigs.k8s.io/controller-runtime/pkg/metrics"
	"sigs.k8s.io/controller-runtime/pkg/webhook/admission"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/kube/deletionhold"
	"github.com/sluice-kafka/sluice/internal/kube/labelled"
	"github.com/sluice-kafka/sluice/internal/operator/metrics"
	"github.com/sluice-kafka/sluice/internal/topic/policy"
	"github.com/sluice-kafka/sluice/internal/topic/topicplan"
	"github.com/sluice-kafka/sluice/internal/validation/protection"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
	"github.com/sluice-kafka/sluice/webhooks/pod"
)

// Paths of the webhooks, one for each resource. They must match the chart's webhook configurations.
const (
	pathKafka        = "/validate-kafkas"
	pathNodePool     = "/validate-kafkanodepools"
	pathScale        = "/validate-kafkanodepools-scale"
	pathTopic        = "/validate-kafkatopics"
	pathRebalance    = "/validate-kafkarebalances"
	pathConnect      = "/validate-kafkaconnects"
	pathMirrorMaker2 = "/validate-kafkamirrormaker2s"
	pathUser         = "/validate-kafkausers"
	pathConnector    = "/validate-kafkaconnectors"
	pathBridge       = "/validate-kafkabridges"
	pathPVC          = "/validate-persistentvolumeclaims"
	pathPod          = "/validate-pods"
	pathNamespace    = "/validate-namespaces"
	pathCRD          = "/validate-customresourcedefinitions"
)

// Options of the webhooks.
type Options struct {
	// StrictConfig refuses the Kafka configs that otherwise only cause a warning.
	StrictConfig bool
	// WarnOnly turns refusals into warnings, except those that protect data or other tenants.
	WarnOnly bool
	// AllowPrivilegedPods allows pods that violate the restricted Pod Security Standard in
	// clusters that Sluice runs.
	AllowPrivilegedPods bool
	// ClusterCertificates enables TLS certificates for the clusters that Sluice runs. They also need cert-manager.
	ClusterCertificates bool
	// PVCsUnreadable says that the operator lacks the permission to list PVCs, so that the webhooks do not try. Their rules then
	// rely on the status of the node pools.
	PVCsUnreadable bool
	// Alterable are the topic configs that the operator may alter.
	Alterable topicplan.Alterable
	// Clusters are the external clusters, whose topics may come from several namespaces.
	Clusters []Cluster
	// Policies are the organization's own rules for topics.
	Policies policy.Set
	// DeletionHoldLease is the Lease in which refused deletions of Kafkas are recorded. Without it, their topics are not held.
	DeletionHoldLease types.NamespacedName
}

// Cluster is an external Kafka cluster, in which the operator is configured to manage topics. It needs no Kafka resource, and
// its KafkaTopics can be in several namespaces.
type Cluster struct {
	// Name is the value of the label strimzi.io/cluster on the cluster's topics.
	Name string
	// Namespaces are the namespaces whose KafkaTopics may belong to this cluster.
	Namespaces []string
	// ReplicasEngine is true if the cluster is configured with an engine that reassigns replicas. Only then may Sluice change
	// the replication factor of its topics.
	ReplicasEngine bool
	// Alterable, if set, overrides Options.Alterable for this cluster.
	Alterable *topicplan.Alterable
	// Kafkas are the Kafka resources that the cluster leads to if they exist. Their guards count the cluster's topics. The
	// default is a Kafka with the cluster's name in each of its namespaces.
	Kafkas []types.NamespacedName
}

// Cached returns the options (cache.Options.ByObject) that say which objects of built-in kinds are cached for the webhooks.
// The cache holds only the ConfigMaps with the label apiv1.LabelFacts, in which the operator publishes the observed state of
// a Kafka cluster. The transform from package labelled drops their data to save memory.
func Cached() map[client.Object]cache.ByObject {
	return map[client.Object]cache.ByObject{
		&corev1.ConfigMap{}: {Label: labels.SelectorFromSet(labels.Set{apiv1.LabelFacts: "true"}), Transform: labelled.StripContents},
	}
}

// Add registers all webhooks with the manager's server, and adds the indexes and informers that they need to the manager's cache.
func Add(mgr ctrl.Manager, opts Options) error {
	if err := addIndexes(context.Background(), mgr.GetCache()); err != nil {
		return err
	}
	// Start the informers for these kinds now, so that the first request does not have to wait for them. The informers for
	// topics and pools were already started by adding their indexes.
	for _, obj := range []client.Object{&corev1.ConfigMap{}, &apiv1.Kafka{}, &apiv1.KafkaRebalance{}} {
		_, err := mgr.GetCache().GetInformer(context.Background(), obj, cache.BlockUntilSynced(false))
		if err != nil && !meta.IsNoMatchError(err) {
			return fmt.Errorf("watching %T for admission: %w", obj, err)
		}
	}
	budgets, err := watchBudgets(context.Background(), mgr.GetCache(), opts.Policies)
	if err != nil {
		return fmt.Errorf("watching KafkaTopics for the partition budgets of policies: %w", err)
	}
	if budgets != nil {
		if err := mgr.AddReadyzCheck("budgets", budgets.ready); err != nil {
			return fmt.Errorf("adding the readiness check for the partition budgets of policies: %w", err)
		}
	}
	// The cache has only the names and versions of ConfigMaps. This reader fetches their data from the API server on demand.
	configMaps := labelled.NewReader(mgr.GetCache(), mgr.GetAPIReader())
	source := newCacheSource(cacheWithConfigMapData{mgr.GetCache(), configMaps})
	source.externalClusters, source.policies, source.budgets = opts.Clusters, opts.Policies, budgets
	v := validator{
		source: source, apiServer: mgr.GetAPIReader(), cache: mgr.GetCache(), mapper: mgr.GetRESTMapper(), pvcsUnreadable: opts.PVCsUnreadable,
		externalClusters: linksOf(opts.Clusters), holds: deletionhold.New(mgr.GetAPIReader(), mgr.GetClient(), opts.DeletionHoldLease),
		namespace: opts.DeletionHoldLease.Namespace,
		opts:      rule.Options{StrictConfig: opts.StrictConfig, AlterableConfigs: opts.Alterable, AllowPrivilegedPods: opts.AllowPrivilegedPods},
	}
	if !opts.ClusterCertificates {
		v.opts.NoCertificatesReasonAndFix = rule.CertificatesDisabled
	}
	discoveryClient, err := discovery.NewDiscoveryClientForConfigAndClient(mgr.GetConfig(), mgr.GetHTTPClient())
	if err != nil {
		return fmt.Errorf("creating a client for the schemas of the CRDs: %w", err)
	}
	crdSchemas := newServedSchemas(discoveryClient.OpenAPIV3WithContext(context.Background()))
	r := registrar{mgr: mgr, metrics: metrics.NewAdmission(ctrlmetrics.Registry), warnOnly: opts.WarnOnly}
	for _, p := range opts.Policies {
		r.metrics.AddPolicy(p.Name)
	}

	for path, kind := range map[string]string{
		pathKafka: apiv1.KindKafka, pathNodePool: apiv1.KindKafkaNodePool, pathTopic: apiv1.KindKafkaTopic,
		pathRebalance: apiv1.KindKafkaRebalance, pathConnect: apiv1.KindKafkaConnect, pathMirrorMaker2: apiv1.KindKafkaMirrorMaker2,
		pathUser: apiv1.KindKafkaUser, pathConnector: apiv1.KindKafkaConnector, pathBridge: apiv1.KindKafkaBridge,
		pathPVC: protection.KindPVC, pathPod: protection.KindPod, pathNamespace: protection.KindNamespace, pathCRD: protection.KindCRD,
	} {
		r.serve(path, kind, &handler{responder: r.newResponder(kind), validator: v, crdSchemas: crdSchemas})
	}
	r.serve(pathScale, apiv1.KindKafkaNodePool, &scaleHandler{
		responder: r.newResponder(apiv1.KindKafkaNodePool), cache: mgr.GetCache(), apiServer: mgr.GetAPIReader(), validator: v,
	})
	return pod.Add(mgr, r.serve)
}

// registrar registers handlers with the manager.
type registrar struct {
	mgr      ctrl.Manager
	metrics  *metrics.Admission
	warnOnly bool
}

func (r registrar) newResponder(kind string) responder {
	a := responder{kind: kind, countRefusal: r.metrics.Refused, countPolicyViolation: r.metrics.PolicyViolated}
	if r.warnOnly {
		a.countWaivedRefusal = r.metrics.Waived
	}
	return a
}

func (r registrar) serve(path, kind string, h admission.Handler) {
	r.mgr.GetWebhookServer().Register(path, newReviewHandler(
		&metricsHandler{kind: kind, clock: clock.RealClock{}, metrics: r.metrics, next: h}))
}

// addIndexes adds the indexes of the cache, which also starts their informers.
func addIndexes(ctx context.Context, informers cache.Informers) error {
	if err := indexTopics(ctx, informers); err != nil && !meta.IsNoMatchError(err) {
		return fmt.Errorf("indexing topics for admission: %w", err)
	}
	for _, ix := range []struct {
		obj   client.Object
		field string
		keys  client.IndexerFunc
	}{
		{&apiv1.KafkaNodePool{}, indexPoolCluster, poolClusterKeys},
		{&apiv1.KafkaNodePool{}, indexPoolPodPrefix, poolPodPrefixKeys},
	} {
		err := informers.IndexField(ctx, ix.obj, ix.field, ix.keys)
		if err != nil && !meta.IsNoMatchError(err) { // a kind that is not installed has no objects
			return fmt.Errorf("indexing %T by %s for admission: %w", ix.obj, ix.field, err)
		}
	}
	return nil
}
