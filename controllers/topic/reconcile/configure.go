package reconcile

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/kafka"
	"github.com/sluice-kafka/sluice/internal/topic/topicplan"
)

// configureTopics sets and deletes topic configs in one call. If Kafka refuses a topic's changes, they are split and sent
// again.
func (r *reconciliation) configureTopics(ctx context.Context) {
	works := r.changes(func(w *work) bool { return len(w.plan.Ops) > 0 })
	alterations := make(map[*work]*topicplan.Alteration, len(works))
	for _, w := range works {
		alterations[w] = topicplan.NewAlteration(&w.plan, w.observed)
	}
	for len(works) > 0 {
		var writes []checkedWrite
		works = slices.DeleteFunc(works, func(w *work) bool {
			write, left := r.nextWrite(ctx, w, alterations[w])
			if left {
				writes = append(writes, write)
			}
			return !left
		})
		if len(works) == 0 {
			return
		}
		answers, err := r.alterConfigs(ctx, writes)
		answers, ok := r.answers(ctx, works, "configuring", answers, err)
		if !ok {
			return
		}
		works = slices.DeleteFunc(works, func(w *work) bool {
			return !r.handleAlteration(ctx, w, alterations[w], answers[w.name])
		})
	}
}

// nextWrite returns the next request for a topic, without the changes that would delete records of a protected topic
// (sluice.dev/deletion-policy: protect). It returns false if no request is left.
func (r *reconciliation) nextWrite(ctx context.Context, w *work, a *topicplan.Alteration) (checkedWrite, bool) {
	for a.Next() != nil {
		write, held := r.checkWrite(ctx, w, a.Next())
		r.reportHeldBack(w, apiv1.ReasonConfigHeldBack, held)
		if a.Narrow(write.ops); len(write.ops) > 0 {
			return write, true
		}
	}
	return checkedWrite{}, false
}

func configChange(w *work, ops []topicplan.ConfigOp) kafka.TopicConfigChange {
	change := kafka.TopicConfigChange{Name: w.name}
	for _, op := range ops {
		change.Ops = append(change.Ops, kafka.ConfigOp{Name: op.Name, Value: op.Value, Delete: op.Delete})
	}
	return change
}

// handleAlteration processes Kafka's answer to a config change, and reports whether more requests have to be sent.
func (r *reconciliation) handleAlteration(ctx context.Context, w *work, a *topicplan.Alteration, err error) bool {
	ops, denied := a.Next(), errors.Is(err, kafka.ErrAuthorization)
	switch {
	case err == nil:
		r.log(ctx, w, "Changed options", "options", ops)
		for _, op := range ops {
			w.memory.Wrote(op, r.config.Clock.Now())
		}
		r.remember(w)
		// Kafka may have changed the values: check whether they were applied.
		w.next.after = topicplan.SettleTime
		a.Accepted()
	case kafka.IsRetriable(err), errors.Is(err, kafka.ErrUnknownTopic):
		w.postpone(err)
		return false
	case !denied && !errors.Is(err, kafka.ErrUnsupportedVersion) && a.Split():
	case !denied && a.Tolerate(&w.memory, r.config.Clock.Now()):
		r.log(ctx, w, "Kafka refuses to change options", "options", ops, "error", err.Error())
	default:
		w.faults.config = append(w.faults.config, configProblem(ops, a.Refused(), err))
	}
	return a.Next() != nil
}

// configProblem describes Kafka's refusal of the config changes in ops. held are the changes that were withheld as a result.
func configProblem(ops, held []topicplan.ConfigOp, err error) topicplan.Problem {
	problem := topicplan.Problem{Reason: apiv1.ReasonKafkaError, Message: fmt.Sprintf("spec.config[%s]: %v", topicplan.Names(ops), err)}
	switch {
	case errors.Is(err, kafka.ErrUnsupportedVersion):
		problem.Reason = apiv1.ReasonNotSupported
		problem.Message += ". This Kafka cannot change options: set alterableConfig: " + topicplan.AlterableNone +
			" for it (--alterable-topic-config), and change them with the tools of the service"
	case !errors.Is(err, kafka.ErrAuthorization):
		problem.Message += ". Correct the option or, if this Kafka does not let it be changed, list it in the annotation " + apiv1.AnnotationUnmanagedConfig
	}
	if len(held) > 0 {
		problem.Message += fmt.Sprintf(". Until then the change of %s is held back, because alone it could delete records", topicplan.Names(held))
	}
	return problem
}

// keepDefaults explicitly sets the configs that have the desired value only because it is the cluster's default, so that they
// keep this value if the default changes. The effective values do not change, so a failure neither delays the topic nor appears
// in its status. Some Kafka services refuse such writes, so configs are set one at a time to learn which config was refused.
func (r *reconciliation) keepDefaults(ctx context.Context) {
	if r.unreachable {
		return
	}
	var writes []checkedWrite
	for w := range r.in(topicplan.Reconcile) {
		if !w.managed || !topicplan.Manages(w.topic, w.observed.ID) {
			continue
		}
		for _, op := range w.plan.Defaults {
			if !r.recent.mayKeepDefault(op.Name, r.now) {
				continue
			}
			if write, held := r.checkWrite(ctx, w, []topicplan.ConfigOp{op}); len(held) == 0 {
				writes = append(writes, write)
				break
			}
		}
	}
	if len(writes) == 0 {
		return
	}
	answers, failed := r.alterConfigs(ctx, writes)
	r.heart.Beat()
	logged := false
	for _, write := range writes {
		w := write.work
		op, err := write.ops[0], cmp.Or(failed, answers[w.name])
		switch {
		case err == nil:
			r.recent.defaultAccepted(op.Name)
			r.log(ctx, w, "Set an option that the topic had as the cluster's default", "option", op.Name, "value", op.Value)
		case kafka.IsRetriable(err), errors.Is(err, kafka.ErrUnknownTopic):
			continue
		case !logged:
			logged = true
			r.log(ctx, w, "Kafka refuses to set an option that the topic has as the cluster's default", "option", op.Name, "error", err.Error())
		}
		// The result needs no later check, because the effective value stays the same.
		w.memory.Record(op.Name, topicplan.Write{
			Value: op.Value, At: r.now, Refused: err != nil, Checked: true, Left: w.observed.Options[op.Name].Value,
		})
		r.remember(w)
	}
}
