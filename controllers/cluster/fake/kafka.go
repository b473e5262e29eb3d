// Package fake provides an in-memory Kafka cluster for tests of the cluster controller. Tests start and stop its brokers and
// move its replicas, and it answers like the real client. It records every call and fails on demand.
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

// Kafka is a fake Kafka cluster. It is safe for concurrent use.
type Kafka struct {
	mu              sync.Mutex
	brokers         map[int32]*broker
	dynamicConfigs  map[int32]map[string]string // dynamic configs by broker ID, which remain after the broker is unregistered
	defaultConfigs  map[string]string
	partitions      []observed.Partition
	clusterID       string
	metadataVersion string
	elrEnabled      bool
	quorum          observed.Quorum
	calls           []Call
	mistakes        []string

	// Now returns the current time, which Quorum reports as the time of each voter's last fetch.
	Now func() time.Time
	// Unreachable is returned by every call while it is not nil.
	Unreachable error
	// CallErrs has the errors that specific calls return, by Call.Name, such as "AlterBrokerConfig 3".
	CallErrs map[string]error
	// Refused is a set of config names. A call that sets or deletes one of these configs fails.
	Refused map[string]bool
	// OfflineLogDirs are the log directories whose disks have failed, by broker ID.
	OfflineLogDirs map[int32][]string
	// MinISR has min.insync.replicas by topic. Topics that are not listed use the brokers' value.
	MinISR map[string]int
	// BeforeWrite, if set, is called before each call that changes something. Its error fails the
	// call.
	BeforeWrite func(Call) error
	// ApplyLate keeps brokers from reporting changed dynamic configs until ApplyNow is called. It simulates real Kafka, which
	// answers as soon as the controller has written a change, possibly before the broker has applied the change.
	ApplyLate bool
	// configsInEffect has the dynamic configs that each broker has applied and reports. With ApplyLate, it lags behind
	// dynamicConfigs.
	configsInEffect map[int32]map[string]string
	// replicaBytes is the size of each replica.
	replicaBytes int64
}

// GrowTo makes every replica grow (or shrink) to the given size on disk. It adds no brokers or partitions.
func (k *Kafka) GrowTo(bytesPerReplica int64) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.replicaBytes = bytesPerReplica
}

// broker is a running or stopped broker.
type broker struct {
	version       string
	staticConfigs map[string]string
	logDirs       []string
	rack          string
	running       bool
	registered    bool
	startCount    int
}

// New returns a cluster without brokers. Call Format to give it an ID and a metadata version.
func New() *Kafka {
	return &Kafka{
		brokers: map[int32]*broker{}, dynamicConfigs: map[int32]map[string]string{}, defaultConfigs: map[string]string{},
		configsInEffect: map[int32]map[string]string{},
		Now:             time.Now, CallErrs: map[string]error{}, Refused: map[string]bool{}, MinISR: map[string]int{},
	}
}

// Format sets the cluster ID and the metadata version, as formatting the first disk does. Later calls change nothing.
func (k *Kafka) Format(clusterID, metadataVersion string) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.clusterID == "" {
		k.clusterID, k.metadataVersion = clusterID, metadataVersion
	}
}

// Start starts a broker with the contents of its properties file, and registers it.
func (k *Kafka) Start(id int32, version, propertiesFile string) {
	k.mu.Lock()
	defer k.mu.Unlock()
	b := k.brokers[id]
	if b == nil {
		b = &broker{}
		k.brokers[id] = b
	}
	b.staticConfigs = parseProperties(propertiesFile)
	b.logDirs = strings.Split(b.staticConfigs["log.dirs"], ",")
	b.version, b.rack = version, b.staticConfigs["broker.rack"]
	b.running, b.registered = true, true
	b.startCount++
	k.applyDynamicConfigs(id)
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

// parseProperties parses a properties file in the form that the operator writes.
func parseProperties(file string) map[string]string {
	properties := map[string]string{}
	for line := range strings.Lines(file) {
		name, value, ok := strings.Cut(strings.TrimSpace(line), "=")
		if ok && !strings.HasPrefix(name, "#") {
			properties[strings.TrimSpace(name)] = strings.TrimSpace(value)
		}
	}
	return properties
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
		return b.startCount
	}
	return 0
}

// Registered returns the registered brokers.
func (k *Kafka) Registered() []int32 {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.registeredIDs()
}

func (k *Kafka) registeredIDs() []int32 {
	var ids []int32
	for _, id := range slices.Sorted(maps.Keys(k.brokers)) {
		if k.brokers[id].registered {
			ids = append(ids, id)
		}
	}
	return ids
}

// SetQuorum sets the voters of the quorum. The first ID is the active controller, and all voters are caught up.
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
	k.metadataVersion = version
}

// SetELR turns eligible leader replicas (KIP-966) on or off.
func (k *Kafka) SetELR(on bool) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.elrEnabled = on
}

// Dynamic returns a copy of the dynamic configs of a broker, registered or not.
func (k *Kafka) Dynamic(id int32) map[string]string {
	k.mu.Lock()
	defer k.mu.Unlock()
	return maps.Clone(k.dynamicConfigs[id])
}

// Defaults returns a copy of the cluster-wide dynamic configs.
func (k *Kafka) Defaults() map[string]string {
	k.mu.Lock()
	defer k.mu.Unlock()
	return maps.Clone(k.defaultConfigs)
}

// SetDynamic sets a dynamic config on a broker, as an administrator would.
func (k *Kafka) SetDynamic(id int32, name, value string) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.setDynamicConfig(id, name, value)
	k.applyDynamicConfigs(id)
}

func (k *Kafka) setDynamicConfig(id int32, name, value string) {
	if k.dynamicConfigs[id] == nil {
		k.dynamicConfigs[id] = map[string]string{}
	}
	k.dynamicConfigs[id][name] = value
}

// ApplyNow applies the dynamic configs of all brokers.
func (k *Kafka) ApplyNow() {
	k.mu.Lock()
	defer k.mu.Unlock()
	for id := range k.brokers {
		k.applyDynamicConfigs(id)
	}
}

func (k *Kafka) applyDynamicConfigs(id int32) {
	k.configsInEffect[id] = maps.Clone(k.dynamicConfigs[id])
}

// Wrong returns what the operator did wrong: a message for each request that the operator must never have sent, such as
// unregistering a broker that still runs, holds replicas or has dynamic configs.
func (k *Kafka) Wrong() (mistakes []string) {
	k.mu.Lock()
	defer k.mu.Unlock()
	return slices.Clone(k.mistakes)
}

func (k *Kafka) recordMistake(format string, args ...any) {
	k.mistakes = append(k.mistakes, fmt.Sprintf(format, args...))
}
