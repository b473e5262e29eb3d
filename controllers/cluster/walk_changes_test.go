package cluster

import (
	"cmp"
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/cluster/plan"
	"github.com/sluice-kafka/sluice/internal/validation"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

// These are the changes of storage and listeners in TestWalk.

// update stores a changed Kafka or node pool unless admission refuses it.
func (w *walk) update(changed, old client.Object, what any) {
	observed := w.facts()
	related := rule.Related{Kafka: w.kafkaResource(), Pools: w.poolResources(), HasAllPools: true, SluiceClusterFacts: &observed}
	var opts rule.Options
	if !w.hasCertManager {
		opts.NoCertificatesReasonAndFix = "install cert-manager"
	}
	text, err := json.Marshal(what)
	w.must(err)
	if refusals := validation.Validate(changed, old, related, opts).Errors(); len(refusals) > 0 {
		w.log = append(w.log, fmt.Sprintf("  admission refuses %s: %v", text, refusals))
		return
	}
	w.log = append(w.log, fmt.Sprintf("  %s has %s", changed.GetName(), text))
	changed.SetGeneration(changed.GetGeneration() + 1)
	w.must(w.store.Update(w.byKubelet(), changed))
}

// choices takes several independent choices from one random number.
type choices int

func choose[T any](c *choices, from ...T) T {
	i := int(*c) % len(from)
	*c /= choices(len(from))
	return from[i]
}

func (w *walk) size() string { return fmt.Sprint(w.diskSize, "Gi") }

func (w *walk) changeStorage(name string, change func(*apiv1.Storage)) {
	if old := get[apiv1.KafkaNodePool](w.env, name); old != nil {
		pool := old.DeepCopy()
		change(pool.Spec.Storage)
		w.update(pool, old, pool.Spec.Storage)
	}
}

// addOrRemoveVolume leaves volume 0 alone, on which the fake Kafka has all replicas.
func (w *walk) addOrRemoveVolume(how int) {
	c := choices(how)
	id := choose[int64](&c, 1, 2)
	w.changeStorage(choose(&c, "brokers", "brokers", "controllers"), func(s *apiv1.Storage) {
		if i := slices.IndexFunc(s.Volumes, func(v apiv1.SingleVolume) bool { return *v.ID == id }); i >= 0 {
			s.Volumes = slices.Delete(s.Volumes, i, i+1)
			return
		}
		s.Volumes = append(s.Volumes, choose(&c,
			apiv1.SingleVolume{ID: &id, Type: apiv1.StoragePersistentClaim, Size: w.size()},
			apiv1.SingleVolume{ID: &id, Type: apiv1.StoragePersistentClaim, Size: w.size(), DeleteClaim: true},
			apiv1.SingleVolume{ID: &id, Type: apiv1.StorageEphemeral},
		))
	})
}

func (w *walk) changeVolume(how int) {
	c := choices(how)
	w.changeStorage(choose(&c, "brokers", "brokers", "controllers", "more"), func(s *apiv1.Storage) {
		v := &s.SingleVolume
		if s.Type == apiv1.StorageJBOD {
			v = &s.Volumes[choose(&c, 0, len(s.Volumes)-1)]
		}
		if v.Type == apiv1.StorageEphemeral {
			v.SizeLimit = choose(&c, "", "1Gi", "2Gi")
			return
		}
		choose(&c,
			func() { w.diskSize++; v.Size = w.size() },
			func() { v.DeleteClaim = !v.DeleteClaim },
			func() { v.DeleteClaim = !v.DeleteClaim },
			func() { v.Class = choose(&c, "", "fast") },
			func() { v.VolumeAttributesClass = choose(&c, "", "silver", "gold") },
		)()
	})
}

// deleteReturnedPVCs follows the advice of the warning about a volume that was removed and added again.
func (w *walk) deleteReturnedPVCs() {
	message, _ := w.condition(apiv1.ConditionWarning, plan.ReasonDiskReturned)
	for _, name := range strings.FieldsFunc(message, func(r rune) bool { return strings.ContainsRune(" ,.", r) }) {
		if pvc := get[corev1.PersistentVolumeClaim](w.env, name); pvc != nil {
			w.log = append(w.log, "a user deletes PVC "+name)
			w.must(w.store.Delete(w.byKubelet(), pvc))
		}
	}
}

var heldVolume = regexp.MustCompile(`data-(\d) of broker (\d+) \(its broker does not report`)

// putVolumesBack follows the advice of the warning about a removed volume whose broker is down, so that nobody knows
// what the volume holds.
func (w *walk) putVolumesBack() {
	message, _ := w.condition(apiv1.ConditionWarning, plan.ReasonVolumesHoldReplicas)
	held := heldVolume.FindStringSubmatch(message)
	if held == nil {
		return
	}
	id, err := strconv.ParseInt(held[1], 10, 64)
	w.must(err)
	names := w.podNames()
	pod := w.podOf(names[slices.IndexFunc(names, func(name string) bool { return strings.HasSuffix(name, "-"+held[2]) })])
	volume := apiv1.SingleVolume{ID: &id, Type: apiv1.StorageEphemeral}
	if slices.ContainsFunc(pod.Spec.Volumes, func(v corev1.Volume) bool { return v.Name == "data-"+held[1] && v.PersistentVolumeClaim != nil }) {
		volume.Type, volume.Size = apiv1.StoragePersistentClaim, w.size()
	}
	w.log = append(w.log, "a user puts volume "+held[1]+" back")
	// A volume of another type may have its ID by now, and admission refuses to change that in one step.
	pool := pod.Labels[apiv1.LabelPoolName]
	w.changeStorage(pool, func(s *apiv1.Storage) {
		s.Volumes = slices.DeleteFunc(s.Volumes, func(v apiv1.SingleVolume) bool { return *v.ID == id })
	})
	w.changeStorage(pool, func(s *apiv1.Storage) { s.Volumes = append(s.Volumes, volume) })
}

func templateOf(k *apiv1.Kafka) *apiv1.KafkaTemplate {
	k.Spec.Kafka.Template = cmp.Or(k.Spec.Kafka.Template, &apiv1.KafkaTemplate{})
	return k.Spec.Kafka.Template
}

func (w *walk) changeTemplates(how int) {
	c, old := choices(how), w.kafkaResource()
	k := old.DeepCopy()
	metadata := choose(&c, `{}`, `{"labels": {"team": "a"}}`, `{"labels": {"team": "b"}, "annotations": {"example.com/cost-center": "1"}}`)
	field := choose(&c, "persistentVolumeClaim", "perPodService", "externalBootstrapService")
	k.Spec.Kafka.Template = &apiv1.KafkaTemplate{Pod: templateOf(k).Pod}
	w.must(json.Unmarshal(fmt.Appendf(nil, `{%q: {"metadata": %s}}`, field, metadata), k.Spec.Kafka.Template))
	w.update(k, old, k.Spec.Kafka.Template)
}

// listenerPorts are the ports that a listener can have. No two listeners share one, because a listener that takes over
// a port keeps the old name in Kafka. The Services of "external" have other names on port 9094, as in Strimzi.
var listenerPorts = map[string][]int64{"plain": {9092, 9093}, "external": {9094, 9095}, "out": {9096, 9097}}

var listenerTypes = []string{apiv1.ListenerInternal, apiv1.ListenerNodePort, apiv1.ListenerLoadBalancer}

func (w *walk) changeListeners(change func([]apiv1.KafkaListener) []apiv1.KafkaListener) {
	old := w.kafkaResource()
	k := old.DeepCopy()
	k.Spec.Kafka.Listeners = change(k.Spec.Kafka.Listeners)
	w.update(k, old, k.Spec.Kafka.Listeners)
}

func (w *walk) addOrRemoveListener(how int) {
	c := choices(how)
	name := choose(&c, "external", "out")
	w.changeListeners(func(all []apiv1.KafkaListener) []apiv1.KafkaListener {
		if i := slices.IndexFunc(all, func(l apiv1.KafkaListener) bool { return l.Name == name }); i >= 0 {
			return slices.Delete(all, i, i+1)
		}
		return append(all, apiv1.KafkaListener{
			Name: name, Port: listenerPorts[name][0], Type: choose(&c, listenerTypes[1:]...), TLS: choose(&c, false, w.hasCertManager),
		})
	})
}

func (w *walk) changeListener(how int) {
	c := choices(how)
	w.changeListeners(func(all []apiv1.KafkaListener) []apiv1.KafkaListener {
		l := &all[choose(&c, 0, len(all)/2, len(all)-1)]
		choose(&c,
			func() { l.Type, l.Configuration = choose(&c, listenerTypes...), nil },
			func() { l.Type = choose(&c, listenerTypes...) },
			func() { l.Port = choose(&c, listenerPorts[l.Name]...) },
			func() { l.TLS = !l.TLS },
			func() { l.Authentication = choose(&c, nil, rawJSON(`{"type": "scram-sha-512"}`)) },
			func() {
				l.Configuration = choose(&c, nil,
					rawJSON(`{"bootstrap": {"annotations": {"example.com/internal": "true"}}, "perBrokerAnnotationsTemplate": {"example.com/internal": "true"}}`),
					rawJSON(`{"perBrokerAnnotationsTemplate": {"example.com/dns": "b{nodeId}"}, "externalTrafficPolicy": "Local"}`),
					rawJSON(`{"advertisedHostTemplate": "{nodePodName}.example.com", "bootstrap": {"alternativeNames": ["kafka.example.com"]}}`),
					rawJSON(`{"createBootstrapService": false, "loadBalancerSourceRanges": ["10.0.0.0/8"]}`),
				)
			},
		)()
		return all
	})
}

func (w *walk) changeAddress(how int) {
	services := slices.DeleteFunc(w.services(), func(s corev1.Service) bool { return len(s.Status.LoadBalancer.Ingress) == 0 })
	if how%2 == 0 || len(services) == 0 {
		w.setNodeAddress(fmt.Sprint("192.0.2.", 1+how%3))
		return
	}
	// The cloud provides the next address.
	s := get[corev1.Service](w.env, services[how/2%len(services)].Name)
	s.Status.LoadBalancer.Ingress = nil
	w.must(w.store.Status().Update(w.byKubelet(), s))
}
