package livecluster

import (
	"errors"
	"testing"

	"github.com/sluice-kafka/sluice/internal/cli/validate"
)

// The Cluster has no client, so any request would panic.
func TestNoRequestIsSentIfTheObjectNameIsInvalid(t *testing.T) {
	t.Parallel()
	for name, at := range map[string][2]string{
		"no name":                  {"kafka", ""},
		"a slash in the name":      {"kafka", "a/b"},
		"a percent sign":           {"kafka", "a%b"},
		"a slash in the namespace": {"a/b", "orders"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := &Cluster{}
			if o, err := c.Object(t.Context(), "KafkaTopic", at[0], at[1]); o != nil || !errors.Is(err, validate.ErrDataUnavailable) {
				t.Errorf("got the object %v, %v", o, err)
			}
			if _, err := c.Exists(t.Context(), "Secret", at[0], at[1]); !errors.Is(err, validate.ErrDataUnavailable) {
				t.Errorf("got %v", err)
			}
		})
	}
}
