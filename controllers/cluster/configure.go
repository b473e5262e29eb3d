package cluster

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"k8s.io/apimachinery/pkg/runtime"
	ctrl "sigs.k8s.io/controller-runtime"

	"github.com/sluice-kafka/sluice/controllers/cluster/connection"
	"github.com/sluice-kafka/sluice/controllers/cluster/plan"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerconfig"
	"github.com/sluice-kafka/sluice/internal/kafka"
)

// configure changes the dynamic broker configs (called options in this file). It leaves out cordoned.log.dirs, which the cordon
// step sets in requests of its own.
func (r *reconciliation) configure(ctx context.Context) error {
	if ignored := r.plan.IgnoredOptions(); ignored != "" {
		r.warn(plan.ReasonIgnoredConfig, "spec.kafka.config: these options are ignored: %s", ignored)
	}
	if r.admin == nil {
		return nil
	}
	var calls []optionCall
	// The cluster-wide defaults are listed before the configs of individual brokers.
	if ops := r.plan.DefaultChange(r.observed); len(ops) > 0 {
		calls = append(calls, optionCall{of: "all brokers", resource: connection.AllBrokers, ops: kafkaOps(ops), alter: r.admin.AlterDefaultConfig})
	}
	for _, c := range r.brokerChanges {
		if len(c.Options) > 0 {
			calls = append(calls, optionCall{of: fmt.Sprintf("broker %d", c.ID), resource: c.ID, related: r.podOrReference(c.Pod), ops: kafkaOps(c.Options),
				alter: func(ctx context.Context, ops []kafka.ConfigOp) error {
					return r.admin.AlterBrokerConfig(ctx, c.ID, ops)
				}})
		}
	}
	outcomes := make([]outcome, len(calls))
	err := inParallel(ctx, len(calls), func(i int) error {
		outcomes[i] = r.alterOptions(ctx, calls[i])
		return outcomes[i].failed
	})
	var refused []string
	taken := false
	for _, o := range outcomes {
		refused = append(refused, o.refused...)
		taken = taken || o.accepted
		for _, name := range o.options {
			r.history.evidence.RefusedOptions[name] = r.plan.DesiredOption(name)
		}
		r.requeueSoon = r.requeueSoon || o.requeueSoon
	}
	r.history.recordOptionChange(taken, r.opts.Clock.Now())
	if len(refused) > 0 {
		r.warn(plan.ReasonInvalidConfig, "%s", strings.Join(refused, "; "))
	}
	r.eventOnce(reasonOptionRefused, strings.Join(refused, "; "))
	return err
}

// optionCall is a request that changes the configs of one broker, or the cluster-wide defaults.
type optionCall struct {
	// of names the target of the request in messages: "broker 3" or "all brokers".
	of       string
	resource int32 // the broker, or connection.AllBrokers
	// related is the broker's pod, which Events refer to; nil for the cluster-wide defaults.
	related runtime.Object
	ops     []kafka.ConfigOp
	alter   func(context.Context, []kafka.ConfigOp) error
}

// outcome is the result of an optionCall.
type outcome struct {
	// refused has a message for each config that Kafka refused.
	refused []string
	// options are the names of the refused configs.
	options []string
	// accepted reports that Kafka made a change.
	accepted bool
	// failed is a retriable error of the request. Configs that Kafka refused are in refused instead.
	failed error
	// requeueSoon asks for another reconciliation soon, because the broker is down, or because Kafka accepted a change. An
	// accepted change takes a moment to show, and may be only one of several steps, as when a thread count changes by a large
	// factor.
	requeueSoon bool
}

