package kafka

import (
	"github.com/twmb/franz-go/pkg/kbin"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// wireReader reads the types whose form differs in the flexible versions of the protocol (KIP-482).
type wireReader struct {
	kbin.Reader
	flexible bool
}

// count returns the length of an array.
func (r *wireReader) count() int32 {
	if r.flexible {
		return r.CompactArrayLen()
	}
	return r.ArrayLen()
}

// text returns a string without copying it; null is empty.
func (r *wireReader) text() []byte {
	if r.flexible {
		return r.Span(max(0, int(r.Uvarint())-1))
	}
	return r.Span(max(0, int(r.Int16())))
}

// numbers returns an array of 32-bit numbers; null is empty.
func (r *wireReader) numbers() []int32 {
	list := kbin.Reader{Src: r.skipNumbers()}
	numbers := make([]int32, len(list.Src)/4)
	for i := range numbers {
		numbers[i] = list.Int32()
	}
	return numbers
}

// skipNumbers reads past an array of 32-bit numbers, and returns its raw bytes.
func (r *wireReader) skipNumbers() []byte { return r.Span(4 * max(0, int(r.count()))) }

func (r *wireReader) skipTags() {
	if r.flexible {
		kmsg.SkipTags(&r.Reader)
	}
}
