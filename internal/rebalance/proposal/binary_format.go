package proposal

import (
	"bufio"
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"maps"
	"math"
	"reflect"
	"slices"
	"time"
)

// This file has the building blocks of the binary format in which proposals are stored: numbers, strings, slices and maps.
// stored_proposal.go uses them to list the fields of a proposal.

// codec either encodes or decodes values, so that one list of fields defines the format for both directions. It encodes if
// w is set, and decodes if r is set. Its methods take a pointer to the value, which they read when encoding and fill when
// decoding. The first error is kept in err.
type codec struct {
	w *bufio.Writer
	r *bufio.Reader
	// memoryLeft is how many bytes decoded values may still allocate.
	memoryLeft int64
	// Each string is stored once, and later referred to by its index in a string table. The encoder keeps that table in
	// stringIndexes, and the decoder in stringTable.
	stringIndexes map[string]uint64
	stringTable   []string
	err           error
}

func newEncoder(w io.Writer) *codec {
	return &codec{w: bufio.NewWriter(w), stringIndexes: map[string]uint64{}}
}

func newDecoder(r io.Reader, memory int64) *codec {
	return &codec{r: bufio.NewReader(r), memoryLeft: memory}
}

func (c *codec) flush() error { return cmp.Or(c.err, c.w.Flush()) }

func (c *codec) fail(err error) {
	if errors.Is(err, io.EOF) {
		err = io.ErrUnexpectedEOF
	}
	c.err = cmp.Or(c.err, err)
}

// reserve subtracts the memory for count values of the given size from memoryLeft, before the decoder allocates them. It
// reports false if the memory is used up or an error has occurred.
func (c *codec) reserve(count uint64, size uintptr) bool {
	if c.err == nil && count > uint64(c.memoryLeft)/uint64(size) {
		c.fail(fmt.Errorf("it takes more than %d MiB of memory", maxDecodedBytes>>20))
	}
	if c.err != nil {
		return false
	}
	c.memoryLeft -= int64(count) * int64(size)
	return true
}

// uvarint writes n when encoding. When decoding, it ignores n and returns the number that it reads.
func (c *codec) uvarint(n uint64) uint64 {
	if c.err != nil {
		return 0
	}
	var err error
	if c.w != nil {
		_, err = c.w.Write(binary.AppendUvarint(c.w.AvailableBuffer(), n))
	} else {
		n, err = binary.ReadUvarint(c.r)
	}
	if err != nil {
		c.fail(err)
		return 0
	}
	return n
}

// codeInt encodes or decodes a signed integer.
func codeInt[T int16 | int32 | int64](c *codec, n *T) {
	// Use zigzag encoding, so that small negative numbers such as -1 take one byte too.
	u := c.uvarint(uint64(int64(*n)<<1 ^ int64(*n)>>63))
	if c.w != nil {
		return // Encoding must not write to the proposal, which others may be reading.
	}
	v := int64(u>>1) ^ -int64(u&1)
	*n = T(v)
	if int64(*n) != v {
		c.fail(fmt.Errorf("the number %d is out of range", v))
	}
}

// optionalInt encodes or decodes a number that may be nil.
func (c *codec) optionalInt(n **int64) {
	if c.w != nil {
		if *n == nil {
			c.uvarint(0)
			return
		}
		c.uvarint(1)
		codeInt(c, *n)
		return
	}
	if c.uvarint(0) > 0 && c.reserve(1, reflect.TypeFor[int64]().Size()) {
		*n = new(int64)
		codeInt(c, *n)
	}
}

func (c *codec) float(f *float64) {
	bits := c.uvarint(math.Float64bits(*f))
	if c.w != nil {
		return
	}
	*f = math.Float64frombits(bits)
	if math.IsNaN(*f) || math.IsInf(*f, 0) {
		c.fail(errors.New("it has a floating-point number that is NaN or infinite"))
	}
}

func (c *codec) flag(b *bool) {
	var n uint64
	if *b {
		n = 1
	}
	n = c.uvarint(n)
	if c.r != nil {
		*b = n > 0
	}
}

// time encodes or decodes a time with millisecond precision.
func (c *codec) time(t *time.Time) {
	at := t.UnixMilli()
	codeInt(c, &at)
	if c.r != nil {
		*t = time.UnixMilli(at).UTC()
	}
}

// text encodes or decodes a string as its index in the string table. Indexes start at 1. A string that is not in the table
// yet is written as a 0, followed by its length and its bytes.
func (c *codec) text(s *string) {
	if c.w != nil {
		index := c.stringIndexes[*s]
		c.uvarint(index)
		if index == 0 {
			c.stringIndexes[*s] = uint64(len(c.stringIndexes) + 1)
			c.uvarint(uint64(len(*s)))
			if _, err := c.w.WriteString(*s); err != nil {
				c.fail(err)
			}
		}
		return
	}
	index := c.uvarint(0)
	switch {
	case c.err != nil:
	case index > uint64(len(c.stringTable)):
		c.fail(errors.New("it refers to a string that is not there"))
	case index > 0:
		*s = c.stringTable[index-1]
	default:
		if length := c.uvarint(0); c.reserve(length, 1) && c.reserve(1, reflect.TypeFor[string]().Size()) {
			decoded := make([]byte, length)
			if _, err := io.ReadFull(c.r, decoded); err != nil {
				c.fail(err)
				return
			}
			*s = string(decoded)
			c.stringTable = append(c.stringTable, *s)
		}
	}
}

// codeSlice encodes or decodes a slice as its length, followed by the elements. item encodes or decodes one element.
func codeSlice[T any](c *codec, items *[]T, item func(*T)) {
	n := c.uvarint(uint64(len(*items)))
	if c.w != nil {
		for i := range *items {
			item(&(*items)[i])
		}
		return
	}
	if !c.reserve(n, reflect.TypeFor[T]().Size()) || n == 0 {
		return
	}
	decoded := make([]T, n)
	for i := range decoded {
		item(&decoded[i])
		if c.err != nil {
			return
		}
	}
	*items = decoded
}

// mapEntryOverhead is roughly how many bytes a map needs for each entry, in addition to the key and the value.
const mapEntryOverhead = 16

// codeMap encodes or decodes a map as its length, followed by the entries sorted by key. key and value encode or decode the
// two parts of an entry.
func codeMap[K cmp.Ordered, V any](c *codec, entries *map[K]V, key func(*K), value func(*V)) {
	n := c.uvarint(uint64(len(*entries)))
	if c.w != nil {
		for _, k := range slices.Sorted(maps.Keys(*entries)) {
			v := (*entries)[k]
			key(&k)
			value(&v)
		}
		return
	}
	if !c.reserve(n, reflect.TypeFor[K]().Size()+reflect.TypeFor[V]().Size()+mapEntryOverhead) || n == 0 {
		return
	}
	decoded := map[K]V{}
	for range n {
		var k K
		var v V
		key(&k)
		value(&v)
		if c.err != nil {
			return
		}
		decoded[k] = v
	}
	*entries = decoded
}
