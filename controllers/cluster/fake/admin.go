package fake

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/sluice-kafka/sluice/internal/kafka"
	"github.com/sluice-kafka/sluice/internal/kafka/configdef"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// This file implements the cluster controller's admin client interface, connection.Admin, on the fake Kafka. The methods for
// configs are in config.go.

// Call records one call to the fake.
type Call struct {
	// Name is the method's name, followed by the broker ID if the call is about one broker: "AlterBrokerConfig 3".
	Name string
	// Detail is what the call changes; empty if it only reads.
	Detail string
	// Requests is how many requests the real client would send to Kafka for this call.
	Requests int
}

// String formats the call for comparison in tests.
func (c Call) String() string {
	if c.Detail == "" {
		return c.Name
	}
	return c.Name + " (" + c.Detail + ")"
}

// Calls returns the calls since the last TakeCalls.
func (k *Kafka) Calls() []Call {
	k.mu.Lock()
	defer k.mu.Unlock()
	return slices.Clone(k.calls)
}

// TakeCalls returns the recorded calls, and forgets them.
func (k *Kafka) TakeCalls() []Call {
	k.mu.Lock()
	defer k.mu.Unlock()
	calls := k.calls
	k.calls = nil
	return calls
}

// TakeWrites is like TakeCalls, but returns only the calls that change something.
func (k *Kafka) TakeWrites() []string {
	var writes []string
	for _, c := range k.TakeCalls() {
		if c.Detail != "" {
			writes = append(writes, c.String())
		}
	}
	return writes
}

// lockAndRecordCall records a call, and returns the error that the test has configured for it, if any. It always returns with
// k.mu locked, and the caller must unlock it.
func (k *Kafka) lockAndRecordCall(ctx context.Context, c Call) error {
	if c.Requests == 0 {
		c.Requests = 1
	}
	var hookErr error
	if k.BeforeWrite != nil && c.Detail != "" {
		hookErr = k.BeforeWrite(c)
	}
	k.mu.Lock()
	if hookErr != nil {
		return hookErr
	}
	k.calls = append(k.calls, c)
	switch {
	case ctx.Err() != nil:
		return ctx.Err()
	case k.Unreachable != nil:
		return k.Unreachable
	}
	return k.CallErrs[c.Name]
}

// requireRunningBroker fails if no broker can answer.
func (k *Kafka) requireRunningBroker() error {
	for _, b := range k.brokers {
		if b.running {
			return nil
		}
	}
	return fmt.Errorf("%w: no broker is running", kafka.ErrUnreachable)
}

// runningBroker returns a broker, or an error if the broker is not running.
func (k *Kafka) runningBroker(id int32) (*broker, error) {
	if b := k.brokers[id]; b != nil && b.running {
		return b, nil
	}
	return nil, fmt.Errorf("%w: broker %d is not running", kafka.ErrUnreachable, id)
}

func kafkaError(code int16, name, message string) error {
	return &kafka.Error{Code: code, Name: name, Message: message}
}

// These functions return errors with the codes of Kafka's protocol (org.apache.kafka.common.protocol.Errors).
func invalidConfig(message string) error  { return kafkaError(40, "INVALID_CONFIG", message) }
func invalidRequest(message string) error { return kafkaError(42, "INVALID_REQUEST", message) }
func notRegistered(id int32) error {
	return kafkaError(102, "BROKER_ID_NOT_REGISTERED", fmt.Sprintf("broker ID %d is not registered", id))
}

// Close implements Admin.
func (k *Kafka) Close() {}

// DescribeCluster implements Admin. It returns the cluster ID and the registered brokers.
func (k *Kafka) DescribeCluster(ctx context.Context) (observed.Registration, error) {
	err := k.lockAndRecordCall(ctx, Call{Name: "DescribeCluster"})
	defer k.mu.Unlock()
	if err == nil {
		err = k.requireRunningBroker()
	}
	if err != nil {
		return observed.Registration{}, err
	}
	r := observed.Registration{ClusterID: k.clusterID}
	for _, id := range k.registeredIDs() {
		b := k.brokers[id]
		r.Brokers = append(r.Brokers, observed.Broker{ID: id, Rack: b.rack, Fenced: !b.running})
	}
	return r, nil
}

// Features implements Admin.
func (k *Kafka) Features(ctx context.Context) (observed.Features, error) {
	err := k.lockAndRecordCall(ctx, Call{Name: "Features"})
	defer k.mu.Unlock()
	if err == nil {
		err = k.requireRunningBroker()
	}
	return observed.Features{
		MetadataVersion: k.metadataVersion, MetadataLevel: k.metadataLevel(), EligibleLeaderReplicas: k.elrEnabled,
	}, err
}

// Partitions implements Admin.
func (k *Kafka) Partitions(ctx context.Context) ([]observed.Partition, error) {
	err := k.lockAndRecordCall(ctx, Call{Name: "Partitions", Requests: 2})
	defer k.mu.Unlock()
	if err == nil {
		err = k.requireRunningBroker()
	}
	all := make([]observed.Partition, 0, len(k.partitions))
	for _, p := range k.partitions {
		p.Replicas, p.InSync = slices.Clone(p.Replicas), slices.Clone(p.InSync)
		p.Adding, p.Removing = slices.Clone(p.Adding), slices.Clone(p.Removing)
		all = append(all, p)
	}
	return all, err
}

