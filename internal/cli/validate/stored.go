package validate

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/topic/topicplan"
)

// ErrNotInstalled means that the API server does not serve a kind in the version that Sluice reads.
var ErrNotInstalled = errors.New("the kind is not installed")

// KindConfigMap is the kind of the objects in which the operator publishes the "facts": the observed state of a Kafka cluster, such
// as its brokers and their replicas.
const KindConfigMap = "ConfigMap"

// Store lists the objects of the live cluster.
type Store interface {
	// Each calls do with the JSON of each stored object of a kind, which is a kind that Sluice validates, or KindConfigMap. An empty
	// namespace selects all namespaces. It returns ErrDataUnavailable if the user may not list the objects, and ErrNotInstalled if the
	// cluster lacks the kind.
	Each(ctx context.Context, kind, namespace string, do func(raw []byte)) error
}

// RunStored validates the objects that are stored in req.Namespace of a Kubernetes cluster, or in all namespaces if that is
// empty, as if they were being created. It sends one list request per kind, and gets no objects by name. If the user may not list
// some kinds, it returns both a report for the remaining kinds and an error.
func RunStored(ctx context.Context, store Store, req Request) (*Report, error) {
	c, deniedKinds, err := readStored(ctx, store, req.Namespace)
	if err != nil {
		return nil, err
	}
	const skipOldObjects = true // the objects are checked as new, so they have no previous versions to read
	notes, err := readSchemasAndOldObjects(ctx, req.Cluster, c.manifests, skipOldObjects)
	if err != nil {
		return nil, err
	}
	if err := detectMissingCertManager(&req.Rules, req.Cluster, c.manifests); err != nil {
		return nil, err
	}
	// Every stored object is both validated and available as a related object of the others.
	s := newObjectSet(c.manifests, c.manifests, liveContent{facts: c.facts, isComplete: len(deniedKinds) == 0})
	s.checksStoredObjects, s.policies.all = true, req.Policies
	report := &Report{Skipped: map[string]int{}, Messages: slices.Concat(c.messages, notes), checksStoredObjects: true}
	for _, m := range c.manifests {
		if err := interruptionError(ctx); err != nil {
			return nil, err
		}
		messages, _ := validateOne(m, s, req)
		report.Objects, report.Messages = append(report.Objects, m.asObject()), append(report.Messages, messages...)
	}
	if len(deniedKinds) > 0 {
		return report, fmt.Errorf("the report is incomplete: no permission to list %s; ask for it, or check a namespace in which you have it with -n",
			strings.Join(deniedKinds, ", "))
	}
	return report, nil
}

// readStored returns the stored objects, sorted by namespace, and the kinds that the user may not list.
func readStored(ctx context.Context, store Store, namespace string) (c fileContent, deniedKinds []string, err error) {
	c = newContent()
	// Stored objects have no file and no lines.
	add := func(raw []byte) { c.addObjects(File{}, &document{}, raw, "", namespace) }
	addMessage := func(severity Severity, format string, args ...any) {
		c.messages = append(c.messages, Message{Severity: severity, Text: fmt.Sprintf(format, args...)})
	}
	installedKinds := len(requiredKinds)
	for _, kind := range requiredKinds {
		switch err := store.Each(ctx, kind, namespace, add); {
		case errors.Is(err, ErrNotInstalled):
			installedKinds--
			addMessage(Note, "%s resources were not checked: the cluster does not have this kind in %s", kind, apiv1.GroupVersion)
		case errors.Is(err, ErrDataUnavailable):
			deniedKinds = append(deniedKinds, kind)
			addMessage(Error, "%s resources were not checked: %v", kind, err)
		case err != nil:
			return c, nil, err
		}
	}
	if installedKinds == 0 {
		return c, nil, fmt.Errorf("the cluster does not serve %s: check the context; with an older Strimzi, "+
			"pass the output of kubectl get -o yaml to sluice validate -f -", apiv1.GroupVersion)
	}
	for _, kind := range optionalKinds {
		switch err := store.Each(ctx, kind, namespace, add); {
		case errors.Is(err, ErrDataUnavailable):
			addMessage(Note, "%s resources were not checked: %v", kind, err)
		case err != nil && !errors.Is(err, ErrNotInstalled):
			return c, nil, err
		}
	}
	slices.SortStableFunc(c.manifests, func(a, b *manifest) int { return strings.Compare(a.namespace, b.namespace) })
	if err = store.Each(ctx, KindConfigMap, namespace, add); errors.Is(err, ErrDataUnavailable) {
		addMessage(Note, "rules that need to know the brokers and their replicas were skipped: %v", err)
		err = nil
	}
	return c, deniedKinds, err
}

// dropNonManagingDuplicates filters the KafkaTopics that t is checked against. Several KafkaTopics may name the same topic in
// Kafka as t, but only one KafkaTopic manages that topic. The function drops all of them except the manager. As a result, each
// duplicate is reported as conflicting with the manager, but not the other way around. Otherwise the report would advise deleting
// the managing KafkaTopic too.
func dropNonManagingDuplicates(t *apiv1.KafkaTopic, others []apiv1.KafkaTopic) []apiv1.KafkaTopic {
	// A Claim is a KafkaTopic's bid to manage a topic, and ClaimedName is that topic's name in Kafka. The UID of the current
	// manager is passed as empty, because only the running operator knows it.
	var contenders []topicplan.Claim
	for _, o := range append(slices.Clone(others), *t) {
		if contender, ok := topicplan.ClaimOf(&o, ""); ok && o.ClaimedName() == t.ClaimedName() {
			contenders = append(contenders, contender)
		}
	}
	manager, _ := topicplan.Manager(contenders)
	return slices.DeleteFunc(others, func(o apiv1.KafkaTopic) bool {
		return o.ClaimedName() == t.ClaimedName() && o.Name != manager.Resource.Name
	})
}
