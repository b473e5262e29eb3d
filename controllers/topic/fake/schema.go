package fake

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"

	"k8s.io/client-go/openapi"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

// Schema is a fake of the API server's OpenAPI endpoint, which serves the schema of KafkaTopics. Like a real API server, the
// fake API server of this package drops the status fields that this schema lacks.
type Schema struct {
	// Fields are the optional status fields that the schema has.
	Fields []string
	// Err, if set, is the error of every download of the OpenAPI document.
	Err error
	// Reads counts the downloads of the document.
	Reads int
}

// PathsWithContext implements openapi.ClientWithContext.
func (s *Schema) PathsWithContext(context.Context) (map[string]openapi.GroupVersionWithContext, error) {
	return map[string]openapi.GroupVersionWithContext{"apis/kafka.strimzi.io/v1": s}, nil
}

// ServerRelativeURL implements openapi.GroupVersionWithContext.
func (s *Schema) ServerRelativeURL() string {
	return fmt.Sprintf("/openapi/v3/apis/kafka.strimzi.io/v1?hash=%v", s.Fields)
}

// SchemaWithContext implements openapi.GroupVersionWithContext.
func (s *Schema) SchemaWithContext(context.Context, string) ([]byte, error) {
	s.Reads++
	if s.Err != nil {
		return nil, s.Err
	}
	properties := map[string]any{"conditions": map[string]any{"type": "array"}}
	for _, f := range s.Fields {
		properties[f] = map[string]any{"type": "integer"}
	}
	return json.Marshal(map[string]any{"components": map[string]any{"schemas": map[string]any{
		"io.strimzi.kafka.v1.KafkaTopicList": map[string]any{"type": "object"},
		"io.strimzi.kafka.v1.KafkaTopic": map[string]any{
			"x-kubernetes-group-version-kind": []any{map[string]any{"group": "kafka.strimzi.io", "version": "v1", "kind": "KafkaTopic"}},
			"properties":                      map[string]any{"status": map[string]any{"type": "object", "properties": properties}},
		},
	}}})
}

// prune removes the fields that the schema lacks from a written status, before the write returns.
func (s *Schema) prune(ctx context.Context, c client.Client, kt *apiv1.KafkaTopic) error {
	pruned := kt.DeepCopy()
	if !slices.Contains(s.Fields, "partitions") {
		pruned.Status.Partitions = 0
	}
	if !slices.Contains(s.Fields, "replicas") {
		pruned.Status.Replicas = 0
	}
	if pruned.Status.Partitions == kt.Status.Partitions && pruned.Status.Replicas == kt.Status.Replicas {
		return nil
	}
	if err := c.Status().Update(ctx, pruned); err != nil {
		return err
	}
	*kt = *pruned
	return nil
}
