package facts_test

import (
	"testing"
	"time"

	"github.com/sluice-kafka/sluice/internal/cluster/facts"
)

func TestDiskUsageIsPublishedImmediatelyOnlyIfItChangesSignificantly(t *testing.T) {
	t.Parallel()
	with := func(v facts.Volume, after time.Duration) facts.Cluster {
		return facts.Cluster{ObservedAt: now.Add(after), Brokers: []facts.Broker{{Volumes: []facts.Volume{v}}}}
	}
	stored := encode(t, with(facts.Volume{Bytes: 100e9, Used: 100e9, Capacity: 1000e9}, 0))
	for name, tc := range map[string]struct {
		volume facts.Volume
		after  time.Duration
		want   bool
	}{
		"nothing changes for an hour":           {facts.Volume{Bytes: 100e9, Used: 100e9, Capacity: 1000e9}, time.Hour, false},
		"only the metadata log grows":           {facts.Volume{Bytes: 100e9, Used: 101e9, Capacity: 1000e9}, time.Hour, false},
		"the replicas grow a little":            {facts.Volume{Bytes: 104e9, Used: 104e9, Capacity: 1000e9}, time.Minute, false},
		"they have grown a little for long":     {facts.Volume{Bytes: 104e9, Used: 104e9, Capacity: 1000e9}, 10 * time.Minute, true},
		"the replicas shrink much":              {facts.Volume{Bytes: 94e9, Used: 94e9, Capacity: 1000e9}, time.Minute, true},
		"other data fills the disk":             {facts.Volume{Bytes: 100e9, Used: 120e9, Capacity: 1000e9}, time.Minute, true},
		"the disk was enlarged":                 {facts.Volume{Bytes: 100e9, Used: 100e9, Capacity: 2000e9}, time.Minute, true},
		"the volume has got an empty partition": {facts.Volume{Replicas: 1, Bytes: 100e9, Used: 100e9, Capacity: 1000e9}, time.Minute, true},
	} {
		if got := facts.WorthWriting(encode(t, with(tc.volume, tc.after)), stored); got != tc.want {
			t.Errorf("%s: got %t", name, got)
		}
	}
}
