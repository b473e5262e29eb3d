// Package deletionhold remembers when the deletion of a Kafka was refused. kubectl, Helm and Argo CD continue after a refusal,
// and delete the cluster's KafkaTopics too. With the Kafka gone, the topics would have stayed on the disks, but now the brokers
// still run and would delete them. So for a while after the refusal, the topics of that Kafka are held: admission refuses
// their deletion, and the topic controller does not carry it out.
//
// The operator's pods share the times through one Lease, which has an annotation for each Kafka.
package deletionhold

import (
	"context"
	"fmt"
	"maps"
	"strings"
	"sync"
	"time"

	coordinationv1 "k8s.io/api/coordination/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/util/retry"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

const (
	// LeaseName is the name of the Lease, in the operator's namespace. The operator creates the Lease, because Argo CD ignores
	// Leases in a chart by default.
	LeaseName = "sluice-refused-deletions"
	// Duration is how long the topics are held after a refusal.
	Duration = 10 * time.Minute
	// keepRecordsFor is longer than Duration, because the topic controller may see a deletion late, as after an outage.
	keepRecordsFor = 24 * time.Hour
	// annotationPrefix is followed by the Kafka's UID. The annotation's value is the time of the last refusal.
	annotationPrefix = "kafka-"
)

// Holds has the time of the last refused deletion, by the UID of the Kafka.
type Holds map[types.UID]time.Time

// Until returns the time at which the hold on a Kafka's topics ends. That is long ago if there was no refusal.
func (h Holds) Until(kafka types.UID) time.Time { return h[kafka].Add(Duration) }

// add keeps the later refusal of each Kafka, and returns h.
func (h Holds) add(others Holds) Holds {
	for uid, refusedAt := range others {
		if refusedAt.After(h[uid]) {
			h[uid] = refusedAt
		}
	}
	return h
}

// Store reads and writes the Lease.
type Store struct {
	reader client.Reader
	writer client.Writer
	lease  types.NamespacedName

	writing, mu sync.Mutex
	// unwritten has the refusals that are not in the Lease yet, and is guarded by mu. They already count in this process.
	unwritten Holds
}

// New returns a Store, or nil if lease has no name. reader must read from the API server instead of a cache, because the
// deletion of a topic follows the refusal within milliseconds.
func New(reader client.Reader, writer client.Writer, lease types.NamespacedName) *Store {
	if lease.Name == "" {
		return nil
	}
	return &Store{reader: reader, writer: writer, lease: lease, unwritten: Holds{}}
}

// Record stores that the deletion of a Kafka was refused. Simultaneous calls take turns, and the first writes for all of them.
func (s *Store) Record(ctx context.Context, kafka types.UID, now time.Time) error {
	s.mu.Lock()
	s.unwritten.add(Holds{kafka: now})
	s.mu.Unlock()
	s.writing.Lock()
	defer s.writing.Unlock()
	isRace := func(err error) bool { return apierrors.IsConflict(err) || apierrors.IsAlreadyExists(err) }
	// Only the operator's other pods can still cause a conflict.
	backoff := wait.Backoff{Steps: 30, Duration: 10 * time.Millisecond, Jitter: 5}
	if err := retry.OnError(backoff, isRace, func() error { return s.write(ctx, now) }); err != nil {
		return fmt.Errorf("writing the Lease %s: %w", s.lease, err)
	}
	return nil
}

func (s *Store) write(ctx context.Context, now time.Time) error {
	s.mu.Lock()
	pending := maps.Clone(s.unwritten)
	s.mu.Unlock()
	if len(pending) == 0 {
		return nil
	}
	lease, err := s.get(ctx)
	if err != nil {
		return err
	}
	for uid, refusedAt := range holdsIn(lease).add(pending) {
		metav1.SetMetaDataAnnotation(&lease.ObjectMeta, annotationPrefix+string(uid), refusedAt.UTC().Format(time.RFC3339))
		if now.Sub(refusedAt) > keepRecordsFor {
			delete(lease.Annotations, annotationPrefix+string(uid))
		}
	}
	if lease.ResourceVersion == "" {
		err = s.writer.Create(ctx, lease)
	} else {
		err = s.writer.Update(ctx, lease)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	maps.DeleteFunc(s.unwritten, func(uid types.UID, refusedAt time.Time) bool { return err == nil && refusedAt.Equal(pending[uid]) })
	return err
}

// Read returns the recorded refusals.
func (s *Store) Read(ctx context.Context) (Holds, error) {
	s.mu.Lock()
	unwritten := maps.Clone(s.unwritten) // first, because a write moves them to the Lease
	s.mu.Unlock()
	lease, err := s.get(ctx)
	if err != nil {
		return nil, fmt.Errorf("reading the Lease %s: %w", s.lease, err)
	}
	return holdsIn(lease).add(unwritten), nil
}

// get returns the stored Lease, or a new one if there is none.
func (s *Store) get(ctx context.Context) (*coordinationv1.Lease, error) {
	lease := &coordinationv1.Lease{}
	err := s.reader.Get(ctx, s.lease, lease)
	lease.Namespace, lease.Name = s.lease.Namespace, s.lease.Name
	return lease, client.IgnoreNotFound(err)
}

func holdsIn(lease *coordinationv1.Lease) Holds {
	holds := Holds{}
	for key, value := range lease.Annotations {
		uid, isRecord := strings.CutPrefix(key, annotationPrefix)
		if refusedAt, err := time.Parse(time.RFC3339, value); isRecord && err == nil {
			holds[types.UID(uid)] = refusedAt
		}
	}
	return holds
}
