package inprocess

import (
	"encoding/json"
	"errors"
	"reflect"

	"k8s.io/apimachinery/pkg/types"
	utiljson "k8s.io/apimachinery/pkg/util/json"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

var goNames = map[string]string{"metadata": "ObjectMeta", "spec": "Spec", "status": "Status"}

// merge applies some top-level fields of a merge patch (RFC 7386), and its resourceVersion, to a copy of an object. It converts
// only the fields that the patch has, because patching whole objects would take a quarter of a search's time.
func merge(stored client.Object, patch client.Patch, sent client.Object, fields ...string) (client.Object, error) {
	if patch.Type() != types.MergePatchType {
		return nil, errors.ErrUnsupported
	}
	data, err := patch.Data(sent)
	if err != nil {
		return nil, err
	}
	var changes map[string]any
	if err := utiljson.Unmarshal(data, &changes); err != nil {
		return nil, err
	}
	patched := clone(stored)
	for _, name := range fields {
		if change, found := changes[name]; found {
			if err := mergeField(fieldOf(patched, goNames[name]), change); err != nil {
				return nil, err
			}
		}
	}
	metadata, _ := changes["metadata"].(map[string]any)
	if version, found := metadata["resourceVersion"].(string); found {
		patched.SetResourceVersion(version)
	}
	return patched, nil
}

func mergeField(field reflect.Value, change any) error {
	var current any
	if err := convert(field.Addr().Interface(), &current); err != nil {
		return err
	}
	field.SetZero()
	return convert(mergeValue(current, change), field.Addr().Interface())
}

func mergeValue(current, change any) any {
	changes, isObject := change.(map[string]any)
	if !isObject {
		return change
	}
	merged, isObject := current.(map[string]any)
	if !isObject {
		merged = map[string]any{}
	}
	for key, value := range changes {
		if merged[key] = mergeValue(merged[key], value); value == nil {
			delete(merged, key)
		}
	}
	return merged
}

func convert(from, into any) error {
	data, err := json.Marshal(from)
	if err != nil {
		return err
	}
	return utiljson.Unmarshal(data, into)
}

func fieldOf(o client.Object, name string) reflect.Value {
	return reflect.ValueOf(o).Elem().FieldByName(name)
}
