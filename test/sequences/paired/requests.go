package paired

import (
	"errors"
	"testing/synctest"
	"time"

	"k8s.io/apimachinery/pkg/api/equality"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

// get returns nil if the resource does not exist.
func (w *world) get(r Resource) client.Object {
	return w.sluice.API.Find(r.Kind, client.ObjectKey{Namespace: w.story.namespaceOf(r.File), Name: r.name()})
}

// resourcesOf returns the KafkaTopics that name a topic.
func (w *world) resourcesOf(topic string) (all []*apiv1.KafkaTopic) {
	for _, file := range []File{ClusterFile, TeamFile} {
		if t, found := w.get(topicIn(file, topic)).(*apiv1.KafkaTopic); found {
			all = append(all, t)
		}
	}
	return all
}

// apply creates or updates a resource, and reports whether that was accepted.
func (w *world) apply(m Manifest) bool {
	if m.Resource == theKafka && w.guards == withoutAnnotation {
		m.Policy = ""
	}
	if w.get(m.Resource) != nil {
		accepted := w.update(m.Resource, "update "+m.String(), m.writeTo)
		if m.Resource == theKafka && !accepted {
			w.refusedDefaults = append(w.refusedDefaults, m.Retention.minutes())
		}
		return accepted
	}
	o := w.story.newObject(m.Resource)
	m.writeTo(o)
	err := w.sluice.API.Create(w.Context(), o)
	if t := w.topics[m.Topic]; err != nil && t != nil && len(w.resourcesOf(m.Topic)) > 0 {
		t.refusedDuplicates = append(t.refusedDuplicates, m.Retention)
	}
	return w.request("create "+m.String(), m.Resource, err, func() { w.noteWrite(m.Resource, nil, o) })
}

// update edits a resource that exists, and reports whether that was accepted.
func (w *world) update(r Resource, description string, edit func(client.Object)) bool {
	old, o := w.get(r), w.get(r)
	if edit(o); equality.Semantic.DeepEqual(old, o) {
		return true
	}
	return w.request(description, r, w.sluice.API.Update(w.Context(), o), func() { w.noteWrite(r, old, o) })
}

// delete deletes a resource if it exists, and reports whether that was accepted.
func (w *world) delete(r Resource, why deletionReason) bool {
	o := w.get(r)
	if o == nil || o.GetDeletionTimestamp() != nil {
		return true
	}
	err := w.sluice.API.Delete(w.Context(), o)
	synctest.Wait() // admission may have slept, and woken up together with the topic controller
	if r.Topic == "" {
		w.noteClusterDeletion(r, err != nil)
	}
	return w.request("delete "+r.Kind+" "+r.name(), r, err, func() {
		if r.Topic == "" {
			w.stopBrokers()
		} else {
			w.noteTopicDeletion(r, o, why)
		}
	})
}

// request handles the answer to a request, and lets the time until the tool's next request pass.
func (w *world) request(description string, r Resource, err error, onAccepted func()) bool {
	if _, isRefusal := errors.AsType[*apierrors.StatusError](err); isRefusal {
		w.refused = append(w.refused, r)
		w.Refusals++
		w.trace("%s is refused: %v", description, err)
	} else {
		w.must(err)
		w.trace("%s", description)
		onAccepted()
	}
	if w.now.Slow {
		w.letOperatorsWork(time.Second)
	} else {
		sleep(5 * time.Millisecond)
	}
	return err == nil
}

// noteWrite tells the oracle of an accepted creation or update. old is nil for a creation.
func (w *world) noteWrite(r Resource, old, o client.Object) {
	if t, isTopic := o.(*apiv1.KafkaTopic); isTopic {
		previous, _ := old.(*apiv1.KafkaTopic)
		w.protections.noteWrite(r.Topic, previous, t, w.resourcesOf(r.Topic), w.defaultIsPending())
	}
}
