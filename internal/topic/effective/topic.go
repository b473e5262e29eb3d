package effective

import (
	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/kafka/configdef"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/topic/topicplan"
)

// Operator is who applies KafkaTopics to a cluster.
type Operator int

// Operators of topics.
const (
	// UnknownOperator is assumed to honor Sluice's annotations, since somebody wrote them.
	UnknownOperator Operator = iota
	Sluice
	// Strimzi ignores Sluice's annotations, and resets every config that spec.config lacks.
	Strimzi
)

// OperatorOf returns who manages the topics of a Kafka, which may be nil.
func OperatorOf(kafka *apiv1.Kafka) Operator {
	switch {
	case kafka.TopicsHandedOver():
		return Sluice
	case kafka != nil && kafka.Spec.EntityOperator != nil && kafka.Spec.EntityOperator.TopicOperator != nil:
		return Strimzi
	}
	return UnknownOperator
}

// Cluster is what the effective values of a topic depend on, besides its resource.
type Cluster struct {
	Defaults Values
	Operator Operator
	// Alterable are the configs that Sluice may change.
	Alterable topicplan.Alterable
}

// Of returns the values that a topic has once its resource is applied.
func (c Cluster) Of(t *apiv1.KafkaTopic) Values {
	if c.Operator != Sluice {
		c.Alterable = topicplan.Alterable{}
	}
	return func(config string) Value {
		if c.Operator != Strimzi && topicplan.LeavesAlone(t, config, c.Alterable) {
			return Value{Source: Unmanaged}
		}
		raw, set := t.Spec.Config[config]
		if !set {
			return c.Defaults(config)
		}
		text, err := configdef.RenderValue(raw.Raw)
		if err != nil {
			return Value{Source: Own}
		}
		return parse(config, text, Own)
	}
}

// Update returns the values of a topic before and after an update of its resource. They are equal for a config that the
// update does not reach. One that stays inherited has the new default in both, because that is a change of the Kafka.
// old may be nil.
func (c Cluster) Update(present Values, old, t *apiv1.KafkaTopic) (before, after Values) {
	desired := c.Of(t)
	before = func(config string) Value {
		was := present(config)
		if v := desired(config); was.Source == Inherited && v.Source == Inherited && v.Known {
			return v
		}
		return was
	}
	return before, func(config string) Value {
		was, v := before(config), desired(config)
		invalid := v.Source == Own && !v.Known
		kept := was.Source == Inherited || c.Operator == Sluice && topicplan.NeverReset(config) || c.Operator != Strimzi && topicplan.ListedAgain(old, t, config)
		if v.Source == Unmanaged || invalid || v.Source == Inherited && kept {
			return was
		}
		return v
	}
}

// Observed returns the values of a topic as Kafka reports them.
func Observed(configs observed.TopicConfigs) Values {
	return func(config string) Value {
		switch c, shown := configs[config]; {
		case !shown:
			return UnknownDefaults(config)
		case c.Own:
			return parse(config, c.Value, Own)
		default:
			return parse(config, c.Value, Inherited)
		}
	}
}
