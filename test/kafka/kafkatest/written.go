package kafkatest

import (
	"context"
	"errors"
	"fmt"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
)

// producer returns a function that writes a record to a topic of the cluster.
func producer(bootstrap []string) func(*testing.T, string) {
	return func(t *testing.T, topic string) {
		t.Helper()
		c, err := kgo.NewClient(kgo.SeedBrokers(bootstrap...))
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		if err := c.ProduceSync(t.Context(), &kgo.Record{Topic: topic, Value: []byte("a")}).FirstErr(); err != nil {
			t.Fatal(err)
		}
	}
}

func (s *suite) written(t *testing.T) {
	const written, empty, smaller, none = "contract-written", "contract-empty", "contract-smaller", "contract-none"
	s.create(t, written, empty, smaller)
	s.produce(t, written)
	Eventually(t, func(ctx context.Context) error {
		got, err := s.client.Written(ctx, map[string]int32{written: 1, empty: 1, smaller: 2, none: 1})
		if err != nil {
			return err
		}
		for name, want := range map[string]bool{written: true, empty: false} {
			if yes, seen := got[name].Get(); yes != want || !seen {
				return fmt.Errorf("%s was written to: %v, want %v: %w", name, yes, want, got[name].Err())
			}
		}
		if got[none].Known() || got[smaller].Known() {
			return errors.New("something is known of a topic or a partition that does not exist")
		}
		return nil
	})
}
