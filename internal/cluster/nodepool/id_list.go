package nodepool

import (
	"cmp"
	"errors"
	"fmt"
	"iter"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/sluice-kafka/sluice/internal/words"
)

// ErrIDs means that a string is not a list of node IDs.
var ErrIDs = errors.New("not a list of node IDs")

// IDs is a list of node IDs and ID ranges, in the order in which they will be used. It is stored as ranges that do not
// overlap, because a user may write very long ranges or repeat a range many times.
type IDs struct {
	spans []span
}

// span is a range of IDs from first to last, both included. It runs downwards if first is greater than last.
type span struct {
	first, last int32
}

func (s span) bounds() (low, high int32) {
	return min(s.first, s.last), max(s.first, s.last)
}

// idOrRange matches a single ID or a range, as NodeIdRange in Strimzi's cluster operator does.
var idOrRange = regexp.MustCompile(`^([0-9]+)(?:\s*-\s*([0-9]+))?$`)

// ParseIDs reads a list in the form of Strimzi's annotations strimzi.io/next-node-ids and strimzi.io/remove-node-ids: [0, 1,
// 10-20]. A range may run downwards ([60-50]), and an empty string or [] is the empty list. Any error wraps ErrIDs.
func ParseIDs(text string) (IDs, error) {
	inner := strings.TrimSpace(text)
	if inner == "" {
		return IDs{}, nil
	}
	inner, opened := strings.CutPrefix(inner, "[")
	inner, closed := strings.CutSuffix(inner, "]")
	if !opened || !closed {
		return IDs{}, fmt.Errorf("%w: it must be in brackets, as in [0, 1, 10-20]", ErrIDs)
	}
	if strings.TrimSpace(inner) == "" {
		return IDs{}, nil
	}
	return parseSpans(inner)
}

// ParseCordon reads the list of the annotation sluice.dev/cordon: plain IDs with commas (3,4) or the form of ParseIDs. Any
// error wraps ErrIDs.
func ParseCordon(text string) (IDs, error) {
	trimmed := strings.TrimSpace(text)
	if trimmed == "" || strings.HasPrefix(trimmed, "[") {
		return ParseIDs(trimmed)
	}
	return parseSpans(trimmed)
}

// maxSpans is the maximum number of items in a list. It bounds the work that a user's annotation can cause.
const maxSpans = 1000

func parseSpans(text string) (IDs, error) {
	if n := strings.Count(text, ",") + 1; n > maxSpans {
		return IDs{}, fmt.Errorf("%w: it has %d items, more than %d; use ranges", ErrIDs, n, maxSpans)
	}
	var ids IDs
	var listed ranges
	for item := range strings.SplitSeq(text, ",") {
		item = strings.TrimSpace(item)
		m := idOrRange.FindStringSubmatch(item)
		if m == nil {
			return IDs{}, fmt.Errorf("%w: %q is neither an ID such as 3 nor a range such as 10-20", ErrIDs, words.CutAfter(item, maxShown))
		}
		if m[2] == "" {
			m[2] = m[1]
		}
		first, err1 := strconv.ParseInt(m[1], 10, 32)
		last, err2 := strconv.ParseInt(m[2], 10, 32)
		if err1 != nil || err2 != nil {
			return IDs{}, fmt.Errorf("%w: %q exceeds the largest node ID, 2147483647", ErrIDs, words.CutAfter(item, maxShown))
		}
		fresh := listed.add(int32(min(first, last)), int32(max(first, last)))
		if first > last {
			slices.Reverse(fresh)
			for i, s := range fresh {
				fresh[i] = span{first: s.last, last: s.first}
			}
		}
		ids.spans = append(ids.spans, fresh...)
	}
	return ids, nil
}

// ranges is a set of IDs, stored as ascending spans that are sorted and do not overlap.
type ranges []span

// add inserts a range, and returns the parts of it that were not yet covered.
func (r *ranges) add(low, high int32) (fresh []span) {
	all := *r
	from, _ := slices.BinarySearchFunc(all, low, func(s span, low int32) int { return cmp.Compare(s.last, low) })
	next, to, joined := int64(low), from, span{first: low, last: high}
	for ; to < len(all) && all[to].first <= high; to++ {
		if next < int64(all[to].first) {
			fresh = append(fresh, span{first: int32(next), last: all[to].first - 1})
		}
		next = int64(all[to].last) + 1
		joined = span{first: min(joined.first, all[to].first), last: max(joined.last, all[to].last)}
	}
	if next <= int64(high) {
		fresh = append(fresh, span{first: int32(next), last: high})
	}
	*r = slices.Replace(all, from, to, joined)
	return fresh
}

// maxShown is how many characters of an invalid item an error quotes.
const maxShown = 40

// All yields the IDs in order, each once. A list can have billions of IDs, so callers must stop early.
func (ids IDs) All() iter.Seq[int32] {
	return func(yield func(int32) bool) {
		for _, s := range ids.spans {
			step := int64(1)
			if s.first > s.last {
				step = -1
			}
			for id := int64(s.first); ; id += step {
				if !yield(int32(id)) {
					return
				}
				if id == int64(s.last) {
					break
				}
			}
		}
	}
}

// Contains reports whether an ID is in the list.
func (ids IDs) Contains(id int32) bool {
	for _, s := range ids.spans {
		if low, high := s.bounds(); low <= id && id <= high {
			return true
		}
	}
	return false
}

// Empty reports whether nothing is listed.
func (ids IDs) Empty() bool { return len(ids.spans) == 0 }

// Without returns up to limit IDs of the list that are not in known, in
// the order of the list.
func (ids IDs) Without(known map[int32]bool, limit int) []int32 {
	var found []int32
	for id := range ids.All() {
		if len(found) >= limit {
			break
		}
		if !known[id] {
			found = append(found, id)
		}
	}
	return found
}
