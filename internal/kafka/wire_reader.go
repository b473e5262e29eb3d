package kafka

import (
	"github.com/twmb/franz-go/pkg/kbin"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// wireReader decodes the strings, arrays and tagged fields of a Kafka response. Their encoding depends on whether the version
// of the response is "flexible" (KIP-482): flexible versions write a length as a varint of the length plus one, and have
// tagged fields.
type wireReader struct {
	kbin.Reader
	flexible bool
}

// arrayLen returns the length of an array.
func (r *wireReader) arrayLen() int32 {
	if r.flexible {
		return r.CompactArrayLen()
	}
	return r.ArrayLen()
}

// stringBytes returns a string without copying it; null is empty.
func (r *wireReader) stringBytes() []byte {
	if r.flexible {
		return r.Span(max(0, int(r.Uvarint())-1))
	}
	return r.Span(max(0, int(r.Int16())))
}

// int32Array returns an array of 32-bit numbers; null is empty.
func (r *wireReader) int32Array() []int32 {
	list := kbin.Reader{Src: r.skipInt32Array()}
	numbers := make([]int32, len(list.Src)/4)
	for i := range numbers {
		numbers[i] = list.Int32()
	}
	return numbers
}

// skipInt32Array reads past an array of 32-bit numbers, and returns its raw bytes.
func (r *wireReader) skipInt32Array() []byte { return r.Span(4 * max(0, int(r.arrayLen()))) }

func (r *wireReader) skipTags() {
	if r.flexible {
		kmsg.SkipTags(&r.Reader)
	}
}
