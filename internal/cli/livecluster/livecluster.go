// Package livecluster reads objects from a Kubernetes API server for the commands, and connects them to a Kafka by its name. It
// never writes.
package livecluster

import (
	"context"
	"encoding/json"
	"fmt"
	"net/url"
	"time"

	admissionregistrationv1 "k8s.io/api/admissionregistration/v1"
	appsv1 "k8s.io/api/apps/v1"
	authorizationv1 "k8s.io/api/authorization/v1"
	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	storagev1 "k8s.io/api/storage/v1"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/api/validate/content"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/discovery"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cli/validate"
	"github.com/sluice-kafka/sluice/internal/cluster/facts"
	"github.com/sluice-kafka/sluice/internal/kube/served"
	"github.com/sluice-kafka/sluice/internal/validation"
)

// Cluster is a read-only client for a Kubernetes cluster.
type Cluster struct {
	reader    client.Client
	config    *rest.Config
	discovery *discovery.DiscoveryClient
	// context and server are the kubeconfig context and the API server's address, for error messages.
	context, server string
	// schemas caches the API server's OpenAPI document, which is read on first use.
	schemas    *served.Document
	schemasErr error
	// clock tells the API server's time.
	clock *serverClock
}

var _ validate.Cluster = (*Cluster)(nil)

// pageSize is the maximum number of objects in one list response.
const pageSize = 500

// requestTimeout limits the duration of each request to the API server.
const requestTimeout = time.Minute

// Open returns a client for a kubeconfig context, and the namespace of that context. It reads the given kubeconfig file, or else
// $KUBECONFIG, or else the file in the home directory. An empty context selects the current context.
func Open(kubeconfig, context string) (cluster *Cluster, namespace string, err error) {
	rules := clientcmd.NewDefaultClientConfigLoadingRules()
	rules.ExplicitPath = kubeconfig
	if context, err = findContext(rules, context); err != nil {
		return nil, "", err
	}
	loaded := clientcmd.NewNonInteractiveDeferredLoadingClientConfig(rules, &clientcmd.ConfigOverrides{CurrentContext: context})
	config, err := loaded.ClientConfig()
	if err != nil {
		return nil, "", unusableContextError(context, err)
	}
	if namespace, _, err = loaded.Namespace(); err != nil {
		return nil, "", unusableContextError(context, err)
	}
	// Disable client-side rate limiting, because the API server already shares its capacity fairly among clients.
	config.QPS = -1
	config.Timeout = requestTimeout
	// The clock learns the API server's time from the Date header of each response, so it has to see the HTTP traffic.
	clock := &serverClock{}
	config.Wrap(clock.wrapTransport)
	scheme := runtime.NewScheme()
	for _, add := range []func(*runtime.Scheme) error{
		corev1.AddToScheme, appsv1.AddToScheme, coordinationv1.AddToScheme, discoveryv1.AddToScheme, admissionregistrationv1.AddToScheme,
		storagev1.AddToScheme, apiextensionsv1.AddToScheme, authorizationv1.AddToScheme, apiv1.AddToScheme,
	} {
		if err := add(scheme); err != nil {
			return nil, "", fmt.Errorf("registering the API types: %w", err)
		}
	}
	c, err := client.New(config, client.Options{Scheme: scheme})
	if err != nil {
		return nil, "", unusableContextError(context, err)
	}
	d, err := discovery.NewDiscoveryClientForConfig(config)
	if err != nil {
		return nil, "", unusableContextError(context, err)
	}
	return &Cluster{reader: c, config: config, discovery: d, clock: clock, context: context, server: withoutPassword(config.Host)}, namespace, nil
}

// Context returns the name of the kubeconfig context.
func (c *Cluster) Context() string { return c.context }

func withoutPassword(server string) string {
	if u, err := url.Parse(server); err == nil {
		return u.Redacted()
	}
	return server
}

// Objects implements validate.Cluster.
func (c *Cluster) Objects(ctx context.Context, kind, namespace string) ([]metav1.Object, error) {
	if validation.NewObject(kind) == nil {
		return nil, dataUnavailableError(nil, "Sluice has no validation rules for the kind %s", kind)
	}
	if err := checkNames(namespace); err != nil {
		return nil, err
	}
	empty, err := c.reader.Scheme().New(apiv1.GroupVersion.WithKind(kind + "List"))
	list, isList := empty.(client.ObjectList)
	if err != nil || !isList {
		return c.untypedObjects(ctx, kind, namespace)
	}
	var objects []metav1.Object
	err = c.forEachItem(ctx, kind, list, namespace, nil, func(o runtime.Object) error {
		accessor, err := meta.Accessor(o)
		objects = append(objects, accessor)
		return err
	})
	return objects, err
}