// alterOptions sends all config changes in one request. Kafka accepts either all changes of a resource or none. If Kafka
// refuses the request, the changes are sent one by one, so that an invalid config does not block the valid ones.
func (r *reconciliation) alterOptions(ctx context.Context, c optionCall) outcome {
	names := make([]string, 0, len(c.ops))
	for _, op := range c.ops {
		names = append(names, op.Name)
	}
	ctrl.LoggerFrom(ctx).Info("Changing options", "of", c.of, "options", names)
	err := c.alter(ctx, c.ops)
	switch {
	case err == nil:
		r.history.sent.Add(c.resource, r.opts.Clock.Now(), c.ops)
		r.event(c.related, reasonOptionsChanged, "Changed options of %s: %s", c.of, strings.Join(names, ", "))
		return outcome{requeueSoon: true, accepted: true}
	case errors.Is(err, kafka.ErrUnreachable):
		return outcome{requeueSoon: true} // a broker that is down is no error
	case kafka.IsRetriable(err):
		return outcome{failed: fmt.Errorf("changing options of %s: %w", c.of, err)}
	case len(c.ops) == 1:
		return outcome{refused: []string{refusal(c.of, c.ops[0], err)}, options: names}
	}
	var o outcome
	for _, op := range c.ops {
		err := c.alter(ctx, []kafka.ConfigOp{op})
		switch {
		case err == nil:
			r.history.sent.Add(c.resource, r.opts.Clock.Now(), []kafka.ConfigOp{op})
			r.event(c.related, reasonOptionsChanged, "Changed options of %s: %s", c.of, op.Name)
			o.requeueSoon, o.accepted = true, true
		case kafka.IsRetriable(err):
			o.failed = errors.Join(o.failed, fmt.Errorf("changing option %s of %s: %w", op.Name, c.of, err))
		default:
			o.refused, o.options = append(o.refused, refusal(c.of, op, err)), append(o.options, op.Name)
		}
	}
	return o
}

// refusal returns the message for a config change that Kafka refused.
func refusal(of string, op kafka.ConfigOp, err error) string {
	if op.Delete {
		return fmt.Sprintf("Kafka refuses to unset %s of %s: %v", op.Name, of, err)
	}
	text := fmt.Sprintf("Kafka refuses to set %s of %s to %q: %v", op.Name, of, op.Value, err)
	if op.Name == metricReporters {
		text = fmt.Sprintf("class %s is not in the image, or has no constructor without arguments: add it to the image, or remove it from spec.kafka.config. %s",
			strings.Join(nonKafkaClasses(op.Value), " or "), text)
	}
	return text
}

// metricReporters is a config that lists classes. If Kafka cannot use one of the classes, it answers only that the
// validation failed (processReconfigurable in DynamicBrokerConfig.scala).
const metricReporters = "metric.reporters"

// nonKafkaClasses returns the classes in a comma-separated list that are not part of Kafka itself.
func nonKafkaClasses(list string) []string {
	var classes []string
	for class := range strings.SplitSeq(list, ",") {
		if class = strings.TrimSpace(class); !strings.HasPrefix(class, "org.apache.kafka.") {
			classes = append(classes, class)
		}
	}
	return classes
}

func kafkaOps(ops []brokerconfig.Op) []kafka.ConfigOp {
	out := make([]kafka.ConfigOp, 0, len(ops))
	for _, op := range ops {
		out = append(out, kafka.ConfigOp{Name: op.Name, Value: op.Value, Delete: op.Delete})
	}
	return out
}

// raiseMetadataVersion finalizes the desired metadata version once all nodes support it.
func (r *reconciliation) raiseMetadataVersion(ctx context.Context) error {
	version, ready := r.plan.NextMetadataVersion(r.state, r.observed)
	if version == "" || r.admin == nil {
		return nil
	}
	r.requeueSoon = true
	if !ready {
		return nil
	}
	features, _ := r.observed.Features.Get()
	ctrl.LoggerFrom(ctx).Info("Raising the metadata version", "from", features.MetadataVersion, "to", version)
	if err := r.admin.UpdateMetadataVersion(ctx, version); err != nil {
		return fmt.Errorf("raising the metadata version from %s to %s: %w", features.MetadataVersion, version, err)
	}
	r.event(nil, reasonMetadataVersionRaised, "Raised the metadata version from %s to %s", features.MetadataVersion, version)
	return nil
}