// LogDirs implements Admin.
func (k *Kafka) LogDirs(ctx context.Context, id int32) ([]observed.LogDir, error) {
	err := k.lockAndRecordCall(ctx, Call{Name: fmt.Sprintf("LogDirs %d", id)})
	defer k.mu.Unlock()
	if err != nil {
		return nil, err
	}
	b, err := k.runningBroker(id)
	if err != nil {
		return nil, err
	}
	cordonedDirs := k.cordonedDirs(id)
	dirs := make([]observed.LogDir, 0, len(b.logDirs))
	for i, path := range b.logDirs {
		d := observed.LogDir{Path: path, Cordoned: cordonedDirs[path]}
		if slices.Contains(k.OfflineLogDirs[id], path) {
			dirs = append(dirs, observed.LogDir{Path: path, Offline: true})
			continue
		}
		if i == 0 {
			d.Replicas = int64(k.replicasOn(id))
			d.Bytes = d.Replicas * k.replicaBytes
		}
		dirs = append(dirs, d)
	}
	return dirs, nil
}

// Quorum implements Admin.
func (k *Kafka) Quorum(ctx context.Context) (observed.Quorum, error) {
	err := k.lockAndRecordCall(ctx, Call{Name: "Quorum"})
	defer k.mu.Unlock()
	q := observed.Quorum{Leader: k.quorum.Leader, Voters: slices.Clone(k.quorum.Voters)}
	for i := range q.Voters {
		q.Voters[i].LastCaughtUp, q.Voters[i].LastFetch = k.Now(), k.Now()
	}
	return q, err
}

// MinInSyncReplicas implements Admin.
func (k *Kafka) MinInSyncReplicas(ctx context.Context, topics []string) (map[string]int, error) {
	err := k.lockAndRecordCall(ctx, Call{Name: "MinInSyncReplicas"})
	defer k.mu.Unlock()
	clusterMinISR := k.defaultConfigs[minISRConfig]
	for _, id := range k.registeredIDs() {
		clusterMinISR = cmp.Or(clusterMinISR, k.brokers[id].staticConfigs[minISRConfig])
	}
	minISRByTopic := map[string]int{}
	for _, t := range topics {
		minISRByTopic[t] = 1
		if n, err := strconv.Atoi(clusterMinISR); err == nil {
			minISRByTopic[t] = n
		}
		if n := k.MinISR[t]; n > 0 {
			minISRByTopic[t] = n
		}
	}
	return minISRByTopic, err
}

// UnregisterBroker implements Admin.
func (k *Kafka) UnregisterBroker(ctx context.Context, id int32) error {
	err := k.lockAndRecordCall(ctx, Call{Name: fmt.Sprintf("UnregisterBroker %d", id), Detail: "remove the registration"})
	defer k.mu.Unlock()
	if err != nil {
		return err
	}
	b := k.brokers[id]
	if b == nil || !b.registered {
		return nil // the real client also treats an unknown broker as success
	}
	if n := k.replicasOn(id); n > 0 {
		k.recordMistake("broker %d was unregistered with %d replicas on it", id, n)
	}
	if b.running {
		k.recordMistake("broker %d was unregistered while it ran", id)
	}
	if len(k.dynamicConfigs[id]) > 0 {
		k.recordMistake("broker %d was unregistered with %v set on it", id, slices.Sorted(maps.Keys(k.dynamicConfigs[id])))
	}
	b.registered = false
	return nil
}

// UpdateMetadataVersion implements Admin.
func (k *Kafka) UpdateMetadataVersion(ctx context.Context, version string) error {
	err := k.lockAndRecordCall(ctx, Call{Name: "UpdateMetadataVersion", Detail: version})
	defer k.mu.Unlock()
	if err != nil {
		return err
	}
	if configdef.CompareMetadataVersions(version, k.metadataVersion) < 0 {
		return kafkaError(95, "INVALID_UPDATE_VERSION", "a metadata version cannot be lowered")
	}
	for _, id := range k.registeredIDs() {
		r, _, ok := configdef.ReleaseOf(k.brokers[id].version)
		if !ok || !r.SupportsMetadataVersion(version) {
			return kafkaError(95, "INVALID_UPDATE_VERSION", fmt.Sprintf("broker %d does not support %s", id, version))
		}
	}
	k.metadataVersion = version
	return nil
}

// describeOps formats changes for comparison in tests.
func describeOps(ops []kafka.ConfigOp) string {
	texts := make([]string, 0, len(ops))
	for _, op := range ops {
		if op.Delete {
			texts = append(texts, "DELETE "+op.Name)
		} else {
			texts = append(texts, "SET "+op.Name+"="+op.Value)
		}
	}
	slices.Sort(texts)
	return strings.Join(texts, ", ")
}

// SetServers implements Admin.
func (k *Kafka) SetServers(_, _ []string) error { return nil }
