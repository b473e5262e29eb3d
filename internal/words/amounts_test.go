package words_test

import (
	"testing"
	"time"

	"github.com/sluice-kafka/sluice/internal/words"
)

func TestNumbersDurationsAndSizesAreFormattedWithSeparatorsAndUnits(t *testing.T) {
	t.Parallel()
	for want, got := range map[string]string{
		"-100,000":                              words.Number(-100_000),
		"1 record":                              words.LargeCount(1, "record"),
		"7 days":                                words.Milliseconds(604_800_000),
		"10 minutes 4 seconds 800 milliseconds": words.Milliseconds(604_800),
		"0 milliseconds":                        words.Milliseconds(0),
		"1 hour":                                words.Age(119 * time.Minute),
		"5 MiB":                                 words.ExactSize(5 << 20),
		"500 MB":                                words.ExactSize(500_000_000),
		"1,048,588 bytes":                       words.ExactSize(1_048_588),
		"1.01 MB":                               words.SizeRoundedUp(1_000_001),
		"999 bytes":                             words.SizeRoundedUp(999),
	} {
		if got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
