package cluster

import (
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	certmanagerv1 "github.com/cert-manager/cert-manager/pkg/apis/certmanager/v1"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	policyv1 "k8s.io/api/policy/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

// permittedDifferences match all that may depend on the history of a cluster, apart from retained PVCs (see
// isRetained). A difference has the form `Pod c-brokers-0 .spec.field: "after the walk" != "in the new cluster"`.
var permittedDifferences = regexp.MustCompile(strings.Join([]string{
	// Identities, counters and times.
	`^\S+ \S+ \.metadata\.(uid|resourceVersion|creationTimestamp):`,
	`\.(lastTransitionTime|observedAt):`,
	`^ControllerRevision \S+ \.revision:`,
	// The new cluster has other keys. The hosts are compared in the Certificates.
	`: "-----BEGIN .* != "-----BEGIN `,
	`^Secret \S+ (\.data\.\S+|\.metadata\.annotations\.sluice\.dev/checksum): ".* != "`,
	// Kubernetes cannot change the class of a PVC, which a warning says, nor take its VolumeAttributesClass away.
	`^PersistentVolumeClaim \S+ \.spec\.storageClassName:`,
	`^Kafka c \.status\.conditions\[Warning/StorageClassNotChanged\]\S+ ".* != $`,
	`^PersistentVolumeClaim \S+ \.spec\.volumeAttributesClassName: ".* != $`,
	// The removal of a volume was taken back before the restart.
	`^PersistentVolumeClaim \S+ \.metadata\.annotations\.sluice\.dev/volume-removed: "false" != $`,
	// A node's stored parts date from its last restart. PVCs and dynamic broker configs change without one.
	`^ControllerRevision \S+ \.data\.claims\[\d\]\.(spec|metadata\.(labels|annotations|ownerReferences))`,
	`^ControllerRevision \S+ \.data\.configMap\.data\.server\.config\.message\.max\.bytes:`,
	// The new cluster is told to use the same node IDs.
	`^KafkaNodePool \S+ \.metadata\.annotations\.strimzi\.io/next-node-ids:`,
}, "|"))

// compareWithNewCluster builds a second cluster from the manifests, and reports all that differs.
func (w *walk) compareWithNewCluster() {
	walked, built := w.snapshot(), w.newCluster().snapshot()
	var differences []string
	for name := range built {
		if walked[name] == nil {
			differences = append(differences, name+" is missing")
		}
	}
	for name, fields := range walked {
		if built[name] == nil {
			if !w.isRetained(name) {
				differences = append(differences, name+" is left over")
			}
			continue
		}
		paths := maps.Clone(fields)
		maps.Copy(paths, built[name])
		for path := range paths {
			if is, want := fields[path], built[name][path]; is != want {
				differences = append(differences, fmt.Sprintf("%s %s: %s != %s", name, path, is, want))
			}
		}
	}
	if differences = slices.DeleteFunc(differences, permittedDifferences.MatchString); len(differences) > 0 {
		slices.Sort(differences)
		w.t.Errorf("the cluster differs from a new one with the same manifests:\n%s", strings.Join(differences, "\n"))
	}
}

// isRetained reports whether an object is a PVC that is meant to stay although no pod needs it: it has deleteClaim: false,
// or it belongs to a removed volume, and is deleted with its node.
func (w *walk) isRetained(object string) bool {
	name, isPVC := strings.CutPrefix(object, "PersistentVolumeClaim ")
	if !isPVC {
		return false
	}
	pvc := get[corev1.PersistentVolumeClaim](w.env, name)
	if pvc.Annotations[apiv1.AnnotationDeleteClaim] == "false" {
		return len(pvc.OwnerReferences) == 0
	}
	return get[corev1.Pod](w.env, pvc.Labels[apiv1.LabelPodName]) != nil
}

// newCluster has the manifests of the walk's cluster, and what they leave open: the node IDs, the addresses of the
// Kubernetes node and of load balancers, the earlier hosts of node ports, and the partitions.
// The cluster ID follows from the UID of the Kafka.
func (w *walk) newCluster() *platform {
	manifest := func(m metav1.ObjectMeta) metav1.ObjectMeta {
		return metav1.ObjectMeta{Namespace: m.Namespace, Name: m.Name, UID: m.UID, Generation: m.Generation, Labels: m.Labels, Annotations: m.Annotations}
	}
	k := w.kafkaResource()
	manifests := []client.Object{&apiv1.Kafka{ObjectMeta: manifest(k.ObjectMeta), Spec: k.Spec}}
	for _, p := range w.poolResources() {
		pool := &apiv1.KafkaNodePool{ObjectMeta: manifest(p.ObjectMeta), Spec: p.Spec}
		if len(p.Status.NodeIDs) > 0 {
			metav1.SetMetaDataAnnotation(&pool.ObjectMeta, apiv1.AnnotationNextNodeIDs, strings.ReplaceAll(fmt.Sprint(p.Status.NodeIDs), " ", ","))
		}
		manifests = append(manifests, pool)
	}
	built := newPlatform(w.t, w.hasCertManager, manifests...)
	built.setNodeAddress(w.node().Status.Addresses[0].Address)
	built.hostFor = func(name string) string {
		if s := get[corev1.Service](w.env, name); s != nil && len(s.Status.LoadBalancer.Ingress) > 0 {
			return s.Status.LoadBalancer.Ingress[0].Hostname
		}
		return "missing.example.com"
	}
	built.bringUp()
	partitions, err := w.kafka.Partitions(w.t.Context())
	w.must(err)
	for _, p := range partitions {
		built.kafka.Place(p.Topic, p.ID, p.Replicas...)
	}
	built.kafka.MinISR = w.kafka.MinISR
	w.copyPublishedHosts(built)
	built.bringUp()
	return built
}

// copyPublishedHosts copies the hosts that clients of a node port may still know, and that stay in the certificates for
// these clients. It leaves out the hosts of other types of listeners, at which no node port was ever served.
func (w *walk) copyPublishedHosts(to *platform) {
	for _, s := range w.services() {
		hosts := slices.DeleteFunc(strings.Fields(s.Annotations[apiv1.AnnotationPublishedHosts]), func(host string) bool {
			return strings.HasPrefix(host, "lb-") || strings.HasSuffix(host, ".svc")
		})
		if other := get[corev1.Service](to.env, s.Name); other != nil && other.Annotations[apiv1.AnnotationPublishedHosts] != "" {
			other.Annotations[apiv1.AnnotationPublishedHosts] = strings.Join(hosts, " ")
			w.must(to.store.Update(to.byKubelet(), other))
		}
	}
}

// snapshot has the fields of all objects, and of what Kafka reports, by the name of the object and the path of the field.
func (p *platform) snapshot() map[string]map[string]string {
	all := map[string]map[string]string{}
	add := func(name string, value any, err error) {
		p.must(err)
		text, err := json.Marshal(value)
		p.must(err)
		all[name] = map[string]string{}
		flatten(all[name], "", string(text))
	}
	ctx := p.t.Context()
	for _, list := range []client.ObjectList{
		&apiv1.KafkaList{}, &apiv1.KafkaNodePoolList{}, &apiv1.KafkaRebalanceList{},
		&corev1.PodList{}, &corev1.ConfigMapList{}, &corev1.ServiceList{}, &corev1.PersistentVolumeClaimList{}, &corev1.SecretList{},
		&policyv1.PodDisruptionBudgetList{}, &networkingv1.NetworkPolicyList{}, &appsv1.ControllerRevisionList{},
		&certmanagerv1.CertificateList{}, &certmanagerv1.IssuerList{},
	} {
		p.must(p.store.List(ctx, list))
		p.must(meta.EachListItem(list, func(o runtime.Object) error {
			add(kindOf(o)+" "+o.(client.Object).GetName(), o, nil)
			return nil
		}))
	}
	registration, err := p.kafka.DescribeCluster(ctx)
	add("Kafka's registration", registration, err)
	features, err := p.kafka.Features(ctx)
	add("Kafka's features", features, err)
	for _, id := range p.kafka.Registered() {
		config, err := p.kafka.BrokerConfig(ctx, id)
		// Only the values in effect count: a config that was changed at run time has another source until the next restart.
		values := map[string]string{}
		for name, entry := range config {
			values[name] = entry.Value
		}
		add(fmt.Sprint("Broker ", id), values, err)
	}
	return all
}

// flatten adds the fields of a value by their paths. It also looks into JSON objects in strings, and into the lines of files.
func flatten(into map[string]string, path string, value any) {
	switch v := value.(type) {
	case map[string]any:
		for name, field := range v {
			flatten(into, path+"."+name, field)
		}
	case []any:
		for i, item := range v {
			var index any = i
			if condition, ok := item.(map[string]any); ok && strings.HasSuffix(path, ".conditions") {
				index = fmt.Sprint(condition["type"], "/", condition["reason"])
			}
			flatten(into, fmt.Sprintf("%s[%v]", path, index), item)
		}
	case string:
		var object map[string]any
		switch {
		case strings.HasPrefix(v, "{") && json.Unmarshal([]byte(v), &object) == nil:
			flatten(into, path, object)
		case strings.HasSuffix(path, ".config"):
			for line := range strings.Lines(v) {
				name, setting, _ := strings.Cut(strings.TrimSpace(line), "=")
				into[path+"."+name] = fmt.Sprintf("%q", setting)
			}
		default:
			into[path] = fmt.Sprintf("%q", v)
		}
	default:
		into[path] = fmt.Sprint(v)
	}
}
