package volumerestarts

import (
	"fmt"
	"maps"
	"testing"

	"github.com/google/go-cmp/cmp"
	"k8s.io/apimachinery/pkg/types"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/volumes/podvolumes"
)

// creator makes pods from a pod set's entries, as Strimzi and admission do
// together.
type creator struct {
	cluster *Cluster
	// made counts the pods by name; given is the Secret that a new one gets.
	made  map[string]int
	given func(name string) string
}

// follow applies a decision, and recreates the pod as Strimzi would.
func (s *creator) follow(d Decision) {
	for _, r := range d.RestartAnnotations {
		o := s.cluster.Object(r.Owner)
		if text := r.Restarts.String(); text != "" {
			annotate(o, apiv1.AnnotationVolumeRestarts, text)
		} else {
			delete(o.GetAnnotations(), apiv1.AnnotationVolumeRestarts)
		}
	}
	for i := range s.cluster.Pods {
		p := &s.cluster.Pods[i]
		if d.Action != Wait && p.Name == d.Pod.Name {
			s.made[p.Name]++
			*p = pod(int(idOf(p)), s.given(p.Name))
			p.Live.UID = types.UID(fmt.Sprintf("%s-%d", p.Name, s.made[p.Name]))
		}
	}
}

func idOf(p *Pod) (n int64) {
	_, _ = fmt.Sscanf(p.Name, "c-brokers-%d", &n)
	return n
}

func TestEachPodIsRestartedAtMostOnceWhenItsVolumesChange(t *testing.T) {
	helps := func(name string) string { return "creds-" + name[len("c-brokers-"):] }
	tests := map[string]struct {
		pods  []Pod
		given func(string) string
		want  map[string]int
		// wantRecord is left at the end.
		wantRecord bool
	}{
		"all of them": {
			[]Pod{driftedPod(0), driftedPod(1), driftedPod(2)}, helps, map[string]int{"c-brokers-0": 1, "c-brokers-1": 1, "c-brokers-2": 1}, false,
		},
		"two that hang": {
			[]Pod{driftedPod(0), driftedPod(1, hangs), driftedPod(2, hangs)}, helps, map[string]int{"c-brokers-0": 1, "c-brokers-1": 1, "c-brokers-2": 1}, false,
		},
		"none": {
			[]Pod{upToDatePod(0), upToDatePod(1)}, helps, map[string]int{}, false,
		},
		"the first, for nothing": {
			[]Pod{driftedPod(0), driftedPod(1)}, func(string) string { return "old" }, map[string]int{"c-brokers-0": 1}, true,
		},
		"the second, for nothing": {
			[]Pod{driftedPod(0), driftedPod(1), driftedPod(2)}, func(name string) string {
				if name == "c-brokers-1" {
					return "old"
				}
				return helps(name)
			}, map[string]int{"c-brokers-0": 1, "c-brokers-1": 1}, true,
		},
	}
	for name, tc := range tests {
		t.Run(name, func(t *testing.T) {
			s := &creator{cluster: cluster(tc.pods...), made: map[string]int{}, given: tc.given}
			var last Decision
			for range 20 {
				last = Decide(s.cluster)
				s.follow(last)
			}
			if diff := cmp.Diff(tc.want, maps.Clone(s.made)); diff != "" {
				t.Errorf("restarts (-want +got):\n%s", diff)
			}
			if last.Writes() {
				t.Errorf("it goes on writing: %s, %v", last.Reason, last.RestartAnnotations)
			}
			if _, left := s.cluster.Owners.Kafka.Annotations[apiv1.AnnotationVolumeRestarts]; left != tc.wantRecord {
				t.Errorf("a record is left: %v, want %v", left, tc.wantRecord)
			}
		})
	}
}

// late makes the webhook give pods an outdated list the given number of times, and annotate them with that list's hash as
// usual.
func (s *creator) late(times int) {
	s.given = func(name string) string {
		if times--; times >= 0 {
			return "old"
		}
		return "creds-" + name[len("c-brokers-"):]
	}
}

func (s *creator) noteHashes(t *testing.T) {
	t.Helper()
	for _, p := range s.cluster.Pods {
		h, err := podvolumes.Hash(p.Live.Spec.Volumes[1:])
		if err != nil {
			t.Fatal(err)
		}
		annotate(p.Live, apiv1.AnnotationTemplatedVolumesHash, h)
	}
}

func TestPodIsRestartedTwiceIfTheWebhookMissedTheLatestChange(t *testing.T) {
	for name, tc := range map[string]struct {
		late int
		want map[string]int
		done bool
	}{
		"the webhook was late once":   {1, map[string]int{"c-brokers-0": 1, "c-brokers-1": 2, "c-brokers-2": 1}, true},
		"the webhook is late forever": {1000, map[string]int{"c-brokers-0": 2, "c-brokers-1": 1}, false},
	} {
		t.Run(name, func(t *testing.T) {
			s := &creator{cluster: cluster(driftedPod(0), driftedPod(1, hangs), driftedPod(2)), made: map[string]int{}}
			s.late(tc.late)
			var last Decision
			for range 50 {
				s.noteHashes(t)
				last = Decide(s.cluster)
				s.follow(last)
			}
			if diff := cmp.Diff(tc.want, s.made); diff != "" {
				t.Errorf("restarts (-want +got):\n%s", diff)
			}
			if done := last.Reason == "no pod has drifted"; done != tc.done || last.Writes() {
				t.Errorf("done %t, want %t; the last decision: %+v", done, tc.done, last)
			}
		})
	}
}
