package webhooks

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"k8s.io/apimachinery/pkg/types"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/topic/effective"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

// If an entry in externalClusters leads to a Kafka, KafkaTopics reach that Kafka by several routes: through the entry, and
// from beside the Kafka. This file finds the KafkaTopics that name a topic by another route.

// linksOf returns what links the external clusters to Kafka resources.
func linksOf(clusters []Cluster) (links effective.ExternalClusters) {
	for _, c := range clusters {
		link := effective.ExternalCluster{Name: c.Name, Namespaces: c.Namespaces, Kafkas: c.Kafkas, Alterable: c.Alterable}
		if c.Kafkas == nil {
			link.Kafkas = effective.KafkasBehind(c.Name, c.Namespaces, nil, "")
		}
		links = append(links, link)
	}
	return links
}

// addTopicsOfOtherRoutes adds to related.Topics the KafkaTopics that collide with t in the same Kafka, but reach it by another
// route. searched are the namespaces in which the label of t has been looked up already.
func (s cacheSource) addTopicsOfOtherRoutes(ctx context.Context, related *rule.Related, t *apiv1.KafkaTopic, searched []string) error {
	if len(s.externalClusters) == 0 {
		return nil
	}
	var all apiv1.KafkaList
	if err := list(ctx, s.reader, &all); err != nil {
		return err
	}
	links, label := linksOf(s.externalClusters), t.Labels[apiv1.LabelCluster]
	for _, kafka := range links.KafkasOf(t, all.Items) {
		if related.External && effective.IsTopicOf(t, kafka) && effective.AssumedOperator(kafka) == effective.Strimzi {
			related.AlsoAppliedByStrimzi = true
		}
		for _, route := range routesTo(kafka, links) {
			if route.Name == label && slices.Contains(searched, route.Namespace) {
				continue
			}
			others, err := collidingTopics(ctx, s.reader, route.Namespace, withClusterLabel(*t, route.Name))
			if err != nil {
				return fmt.Errorf("looking up other topics in namespace %s: %w", route.Namespace, err)
			}
			for i := range others {
				// The rules recognize the KafkaTopics of one cluster by their label, which can differ between routes.
				if slices.Contains(links.KafkasOf(&others[i], all.Items), kafka) {
					related.Topics = append(related.Topics, *withClusterLabel(others[i], label))
				}
			}
		}
	}
	return nil
}

// routesTo returns each pair of a namespace and a cluster label with which KafkaTopics reach a Kafka. It returns nil if no
// entry leads to the Kafka.
func routesTo(kafka *apiv1.Kafka, links effective.ExternalClusters) (routes []types.NamespacedName) {
	add := func(namespace, label string) {
		if route := (types.NamespacedName{Namespace: namespace, Name: label}); !slices.Contains(routes, route) {
			routes = append(routes, route)
		}
	}
	for i := range links {
		if links[i].LeadsTo(kafka) {
			add(kafka.Namespace, kafka.Name)
			add(effective.WatchedNamespace(kafka), kafka.Name)
			for _, namespace := range links[i].Namespaces {
				add(namespace, links[i].Name)
			}
		}
	}
	return routes
}

func withClusterLabel(t apiv1.KafkaTopic, cluster string) *apiv1.KafkaTopic {
	t.Labels = maps.Clone(t.Labels)
	t.Labels[apiv1.LabelCluster] = cluster
	return &t
}
