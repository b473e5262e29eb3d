package reconcile

import (
	"context"
	"errors"
	"fmt"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	ctrl "sigs.k8s.io/controller-runtime"

	kafkav1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/operator/metrics"
	"github.com/sluice-kafka/sluice/internal/topic/topicplan"
)

// orphanUnreachable releases resources that are being deleted if Kafka has been unreachable for
// long, and the operator or the namespace allows it.
func (p *pass) orphanUnreachable(ctx context.Context) {
	if !p.unreachable || p.result.UnreachableFor < p.config.OrphanAfter {
		return
	}
	allowed := map[string]bool{}
	for _, w := range p.works {
		if w.decision.Action != topicplan.Delete || !w.next.unanswered {
			continue
		}
		orphan, known := allowed[w.topic.Namespace]
		if !known {
			orphan = p.orphans.allowed(ctx, w.topic.Namespace)
			allowed[w.topic.Namespace] = orphan
			p.heart.Beat()
		}
		if orphan {
			w.next, w.released = next{}, true
			w.orphaned = orphaning{metrics.OrphanUnreachable, fmt.Sprintf("the Kafka cluster %s has been unreachable for %s",
				p.cluster.ID(), p.result.UnreachableFor.Round(time.Second))}
		}
	}
}

// allowed reports whether topics of a namespace may stay in Kafka if it is unreachable for long.
func (o *Orphans) allowed(ctx context.Context, name string) bool {
	if o.config.Namespaced {
		return o.config.OrphanUnreachable
	}
	ns := o.namespace(ctx, name)
	log := ctrl.LoggerFrom(ctx).WithValues("namespace", name)
	if ns.err != nil {
		// Custom roles, used instead of the chart's, may not have this permission.
		if !apierrors.IsForbidden(ns.err) {
			log.Error(ns.err, "Failed to read the namespace's policy for an unreachable Kafka: using --on-unreachable")
		}
		return o.config.OrphanUnreachable
	}
	switch policy := ns.Annotations[kafkav1.AnnotationOnUnreachable]; policy {
	case kafkav1.OnUnreachableOrphan:
		return true
	case kafkav1.OnUnreachableWait:
		return false
	case "":
		return o.config.OrphanUnreachable
	default:
		log.Error(errors.New("unknown value"), "Keeping the resources of a namespace with an invalid annotation",
			"annotation", kafkav1.AnnotationOnUnreachable, "value", policy, "known", []string{kafkav1.OnUnreachableWait, kafkav1.OnUnreachableOrphan})
		return false
	}
}
