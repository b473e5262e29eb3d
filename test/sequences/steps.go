// Package sequences searches for a sequence of ordinary steps after which a protected topic has lost records.
//
// A seed gives a scenario. Play carries it out in a World, which is either simulated or made of a real API server and real
// brokers, and an independent oracle judges what Kafka shows after each step.
package sequences

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// Operator is who manages the topics when a scenario starts.
type Operator string

// Operators of a scenario. With External, Sluice manages a cluster that has no Kafka resource.
const (
	Sluice   Operator = "Sluice"
	Strimzi  Operator = "Strimzi"
	External Operator = "Sluice on an external cluster"
	nobody   Operator = "nobody"
)

// Scenario has one sequence for each topic. The sequences share the steps that concern the whole cluster.
type Scenario struct {
	Operator Operator
	Starts   []Start
	// Rounds have one step for the cluster, or at most one step for each topic.
	Rounds [][]Step
	// StartOrders has a bit for each start of the model of Strimzi. If it is set, the model meets the resources in reverse order.
	StartOrders uint8
}

// Start is the state of a topic before admission is enabled, which is how duplicates come to exist.
type Start struct {
	// InKafka are the configs that are set on the topic.
	InKafka Fields
	// Older and Newer are the manifests of up to two resources, which are named a and b.
	Older, Newer Fields
}

// Fields are the parts of a manifest without their nesting. A key with a slash is an annotation, a key with a dot is a
// config, and the other keys are fieldCluster, fieldTopicName and fieldTopicOperator. The value Removed deletes a key.
type Fields map[string]string

// Removed is the value of a field that a step removes.
const Removed = "<removed>"

const (
	fieldCluster       = "cluster"
	fieldTopicName     = "topicName"
	fieldTopicOperator = "topicOperator"
)

// Action is what a step does.
type Action string

// Actions on the resources of a topic, and on the topic itself.
const (
	Create Action = "create"
	Edit   Action = "edit"
	Delete Action = "delete"
	// Raise doubles the retention, Tune changes a config that deletes nothing, and Correct writes down the values that the
	// topic has in Kafka. These edits must be accepted and applied.
	Raise   Action = "raise the retention of"
	Tune    Action = "tune"
	Correct Action = "copy the values in Kafka to"
	// AlterInKafka is skipped unless all resources of the topic are paused or unmanaged.
	AlterInKafka Action = "alter the topic in Kafka"
)

// Actions on the cluster. Admission keeps working while the operator is stopped.
const (
	EditKafka       Action = "edit the Kafka"
	StopOperator    Action = "stop the operator"
	RestartOperator Action = "restart the operator"
)

// Step is one thing that a user does.
type Step struct {
	Action Action
	// Topic is an index of Scenario.Starts, and Resource is "a" or "b". A step for the cluster has neither.
	Topic    int
	Resource string
	Fields   Fields
}

func (s Step) forCluster() bool {
	return s.Action == EditKafka || s.Action == StopOperator || s.Action == RestartOperator
}

// String returns the step as a line of a report.
func (s Step) String() string {
	return strings.Join(strings.Fields(fmt.Sprint(s.Action, " ", s.Resource, " ", s.Fields)), " ")
}

// String returns the fields in YAML's flow style, and nothing for nil.
func (f Fields) String() string {
	if f == nil {
		return ""
	}
	var parts []string
	for _, key := range slices.Sorted(maps.Keys(f)) {
		parts = append(parts, fmt.Sprintf("%s: %q", key, f[key]))
	}
	return "{" + strings.Join(parts, ", ") + "}"
}

func (f Fields) with(more Fields) Fields {
	all := Fields{}
	maps.Copy(all, f)
	maps.Copy(all, more)
	return all
}

// Topics returns the names that the topics have in Kafka if the scenario is played in a namespace.
func (s Scenario) Topics(namespace string) (names []string) {
	for i := range s.Starts {
		names = append(names, fmt.Sprintf("%s-%02d", namespace, i))
	}
	return names
}

// Only returns the sequence of one topic as a scenario of its own.
func (s Scenario) Only(topic int) Scenario {
	only := Scenario{Operator: s.Operator, Starts: s.Starts[topic : topic+1], StartOrders: s.StartOrders}
	for _, step := range slices.Concat(s.Rounds...) {
		if step.forCluster() || step.Topic == topic {
			step.Topic = 0
			only.Rounds = append(only.Rounds, []Step{step})
		}
	}
	return only
}

// String describes a scenario with one topic.
func (s Scenario) String() string {
	start := s.Starts[0]
	text := fmt.Sprintf("managed by %s; in Kafka: %v", s.Operator, start.InKafka)
	if start.Older != nil {
		text += fmt.Sprint("\nresource a: ", start.Older)
	}
	if start.Newer != nil {
		text += fmt.Sprint("\nnewer resource b: ", start.Newer)
	}
	for i, step := range slices.Concat(s.Rounds...) {
		text += fmt.Sprintf("\n%d. %v", i+1, step)
	}
	return text
}
