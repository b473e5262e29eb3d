package effective

import (
	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/kafka/configdef"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/topic/topicplan"
)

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

// Present returns the values that a topic has now, as far as they can be told from its resource. Unlike Of, it also reads the
// warnings in the status, which name the configs that Sluice has found on the topic and left unchanged. Their values are
// unknown.
func (c Cluster) Present(t *apiv1.KafkaTopic) Values {
	values := c.Of(t)
	return func(config string) Value {
		if c.Operator == Sluice && topicplan.ReportsKept(t, config) {
			return Value{Source: Unmanaged}
		}
		return values(config)
	}
}

// Update returns the config values of a topic before and after its resource is updated from old, which may be nil, to t.
// present has the topic's current values. Both results are equal for a config that the update does not affect. If the cluster's
// default changes at the same time, an inherited config has the new default in both results, because that change is caused by
// the Kafka resource and not by this update.
func (c Cluster) Update(present Values, old, t *apiv1.KafkaTopic) (before, after Values) {
	present, desired := cached(present), cached(c.Of(t))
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

// cached returns Values that look up each config only once, because a comparison of two sets of values asks for the same few
// configs dozens of times. The result is not safe for concurrent use.
func cached(values Values) Values {
	known := make(map[string]Value)
	return func(config string) Value {
		v, found := known[config]
		if !found {
			v = values(config)
			known[config] = v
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

// Brokers has the defaults of a running cluster, with one element for each group of brokers that have the same defaults. Each
// broker applies its own defaults to its replicas, so a change is harmless only if it is harmless on all of them.
type Brokers []Values

// Observed returns the values of a topic on the group of brokers b[i]. configs is Kafka's description of the topic, whose
// inherited values come from whichever broker answered. If the brokers differ, those values are therefore replaced with the
// defaults of b[i].
func (b Brokers) Observed(i int, configs observed.TopicConfigs) Values {
	described := Observed(configs)
	return func(config string) Value {
		v := described(config)
		if v.Source == Inherited && (len(b) > 1 || !v.Known) {
			if byDefault := b[i](config); byDefault.Known {
				return Value{Text: byDefault.Text, Known: true}
			}
		}
		return v
	}
}
