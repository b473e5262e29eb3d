// Package decode decodes JSON into objects with the same results as Kubernetes' decoder, but faster.
package decode

import (
	"reflect"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"
	utiljson "k8s.io/apimachinery/pkg/util/json"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

// Object reads JSON into a pointer to an empty struct. The struct must have no field of the type any: a number in such a field
// would always become a float64, whereas Kubernetes' decoder uses int64 for integers.
//
// Version 2 of Go's JSON package reads the text once, where Kubernetes' decoder reads it twice. It is also stricter, for
// example about duplicate keys, so Object falls back to Kubernetes' decoder after any error.
func Object(data []byte, into any) error {
	if json.Unmarshal(data, into, skipVolumeUnmarshalers) == nil {
		return nil
	}
	reflect.ValueOf(into).Elem().SetZero()
	return utiljson.Unmarshal(data, into)
}

// skipVolumeUnmarshalers is a decoding option that bypasses the UnmarshalJSON methods of the volume types, which would parse
// each volume a second time. These methods exist only to repair file modes that are out of range. Skipping them is safe: such
// a file mode makes the fast decoder fail, and Object then falls back to Kubernetes' decoder, which calls the methods.
var skipVolumeUnmarshalers = json.WithUnmarshalers(json.JoinUnmarshalers(
	json.UnmarshalFromFunc(func(d *jsontext.Decoder, v *apiv1.AdditionalVolume) error {
		type plain apiv1.AdditionalVolume
		return json.UnmarshalDecode(d, (*plain)(v))
	}),
	json.UnmarshalFromFunc(func(d *jsontext.Decoder, v *apiv1.TemplatedVolume) error {
		type plain apiv1.TemplatedVolume
		return json.UnmarshalDecode(d, (*plain)(v))
	}),
))
