// Package fake holds a Kafka cluster for tests of the cluster controller. It has
// brokers that are started and stopped, replicas that a test moves, and answers
// like the real client does. It records every call and fails on demand.
package fake

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// Kafka is a cluster. It can be used concurrently.
type Kafka struct {
	mu         sync.Mutex
	brokers    map[int32]*broker
	dynamic    map[int32]map[string]string // by broker; it outlives a registration
	defaults   map[string]string
	partitions []observed.Partition
	clusterID  string
	metadata   string
	elr        bool
	quorum     observed.Quorum
	calls      []Call
	wrong      []string

	// Now returns the time of the controllers' clock.
	Now func() time.Time
	// Unreachable fails every call until it is nil.
	Unreachable error
	// CallErrs fails calls until removed. The keys are calls up to the first parenthesis:
	// "AlterBrokerConfig 3".
	CallErrs map[string]error
	// Refused options fail the whole call that sets or deletes them.
	Refused map[string]bool
	// OfflineLogDirs are those whose disks failed, by broker.
	OfflineLogDirs map[int32][]string
	// MinISR of topics that have their own; others use that of the brokers.
	MinISR map[string]int
	// BeforeWrite, if set, is called before each call that changes something. Its error fails the
	// call.
	BeforeWrite func(Call) error
	// ApplyLate delays dynamic options until ApplyNow is called: Kafka answers when the controller
	// has written a change, and a broker may apply it later.
	ApplyLate bool
	applied   map[int32]map[string]string
	bytes     int64
}

// GrowTo sets the size of each replica, in bytes.
func (k *Kafka) GrowTo(bytes int64) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.bytes = bytes
}

// broker is a running or stopped broker.
type broker struct {
	version    string
	static     map[string]string
	logDirs    []string
	rack       string
	running    bool
	registered bool
	starts     int
}

// New returns an empty cluster. Format formats its disks.
func New() *Kafka {
	return &Kafka{
		brokers: map[int32]*broker{}, dynamic: map[int32]map[string]string{}, defaults: map[string]string{},
		applied: map[int32]map[string]string{},
		Now:     time.Now, CallErrs: map[string]error{}, Refused: map[string]bool{}, MinISR: map[string]int{},
	}
}

// Format sets the cluster ID and the metadata version, unless they are set.
func (k *Kafka) Format(clusterID, metadataVersion string) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.clusterID == "" {
		k.clusterID, k.metadata = clusterID, metadataVersion
	}
}

// Start starts a broker with the contents of its properties file, and registers it.
func (k *Kafka) Start(id int32, version, file string) {
	k.mu.Lock()
	defer k.mu.Unlock()
	b := k.brokers[id]
	if b == nil {
		b = &broker{}
		k.brokers[id] = b
	}
	b.static = options(file)
	b.logDirs = strings.Split(b.static["log.dirs"], ",")
	b.version, b.rack = version, b.static["broker.rack"]
	b.running, b.registered = true, true
	b.starts++
	k.apply(id)
	for i := range k.partitions {
		p := &k.partitions[i]
		if slices.Contains(p.Replicas, id) && !slices.Contains(p.InSync, id) {
			p.InSync = append(p.InSync, id)
		}
		if p.Leader < 0 && slices.Contains(p.InSync, id) {
			p.Leader = id
		}
	}
}

// options reads a properties file as the operator writes it.
func options(file string) map[string]string {
	read := map[string]string{}
	for line := range strings.Lines(file) {
		name, value, ok := strings.Cut(strings.TrimSpace(line), "=")
		if ok && !strings.HasPrefix(name, "#") {
			read[strings.TrimSpace(name)] = strings.TrimSpace(value)
		}
	}
	return read
}

// Stop stops a broker, which is then fenced.
func (k *Kafka) Stop(id int32) {
	k.mu.Lock()
	defer k.mu.Unlock()
	b := k.brokers[id]
	if b == nil {
		return
	}
	b.running = false
	for i := range k.partitions {
		p := &k.partitions[i]
		if len(p.InSync) > 1 {
			p.InSync = slices.DeleteFunc(slices.Clone(p.InSync), func(r int32) bool { return r == id })
		}
		if p.Leader == id {
			p.Leader = -1
			if i := slices.IndexFunc(p.InSync, func(r int32) bool { return r != id }); i >= 0 {
				p.Leader = p.InSync[i]
			}
		}
	}
}

// Starts returns how often a broker was started.
func (k *Kafka) Starts(id int32) int {
	k.mu.Lock()
	defer k.mu.Unlock()
	if b := k.brokers[id]; b != nil {
		return b.starts
	}
	return 0
}

// Registered returns the registered brokers.
func (k *Kafka) Registered() []int32 {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.registered()
}

func (k *Kafka) registered() []int32 {
	var ids []int32
	for _, id := range slices.Sorted(maps.Keys(k.brokers)) {
		if k.brokers[id].registered {
			ids = append(ids, id)
		}
	}
	return ids
}

// SetQuorum sets the controllers, the active one first. All are caught up.
func (k *Kafka) SetQuorum(ids ...int32) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.quorum = observed.Quorum{Leader: ids[0]}
	for _, id := range slices.Sorted(slices.Values(ids)) {
		k.quorum.Voters = append(k.quorum.Voters, observed.Voter{ID: id, LogEndOffset: 1})
	}
}

// SetMetadataVersion finalizes a metadata version.
func (k *Kafka) SetMetadataVersion(version string) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.metadata = version
}

// SetELR switches KIP-966's feature on or off.
func (k *Kafka) SetELR(on bool) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.elr = on
}

// Dynamic returns a copy of the dynamic options of a broker, registered or not.
func (k *Kafka) Dynamic(id int32) map[string]string {
	k.mu.Lock()
	defer k.mu.Unlock()
	return maps.Clone(k.dynamic[id])
}

// Defaults returns a copy of the dynamic options of all brokers.
func (k *Kafka) Defaults() map[string]string {
	k.mu.Lock()
	defer k.mu.Unlock()
	return maps.Clone(k.defaults)
}

// SetDynamic sets an option on a broker, as somebody else would.
func (k *Kafka) SetDynamic(id int32, name, value string) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.set(id, name, value)
	k.apply(id)
}

func (k *Kafka) set(id int32, name, value string) {
	if k.dynamic[id] == nil {
		k.dynamic[id] = map[string]string{}
	}
	k.dynamic[id][name] = value
}

// ApplyNow applies the dynamic options of all brokers.
func (k *Kafka) ApplyNow() {
	k.mu.Lock()
	defer k.mu.Unlock()
	for id := range k.brokers {
		k.apply(id)
	}
}

func (k *Kafka) apply(id int32) { k.applied[id] = maps.Clone(k.dynamic[id]) }

// Wrong returns the requests that must never be made: to unregister a broker that still holds
// replicas, or whose dynamic options would remain.
func (k *Kafka) Wrong() []string {
	k.mu.Lock()
	defer k.mu.Unlock()
	return slices.Clone(k.wrong)
}

func (k *Kafka) recordWrong(format string, args ...any) {
	k.wrong = append(k.wrong, fmt.Sprintf(format, args...))
}
