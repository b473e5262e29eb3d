package kafka

import (
	"fmt"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestConsumerAssignmentOfAnUnknownVersionIsDecodedUnlessMalformed(t *testing.T) {
	newer := kmsg.ConsumerMemberAssignment{Version: 99, Topics: []kmsg.ConsumerMemberAssignmentTopic{{Topic: "a", Partitions: []int32{3, 1}}}}
	written := string(newer.AppendTo(nil))
	for bytes, want := range map[string]string{
		written + "more fields":    "[{a 3} {a 1}]",
		written[:len(written)-5]:   "[]",
		"":                         "[]",
		"\x00\x00\x7f\xff\xff\xff": "[]",
		`{"master": "a"}`:          "[]",
	} {
		if got := fmt.Sprint(decodeClassicAssignment([]byte(bytes))); got != want {
			t.Errorf("%q: %s, want %s", bytes, got, want)
		}
	}
}
