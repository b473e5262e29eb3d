package words_test

import (
	"strings"
	"testing"

	"github.com/sluice-kafka/sluice/internal/words"
)

func TestMessagesShowNumbersAndLongValuesInCompactForm(t *testing.T) {
	for name, c := range map[string]struct{ got, want string }{
		"none is plural":             {words.Count(0, "broker"), "0 brokers"},
		"one is singular":            {words.Count(int64(1), "broker"), "1 broker"},
		"an empty list":              {words.List([]string{}, 2), ""},
		"a list at its limit":        {words.List([]string{"a", "b"}, 2), "a, b"},
		"a list over its limit":      {words.List([]string{"a", "b", "c"}, 2), "a, b and 1 more"},
		"one broker":                 {words.Brokers([]int32{7}, words.DefaultListLimit), "broker 7"},
		"a few brokers":              {words.Brokers([]int32{1, 2, 3, 4, 5, 6, 7}, words.DefaultListLimit), "brokers 1, 2, 3, 4, 5 and 2 more"},
		"all brokers":                {words.Brokers([]int32{1, 2, 3, 4, 5, 6}, words.All), "brokers 1, 2, 3, 4, 5, 6"},
		"a size below a unit":        {words.Size(999), "999 bytes"},
		"a size that is rounded up":  {words.Size(999_500), "1 MB"},
		"a size with three digits":   {words.Size(1_234_567_890), "1.23 GB"},
		"CutEnd counts the sign":     {words.CutEnd("äöüß", 3), "äö…"},
		"CutAfter adds the sign":     {words.CutAfter("äöüß", 3), "äöü…"},
		"CutAfter at its limit":      {words.CutAfter("äöü", 3), "äöü"},
		"CutBytes splits no letter":  {words.CutBytes("äöüß", 6), "ä…"},
		"CutBytes at its limit":      {words.CutBytes("äöü", 6), "äöü"},
		"CutMiddle keeps both sides": {words.CutMiddle("abcdefg", 5), "ab…fg"},
	} {
		if c.got != c.want {
			t.Errorf("%s: got %q, want %q", name, c.got, c.want)
		}
	}
}

func TestSuggestionsForAMistypedNamePreferSimilarSpellingsToPartialMatches(t *testing.T) {
	t.Parallel()
	names := []string{"bootstrap-server", "output", "remove-brokers", "remove-disks", "timeout"}
	for written, want := range map[string]string{
		"OUTPUT": "output", "ouptut": "output", "remove-disk": "remove-disks", "remove": "remove-brokers remove-disks",
		"server": "bootstrap-server", "out": "output", "timeout-seconds": "timeout", "ou": "", "": "", "verbose": "",
	} {
		if got := strings.Join(words.Suggestions(written, names), " "); got != want {
			t.Errorf("%q: got %q, want %q", written, got, want)
		}
	}
}
