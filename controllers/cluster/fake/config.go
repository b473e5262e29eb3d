package fake

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/sluice-kafka/sluice/internal/kafka"
	"github.com/sluice-kafka/sluice/internal/kafka/configdef"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// A broker's dynamic configs are kept in two maps. k.dynamicConfigs has the values that Kafka has accepted, and
// k.configsInEffect has the values that the broker uses and reports. They differ only while a test sets k.ApplyLate, which
// simulates brokers that are slow to pick up a change.

// minISRConfig cannot be set on individual brokers while eligible leader replicas (ELR, KIP-966) are enabled.
const minISRConfig = "min.insync.replicas"

// BrokerConfig implements Admin.
func (k *Kafka) BrokerConfig(ctx context.Context, id int32) (observed.Config, error) {
	err := k.lockAndRecordCall(ctx, Call{Name: fmt.Sprintf("BrokerConfig %d", id)})
	defer k.mu.Unlock()
	if err != nil {
		return nil, err
	}
	b, err := k.runningBroker(id)
	if err != nil {
		return nil, err
	}
	names := map[string]bool{}
	for _, n := range configdef.BrokerConfigNames() {
		if _, ok := configdef.Broker(b.version, n); ok {
			names[n] = true
		}
	}
	for _, configs := range []map[string]string{b.staticConfigs, k.defaultConfigs, k.configsInEffect[id]} {
		for n := range configs {
			names[n] = true
		}
	}
	entries := observed.Config{}
	for n := range names {
		entries[n] = k.configEntry(b, id, n)
	}
	return entries, nil
}

// configEntry returns a broker's config as DescribeConfigs reports it. Its synonyms are in Kafka's order of precedence
// (DynamicBrokerConfig): the broker's dynamic value, the cluster-wide value, the properties file, and Kafka's default.
func (k *Kafka) configEntry(b *broker, id int32, name string) observed.ConfigEntry {
	var e observed.ConfigEntry
	definition, known := configdef.Broker(b.version, name)
	e.Sensitive = known && definition.Type == configdef.Password
	e.ReadOnly = known && definition.Update == configdef.ReadOnly
	add := func(value string, source observed.ConfigSource, ok bool) {
		if ok {
			e.Synonyms = append(e.Synonyms, observed.ConfigSynonym{Name: name, Value: value, Source: source})
		}
	}
	value, ok := k.configsInEffect[id][name]
	add(value, observed.SourceBroker, ok)
	value, ok = k.defaultConfigs[name]
	add(value, observed.SourceClusterWide, ok)
	value, ok = b.staticConfigs[name]
	add(value, observed.SourceStatic, ok)
	if known && definition.Default != nil {
		add(*definition.Default, observed.SourceKafkaDefault, true)
	}
	if len(e.Synonyms) > 0 {
		e.Value = e.Synonyms[0].Value
	}
	return e
}

// DefaultConfig implements Admin.
func (k *Kafka) DefaultConfig(ctx context.Context) (observed.Config, error) {
	err := k.lockAndRecordCall(ctx, Call{Name: "DefaultConfig"})
	defer k.mu.Unlock()
	if err == nil {
		err = k.requireRunningBroker()
	}
	entries := observed.Config{}
	for name, value := range k.defaultConfigs {
		entries[name] = observed.ConfigEntry{Value: value, Synonyms: []observed.ConfigSynonym{
			{Name: name, Value: value, Source: observed.SourceClusterWide},
		}}
	}
	return entries, err
}

// AlterBrokerConfig implements Admin.
func (k *Kafka) AlterBrokerConfig(ctx context.Context, id int32, ops []kafka.ConfigOp) error {
	err := k.lockAndRecordCall(ctx, Call{Name: fmt.Sprintf("AlterBrokerConfig %d", id), Detail: describeOps(ops)})
	defer k.mu.Unlock()
	if err != nil {
		return err
	}
	b, err := k.runningBroker(id)
	if err != nil {
		return err
	}
	for _, op := range ops {
		if err := k.validateConfig(b, op); err != nil {
			return err
		}
	}
	for _, op := range ops {
		if op.Delete {
			delete(k.dynamicConfigs[id], op.Name)
		} else {
			k.setDynamicConfig(id, op.Name, op.Value)
		}
	}
	if !k.ApplyLate {
		k.applyDynamicConfigs(id)
	}
	return nil
}