// untypedObjects lists the objects of a kind for which Sluice has no Go list type. It reads them as unstructured objects, and
// converts each to the type that the validation rules expect.
func (c *Cluster) untypedObjects(ctx context.Context, kind, namespace string) ([]metav1.Object, error) {
	list := &unstructured.UnstructuredList{}
	list.SetGroupVersionKind(apiv1.GroupVersion.WithKind(kind + "List"))
	var objects []metav1.Object
	err := c.forEachItem(ctx, kind, list, namespace, nil, func(o runtime.Object) error {
		raw, err := json.Marshal(o)
		if err != nil {
			return err
		}
		object := validation.NewObject(kind)
		objects = append(objects, object)
		return json.Unmarshal(raw, object)
	})
	return objects, err
}

// Facts implements validate.Cluster. The "facts" are the observed state of a Kafka cluster, which the operator publishes in a
// labeled ConfigMap. The result is keyed by the name of the cluster.
func (c *Cluster) Facts(ctx context.Context, namespace string) (map[string]facts.Cluster, error) {
	if err := checkNames(namespace); err != nil {
		return nil, err
	}
	published := map[string]facts.Cluster{}
	err := c.forEachItem(ctx, validate.KindConfigMap, &corev1.ConfigMapList{}, namespace, client.MatchingLabels{apiv1.LabelFacts: "true"}, func(o runtime.Object) error {
		cm, ok := o.(*corev1.ConfigMap)
		if !ok {
			return nil
		}
		cluster := cm.Labels[apiv1.LabelCluster]
		if f, err := facts.Decode(cm); err == nil && cm.Name == facts.Name(cluster) {
			published[cluster] = f
		}
		return nil // facts that cannot be decoded are skipped
	})
	return published, err
}

// forEachItem lists objects page by page, and calls visit for each object. An empty namespace selects all namespaces.
func (c *Cluster) forEachItem(ctx context.Context, kind string, list client.ObjectList, namespace string, labels client.MatchingLabels, visit func(runtime.Object) error) error {
	requestedData := kind + "s in all namespaces"
	if namespace != "" {
		requestedData = fmt.Sprintf("%ss in namespace %q", kind, namespace)
	}
	for token := ""; ; {
		options := []client.ListOption{client.InNamespace(namespace), client.Limit(pageSize), client.Continue(token)}
		if labels != nil {
			options = append(options, labels)
		}
		if err := c.reader.List(ctx, list, options...); err != nil {
			return c.explainFailure(requestedData, err)
		}
		items, err := meta.ExtractList(list)
		if err != nil {
			return c.explainFailure(requestedData, err)
		}
		for _, item := range items {
			if err := visit(item); err != nil {
				return c.explainFailure(requestedData, err)
			}
		}
		if token = list.GetContinue(); token == "" {
			return nil
		}
	}
}

// Exists implements validate.Cluster. Only metadata is read.
func (c *Cluster) Exists(ctx context.Context, kind, namespace, name string) (bool, error) {
	if err := checkNames(namespace, name); err != nil {
		return false, err
	}
	o := &metav1.PartialObjectMetadata{}
	o.SetGroupVersionKind(corev1.SchemeGroupVersion.WithKind(kind))
	err := c.reader.Get(ctx, types.NamespacedName{Namespace: namespace, Name: name}, o)
	if apierrors.IsNotFound(err) {
		return false, nil
	}
	return err == nil, c.explainFailure(fmt.Sprintf("%s %s/%s", kind, namespace, name), err)
}

// HasCertManager implements validate.Cluster.
func (c *Cluster) HasCertManager() (bool, error) {
	// cert-manager is installed if the API server serves its kinds.
	installed, err := served.IsKindInstalled(c.reader.RESTMapper(), served.CertManager)
	return installed, c.explainFailure("the kinds of cert-manager", err)
}

// checkNames returns validate.ErrDataUnavailable for a name that no Kubernetes object can have, such as an empty name or a name with a
// slash. With that error, validation continues. The Kubernetes client's own error for such a name would abort the validation, as
// if the cluster had failed.
func checkNames(names ...string) error {
	for _, name := range names {
		if name == "" {
			return dataUnavailableError(nil, "the name is empty")
		}
		if why := content.IsPathSegmentName(name); len(why) > 0 {
			return dataUnavailableError(nil, "the name %q %s", name, why[0])
		}
	}
	return nil
}
