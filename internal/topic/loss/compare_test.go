package loss

import (
	"slices"
	"testing"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/topic/effective"
	"github.com/sluice-kafka/sluice/internal/topic/topicplan"
)

func ownValue(text string) effective.Value {
	return effective.Value{Text: text, Known: true, Source: effective.Own}
}

func TestLoweringALimitByAnyAmountIsALoss(t *testing.T) {
	t.Parallel()
	for config, cause := range map[string]Cause{
		effective.RetentionMs: ShorterRetention, effective.RetentionBytes: SmallerRetention,
		effective.CompactionLag: ShorterCompactionLag, effective.TombstoneRetention: ShorterTombstoneRetention,
	} {
		with := func(limit string) effective.Values {
			return func(name string) effective.Value {
				switch name {
				case config:
					return ownValue(limit)
				case effective.CleanupPolicy:
					return ownValue("compact,delete")
				}
				return effective.BuiltIn(name)
			}
		}
		higherLimits := []string{"1000001"}
		if cause == ShorterRetention || cause == SmallerRetention {
			higherLimits = append(higherLimits, "-1")
		}
		for _, higher := range higherLimits {
			if got := Compare("orders", with(higher), with("1000000")); len(got) != 1 || got[0].Cause != cause || !got[0].Likely {
				t.Errorf("lowering %s from %s: %+v", config, higher, got)
			}
			if got := Compare("orders", with("1000000"), with(higher)); len(got) > 0 {
				t.Errorf("raising %s to %s: %+v", config, higher, got)
			}
		}
	}
}

func TestUnknownCleanupPolicyIsHeldBack(t *testing.T) {
	t.Parallel()
	current := observed.TopicConfigs{effective.CleanupPolicy: {Value: "compact,delete", Own: true}}
	ops := []topicplan.ConfigOp{{Name: effective.CleanupPolicy, Value: "new"}}
	if harmless, held := HoldBack("orders", current, ops, effective.DefaultsByBrokerGroup{effective.BuiltIn}); len(harmless) > 0 || len(held) != 1 {
		t.Errorf("sent %+v, and held back %+v", harmless, held)
	}
}

func TestMergeKeepsTheWorseOfTwoLossesInEitherOrder(t *testing.T) {
	t.Parallel()
	retention := func(limit string, likely bool) Change {
		return Change{Cause: ShorterRetention, To: ownValue(limit), Likely: likely}
	}
	for name, tc := range map[string]struct{ worse, other Change }{
		"a likely loss and a possible loss": {retention("2000", true), retention("1000", false)},
		"two likely losses":                 {retention("1000", true), retention("2000", true)},
	} {
		for _, pair := range [][2]Change{{tc.worse, tc.other}, {tc.other, tc.worse}} {
			if got := Merge([]Change{pair[0]}, []Change{pair[1]}); !slices.Equal(got, []Change{tc.worse}) {
				t.Errorf("%s: got %+v, want %+v", name, got, tc.worse)
			}
		}
	}
}
