package nodepool_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/sluice-kafka/sluice/internal/cluster/nodepool"
)

func ids(t testing.TB, text string) nodepool.IDs {
	t.Helper()
	list, err := nodepool.ParseIDs(text)
	if err != nil {
		t.Fatal(err)
	}
	return list
}

func TestParseIDsAcceptsListsAndRangesAndRejectsInvalidText(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		text string
		want []int32
		bad  string
	}{
		"nothing":              {text: ""},
		"blanks":               {text: "  "},
		"an empty list":        {text: "[ ]"},
		"one":                  {text: "[7]", want: []int32{7}},
		"several and a range":  {text: " [0, 1,10 - 12] ", want: []int32{0, 1, 10, 11, 12}},
		"a range downwards":    {text: "[60-58, 3]", want: []int32{60, 59, 58, 3}},
		"a range of one":       {text: "[5-5]", want: []int32{5}},
		"twice the same":       {text: "[1,1]", want: []int32{1}},
		"ranges that overlap":  {text: "[5-7, 3-9, 9-2, 8-11]", want: []int32{5, 6, 7, 3, 4, 8, 9, 2, 10, 11}},
		"downwards over holes": {text: "[3, 5, 7, 8-2]", want: []int32{3, 5, 7, 8, 6, 4, 2}},
		"the largest":          {text: "[2147483647]", want: []int32{2147483647}},
		"up to the largest":    {text: "[2147483646-2147483647]", want: []int32{2147483646, 2147483647}},
		"no brackets":          {text: "0, 1", bad: "brackets"},
		"half a bracket":       {text: "[0, 1", bad: "brackets"},
		"a word":               {text: "[0, 1, ten]", bad: `"ten"`},
		"a negative one":       {text: "[-1]", bad: `"-1"`},
		"a missing item":       {text: "[0,,1]", bad: `""`},
		"a comma at the end":   {text: "[0,]", bad: `""`},
		"a range of three":     {text: "[1-2-3]", bad: `"1-2-3"`},
		"two without a comma":  {text: "[1 2]", bad: `"1 2"`},
		"a list in a list":     {text: "[[1]]", bad: `"[1]"`},
		"too large":            {text: "[2147483648]", bad: "largest node ID"},
		"far too large":        {text: "[0-99999999999999999999]", bad: "largest node ID"},
		"very many items":      {text: "[" + strings.Repeat("1,", 1000) + "1]", bad: "more than 1000"},
		"a very long bad item": {text: "[" + strings.Repeat("x", 1000) + "]", bad: "…"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			list, err := nodepool.ParseIDs(tc.text)
			if tc.bad != "" {
				if !errors.Is(err, nodepool.ErrInvalidIDList) || !strings.Contains(err.Error(), tc.bad) {
					t.Errorf("got error %v, want ErrIDs with %s", err, tc.bad)
				}
				return
			}
			if got := slices.Collect(list.All()); err != nil || !slices.Equal(got, tc.want) {
				t.Errorf("got %v, %v, want %v", got, err, tc.want)
			}
			if list.Empty() != (len(tc.want) == 0) {
				t.Errorf("empty: %v", list.Empty())
			}
			for _, id := range tc.want {
				if !list.Contains(id) {
					t.Errorf("lacks %d", id)
				}
			}
			if list.Contains(1_000) {
				t.Error("holds what is not listed")
			}
		})
	}
}

func TestCordonAnnotationAcceptsBrokerIDsWithOrWithoutBrackets(t *testing.T) {
	t.Parallel()
	for text, want := range map[string][]int32{
		"": nil, "3,4": {3, 4}, " 3 , 4 ": {3, 4}, "[3, 4-6]": {3, 4, 5, 6}, "7": {7}, "[]": nil,
	} {
		list, err := nodepool.ParseBrokerList(text)
		if got := slices.Collect(list.All()); err != nil || !slices.Equal(got, want) {
			t.Errorf("%q: got %v, %v, want %v", text, got, err, want)
		}
	}
	for _, text := range []string{"3, four", ",", "3;4", "3,4]", "*", "3.5"} {
		if _, err := nodepool.ParseBrokerList(text); !errors.Is(err, nodepool.ErrInvalidIDList) {
			t.Errorf("%q: got %v", text, err)
		}
	}
}

func TestExpandingNodeIDRangesSkipsUsedIDsAndStopsAtTheRequestedCount(t *testing.T) {
	t.Parallel()
	got := ids(t, "[0-2147483647, 1]").FirstNotIn(map[int32]bool{0: true, 2: true}, 3)
	if !slices.Equal(got, []int32{1, 3, 4}) {
		t.Errorf("got %v", got)
	}
	if got := ids(t, "[1, 1, 2]").FirstNotIn(nil, 9); !slices.Equal(got, []int32{1, 2}) {
		t.Errorf("got %v", got)
	}
}

// A list that repeats the same large range many times must yield each ID only once.
func TestOverlappingNodeIDRangesYieldEachIDOnce(t *testing.T) {
	t.Parallel()
	many := ids(t, "["+strings.Repeat("0-19999,", 999)+"0]")
	visited := 0
	for range many.All() {
		visited++
	}
	if visited != 20_000 {
		t.Errorf("visited %d IDs, want 20000", visited)
	}
	// List every second ID on its own, followed by ranges that cover all of them.
	var text strings.Builder
	for i := range 500 {
		fmt.Fprintf(&text, "%d,", 2*i)
	}
	visited = 0
	for range ids(t, "["+text.String()+strings.Repeat("0-999,", 499)+"999-0]").All() {
		visited++
	}
	if visited != 1000 {
		t.Errorf("visited %d IDs, want 1000", visited)
	}
}

func FuzzParseIDs(f *testing.F) {
	for _, s := range []string{"", "[]", "[0, 1, 10-20]", "[60-50]", "3,4", "[0-2147483647]", "[1-2-3]"} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, text string) {
		for _, parse := range []func(string) (nodepool.IDs, error){nodepool.ParseIDs, nodepool.ParseBrokerList} {
			list, err := parse(text)
			if err != nil {
				if !errors.Is(err, nodepool.ErrInvalidIDList) || len(err.Error()) > 500 {
					t.Errorf("%q: %v", text, err)
				}
				continue
			}
			seen := map[int32]bool{}
			for _, id := range list.FirstNotIn(nil, 1000) {
				if id < 0 || seen[id] || !list.Contains(id) {
					t.Errorf("%q: yields %d", text, id)
				}
				seen[id] = true
			}
		}
	})
}
