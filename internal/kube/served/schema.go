package served

import (
	"context"
	"encoding/json"
	"fmt"

	"k8s.io/client-go/openapi"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

// Document is the OpenAPI document of the API group kafka.strimzi.io, with the schema of each of its kinds.
type Document struct {
	// Location is the URL of the document on the API server. It contains a hash of the content, so it changes with the
	// document.
	Location      string
	schemasByKind map[string]json.RawMessage
}

// Read returns the current OpenAPI document of Strimzi's API group. lastLocation is the Location from an earlier call, or
// empty. If the document has not changed since that call, Read returns nil.
func Read(ctx context.Context, documents openapi.ClientWithContext, lastLocation string) (*Document, error) {
	paths, err := documents.PathsWithContext(ctx)
	if err != nil {
		return nil, fmt.Errorf("listing the API server's OpenAPI documents: %w", err)
	}
	path := "apis/" + apiv1.GroupVersion.String()
	document, ok := paths[path]
	if !ok {
		return nil, fmt.Errorf("the API server has no OpenAPI document for %s: are the CRDs installed?", path)
	}
	d := &Document{Location: document.ServerRelativeURL()}
	if d.Location == lastLocation {
		return nil, nil
	}
	raw, err := document.SchemaWithContext(ctx, "application/json")
	if err == nil {
		d.schemasByKind, err = parseSchemasByKind(raw)
	}
	if err != nil {
		return nil, fmt.Errorf("reading the API server's OpenAPI document for %s: %w", path, err)
	}
	return d, nil
}

func parseSchemasByKind(document []byte) (map[string]json.RawMessage, error) {
	var d struct {
		Components struct {
			Schemas map[string]json.RawMessage `json:"schemas"`
		} `json:"components"`
	}
	if err := json.Unmarshal(document, &d); err != nil {
		return nil, fmt.Errorf("decoding it: %w", err)
	}
	kinds := map[string]json.RawMessage{}
	for name, raw := range d.Components.Schemas {
		var schema struct {
			Kinds []struct {
				Group   string `json:"group"`
				Version string `json:"version"`
				Kind    string `json:"kind"`
			} `json:"x-kubernetes-group-version-kind"`
		}
		if err := json.Unmarshal(raw, &schema); err != nil {
			return nil, fmt.Errorf("decoding the schema %s: %w", name, err)
		}
		for _, k := range schema.Kinds {
			if k.Group == apiv1.GroupVersion.Group && k.Version == apiv1.GroupVersion.Version {
				kinds[k.Kind] = raw
			}
		}
	}
	return kinds, nil
}

// Decode unmarshals the OpenAPI schema of a kind into schema. It fails if the document does not describe the kind.
func (d *Document) Decode(kind string, schema any) error {
	raw, ok := d.schemasByKind[kind]
	if !ok {
		return fmt.Errorf("the API server's OpenAPI document does not describe the kind %s", kind)
	}
	if err := json.Unmarshal(raw, schema); err != nil {
		return fmt.Errorf("decoding the schema of the kind %s: %w", kind, err)
	}
	return nil
}
