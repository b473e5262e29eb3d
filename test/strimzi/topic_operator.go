package strimzi

import (
	"context"
	"errors"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/test/harness"
)

// reconcileTopics creates topics, and deletes their lists of throttled replicas. It sets no configs and deletes no topics.
func (s *Imitation) reconcileTopics(ctx context.Context) error {
	var list apiv1.KafkaTopicList
	if err := s.list(ctx, &list); err != nil {
		return err
	}
	var errs []error
	for i := range list.Items {
		if t := &list.Items[i]; t.Status.TopicName == "" {
			errs = append(errs, s.createTopic(ctx, t))
		} else {
			errs = append(errs, s.deleteThrottledReplicas(ctx, t.Status.TopicName))
		}
	}
	return errors.Join(errs...)
}

func (s *Imitation) createTopic(ctx context.Context, t *apiv1.KafkaTopic) error {
	_, err := s.admin.CreateTopic(ctx, int32(*t.Spec.Partitions), int16(*t.Spec.Replicas), nil, t.Name)
	if err != nil && !errors.Is(err, kerr.TopicAlreadyExists) {
		return err
	}
	return harness.EditStatus(ctx, s.Client, t, func() {
		t.Status.TopicName, t.Status.ObservedGeneration, t.Status.Conditions = t.Name, t.Generation, ready()
	})
}

// deleteThrottledReplicas removes the throttled replica lists, as Strimzi does with every config that the KafkaTopic lacks.
// Strimzi leaves these two configs alone only with Cruise Control (BatchingTopicController.filterOutThrottlingConfig).
func (s *Imitation) deleteThrottledReplicas(ctx context.Context, topic string) error {
	described, err := s.admin.DescribeTopicConfigs(ctx, topic)
	if err != nil {
		return err
	}
	var deletions []kadm.AlterConfig
	for _, option := range described[0].Configs {
		if option.Source == kmsg.ConfigSourceDynamicTopicConfig && strings.HasSuffix(option.Key, ".throttled.replicas") {
			deletions = append(deletions, kadm.AlterConfig{Op: kadm.DeleteConfig, Name: option.Key})
		}
	}
	if deletions == nil {
		return described[0].Err
	}
	s.Logf("deleting the lists of throttled replicas of topic %s", topic)
	return firstError(s.admin.AlterTopicConfigs(ctx, deletions, topic))
}