// validateConfig returns an error for a config change that a real broker would refuse.
func (k *Kafka) validateConfig(b *broker, op kafka.ConfigOp) error {
	definition, known := configdef.Broker(b.version, op.Name)
	switch {
	case k.Refused[op.Name]:
		return invalidConfig("refused: " + op.Name)
	case op.Name == cordonedLogDirsConfig && known:
		return k.validateCordon(b, op)
	case op.Name == minISRConfig && k.elrEnabled:
		return invalidConfig("broker-level min.insync.replicas is not allowed with ELR")
	case known && definition.Update == configdef.ReadOnly:
		return invalidRequest("cannot update these configs dynamically: " + op.Name)
	}
	return nil
}

func (k *Kafka) validateCordon(b *broker, op kafka.ConfigOp) error {
	if k.metadataLevel() < cordonLevel {
		return invalidConfig("cordoned.log.dirs requires metadata.version >= 4.3-IV0")
	}
	if op.Delete || op.Value == "" || op.Value == "*" {
		return nil
	}
	for _, dir := range strings.Split(op.Value, ",") {
		if !slices.Contains(b.logDirs, dir) {
			return invalidRequest("no such log directory: " + dir)
		}
	}
	return nil
}

// AlterDefaultConfig implements Admin.
func (k *Kafka) AlterDefaultConfig(ctx context.Context, ops []kafka.ConfigOp) error {
	err := k.lockAndRecordCall(ctx, Call{Name: "AlterDefaultConfig", Detail: describeOps(ops)})
	defer k.mu.Unlock()
	if err == nil {
		err = k.requireRunningBroker()
	}
	if err != nil {
		return err
	}
	for _, op := range ops {
		if err := k.validateDefault(op); err != nil {
			return err
		}
	}
	for _, op := range ops {
		if op.Delete {
			delete(k.defaultConfigs, op.Name)
		} else {
			k.defaultConfigs[op.Name] = op.Value
		}
	}
	return nil
}

// validateDefault returns an error for a change of the cluster-wide defaults that real brokers would refuse.
func (k *Kafka) validateDefault(op kafka.ConfigOp) error {
	switch {
	case k.Refused[op.Name]:
		return invalidConfig("refused: " + op.Name)
	case op.Name == cordonedLogDirsConfig:
		return invalidRequest("cordoned.log.dirs is per broker")
	case op.Name == minISRConfig && k.elrEnabled && op.Delete:
		return invalidConfig("the cluster's min.insync.replicas cannot be removed with ELR")
	}
	for _, id := range k.registeredIDs() {
		if definition, known := configdef.Broker(k.brokers[id].version, op.Name); known && definition.Update != configdef.ClusterWide {
			return invalidRequest("cannot update these configs at the default cluster level: " + op.Name)
		}
	}
	return nil
}

// ClearBrokerConfig implements Admin. It also works for a stopped broker, because in real Kafka the active controller answers
// the request. The recorded call lists only the configs that were actually set.
func (k *Kafka) ClearBrokerConfig(ctx context.Context, id int32, names []string) error {
	k.mu.Lock()
	var cleared []kafka.ConfigOp
	for _, n := range names {
		if _, set := k.dynamicConfigs[id][n]; set {
			cleared = append(cleared, kafka.ConfigOp{Name: n, Delete: true})
		}
	}
	k.mu.Unlock()
	detail := describeOps(cleared)
	if detail == "" {
		detail = "nothing was set"
	}
	err := k.lockAndRecordCall(ctx, Call{Name: fmt.Sprintf("ClearBrokerConfig %d", id), Detail: detail})
	defer k.mu.Unlock()
	if err != nil {
		return err
	}
	if b := k.brokers[id]; b == nil || !b.registered {
		return notRegistered(id)
	}
	refused := &kafka.RefusedOptionsError{Broker: id, Options: map[string]error{}}
	for _, n := range names {
		if k.Refused[n] || n == minISRConfig && k.elrEnabled {
			refused.Options[n] = invalidConfig("refused: " + n)
			continue
		}
		delete(k.dynamicConfigs[id], n)
	}
	k.applyDynamicConfigs(id)
	if len(refused.Options) > 0 {
		return refused
	}
	return nil
}
