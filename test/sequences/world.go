package sequences

import (
	"context"
	"errors"

	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/kafka"
)

// Names of the clusters. The Kafka OtherCluster exists, but nobody manages its topics.
const (
	Cluster         = "my-cluster"
	OtherCluster    = "other"
	ExternalCluster = "hosted"
	missingCluster  = "typo"
)

// World is an API server with Sluice's admission, a Kafka cluster, and the operators between them. It starts with an empty
// namespace in which admission is disabled. Its methods fail the test if they cannot do their work.
type World interface {
	Client() client.Client
	Namespace() string
	Kafka() Admin
	// Publish does the work of the operator that runs the brokers. It gives them these configs, and updates the status of
	// the Kafka if there is one.
	Publish(brokerConfigs Fields)
	// Run makes exactly this operator work on the topics, and none for the empty name. With restart, it first loses its memory.
	Run(operator Operator, restart bool)
	// Settle returns when the operator has reconciled every resource, and has nothing left to do. A world that can see the
	// states in between calls observe for each.
	Settle(observe func())
	// Begin enables admission, and may write records to the topics.
	Begin()
}

// MarkReady gives a Kafka the status that says that its brokers have its current spec.
func MarkReady(k *apiv1.Kafka) {
	k.Status.ObservedGeneration = k.Generation
	k.Status.Conditions = []apiv1.Condition{{Type: apiv1.ConditionReady, Status: "True", LastTransitionTime: "2026-01-01T00:00:00Z"}}
}

// Admin is the part of the Kafka client that the scenarios and the model of Strimzi use.
type Admin interface {
	DescribeTopics(ctx context.Context, names []string) (map[string]kafka.TopicDescription, error)
	DescribeTopicConfigs(ctx context.Context, names []string, options ...string) (map[string]kafka.TopicConfig, error)
	CreateTopics(ctx context.Context, topics []kafka.NewTopic) (map[string]kafka.CreatedTopic, error)
	AlterTopicConfigs(ctx context.Context, changes []kafka.TopicConfigChange) (map[string]error, error)
	DeleteTopics(ctx context.Context, topics []kafka.TopicDeletion) (map[string]error, error)
}

// Describe returns the states of topics, in the order of their names.
func Describe(ctx context.Context, admin Admin, names []string) ([]TopicState, error) {
	topics, err := admin.DescribeTopics(ctx, names)
	if err != nil {
		return nil, err
	}
	described, err := admin.DescribeTopicConfigs(ctx, names, editedConfigs...)
	if err != nil {
		return nil, err
	}
	states := make([]TopicState, len(names))
	for i, name := range names {
		if err := errors.Join(topics[name].Err, described[name].Err); errors.Is(err, kafka.ErrUnknownTopic) {
			continue
		} else if err != nil {
			return nil, err
		}
		states[i] = TopicState{ID: topics[name].ID, Effective: Fields{}, Own: Fields{}}
		for config, e := range described[name].Entries {
			if states[i].Effective[config] = e.Value; e.Dynamic {
				states[i].Own[config] = e.Value
			}
		}
	}
	return states, nil
}
