package livecluster

import (
	"context"
	"fmt"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/kube/served"
	"github.com/sluice-kafka/sluice/internal/validation/fields"
)

// This file reads what `sluice validate` needs to find unknown fields in a manifest: the API server's schema for the kind, and
// the stored version of the object.

// Object implements validate.Cluster. It returns a stored object with all its fields, even those that Sluice's Go types lack.
func (c *Cluster) Object(ctx context.Context, kind, namespace, name string) (*unstructured.Unstructured, error) {
	if err := checkNames(namespace, name); err != nil {
		return nil, err
	}
	o := &unstructured.Unstructured{}
	o.SetGroupVersionKind(apiv1.GroupVersion.WithKind(kind))
	if err := c.reader.Get(ctx, types.NamespacedName{Namespace: namespace, Name: name}, o); err != nil {
		return nil, c.explainFailure(fmt.Sprintf("%s %s/%s", kind, namespace, name), err)
	}
	return o, nil
}

// Schema implements validate.Cluster. It returns the schema of a kind from the API server's OpenAPI document, which is
// downloaded only once. Every error matches validate.ErrDataUnavailable (data that is not available from the cluster), so that
// validation continues without the schema.
func (c *Cluster) Schema(ctx context.Context, kind string) (fields.Schema, error) {
	if c.schemas == nil && c.schemasErr == nil {
		// served.Read downloads the OpenAPI document that the API server serves for Strimzi's API group. Given the URL of an
		// earlier download, it would skip an unchanged document. This is the first download, so there is no such URL.
		const noEarlierURL = ""
		c.schemas, c.schemasErr = served.Read(ctx, c.discovery.OpenAPIV3WithContext(ctx), noEarlierURL)
	}
	var schema fields.Schema
	err := c.schemasErr
	if err == nil {
		err = c.schemas.Decode(kind, &schema)
	}
	if err != nil {
		return fields.Schema{}, dataUnavailableError(err, "%v", c.explainFailure("its OpenAPI document", err))
	}
	return schema, nil
}
