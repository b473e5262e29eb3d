package stub

import (
	"context"
	"encoding/json"
	"maps"
	"net/http"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
)

// optimize plans with Sluice's planner, but without its knowledge of cordons.
func (s *Server) optimize(ctx context.Context, r *http.Request, t *task) answer {
	query := r.URL.Query()
	execute := query.Get("dryrun") == "false"
	if execute && s.current != nil {
		return recorded("refused-execution-in-progress")
	}
	snapshot, err := proposal.Observe(ctx, s.Kafka, proposal.ObserveOptions{})
	if err != nil {
		return failure(err.Error())
	}
	restrict(snapshot, ids(query.Get("destination_broker_ids")))
	op := operation(r, snapshot)
	if name := s.objection(op, snapshot); name != "" {
		return recorded(name)
	}
	p, err := proposal.Make(snapshot, op)
	if err != nil {
		return failure("java.lang.IllegalArgumentException: " + err.Error())
	}
	if execute && len(p.Steps) > 0 {
		s.execute(ctx, t, p, snapshot, query)
	}
	return s.describe(p, query.Get("verbose") == "true")
}

func restrict(snapshot *proposal.Snapshot, destinations []int32) {
	for i := range snapshot.Brokers {
		b := &snapshot.Brokers[i]
		b.Cordoned, b.Excluded = false, len(destinations) > 0 && !slices.Contains(destinations, b.ID)
		for j := range b.LogDirs {
			b.LogDirs[j].Cordoned = false
		}
	}
}

// objection returns the recorded refusal of an operation, if the operation must be refused.
func (s *Server) objection(op placement.Operation, snapshot *proposal.Snapshot) string {
	if s.fault.Refusal != "" && (s.fault.RefusedTopic == "" || op.Factors[s.fault.RefusedTopic] > 0) {
		return s.fault.Refusal
	}
	for _, id := range op.Brokers {
		if !slices.ContainsFunc(snapshot.Brokers, func(b proposal.BrokerSnapshot) bool { return b.ID == id }) {
			return "refused-unknown-broker-add"
		}
	}
	for _, factor := range op.Factors {
		if int(factor) > len(snapshot.Brokers) {
			return "topic-configuration-rf-too-high"
		}
	}
	if op.Mode == placement.ChangeReplicationFactor && len(op.Factors) == 0 {
		return "topic-configuration-unknown-topic"
	}
	return ""
}

var modes = map[string]placement.Mode{
	"rebalance": placement.Full, "add_broker": placement.AddBrokers, "remove_broker": placement.RemoveBrokers,
	"remove_disks": placement.RemoveDisks, "topic_configuration": placement.ChangeReplicationFactor,
}

func operation(r *http.Request, snapshot *proposal.Snapshot) placement.Operation {
	query := r.URL.Query()
	op := placement.Operation{
		Mode: modes[endpointOf(r)], Brokers: ids(query.Get("brokerid")), ExcludedTopics: matching(query.Get("excluded_topics"), snapshot),
		Disks: map[int32][]string{}, Factors: map[string]int16{}, DiskLimit: 0.99,
	}
	for entry := range strings.SplitSeq(query.Get("brokerid_and_logdirs"), ",") {
		broker, dir, _ := strings.Cut(entry, "-")
		for _, id := range ids(broker) {
			op.Disks[id] = append(op.Disks[id], dir)
		}
	}
	var body map[string]map[string]map[int16]string
	_ = json.NewDecoder(r.Body).Decode(&body) // most requests have none
	for factor, pattern := range body["replication_factor"]["topic_by_replication_factor"] {
		for _, topic := range matching(pattern, snapshot) {
			op.Factors[topic] = factor
		}
	}
	return op
}

func matching(pattern string, snapshot *proposal.Snapshot) (topics []string) {
	whole, err := regexp.Compile("^(?:" + pattern + ")$")
	for i := range snapshot.Partitions {
		if topic := snapshot.Partitions[i].Topic; err == nil && whole.MatchString(topic) {
			topics = append(topics, topic)
		}
	}
	return slices.Compact(topics)
}

func ids(list string) (out []int32) {
	for text := range strings.SplitSeq(list, ",") {
		if id, err := strconv.ParseInt(text, 10, 32); err == nil {
			out = append(out, int32(id))
		}
	}
	return out
}

func (s *Server) describe(p *proposal.Proposal, verbose bool) answer {
	a := recorded("remove-broker-dryrun")
	if verbose {
		a = recorded("rebalance-dryrun")
		list := moves(p, first(a.body, "proposals"))
		if s.fault.LongList {
			list = slices.Repeat(list, 25_000/max(1, len(list)))
		}
		changed(a.body, object{"proposals": list})
	}
	changed(a.body["summary"], object{"numReplicaMovements": len(p.Steps), "dataToMoveMB": p.Bytes() >> 20})
	var brokers []any
	for _, b := range p.Brokers {
		brokers = append(brokers, changed(first(recorded("rebalance-dryrun").body["loadAfterOptimization"], "brokers"),
			object{"Broker": b.ID, "Host": s.Host, "Replicas": b.After.Replicas, "Leaders": b.After.Leaders, "DiskMB": b.After.Bytes >> 20}))
	}
	changed(a.body, object{"loadAfterOptimization": object{"brokers": brokers}})
	return a
}

func moves(p *proposal.Proposal, example any) []any {
	recorded, _ := example.(object)
	list := []any{}
	for _, step := range p.Steps {
		partition, _ := recorded["topicPartition"].(object)
		list = append(list, changed(maps.Clone(recorded), object{
			"oldLeader": step.From[0], "oldReplicas": step.From, "newReplicas": step.To,
			"topicPartition": changed(maps.Clone(partition), object{"topic": step.Topic, "partition": step.Partition}),
		}))
	}
	return list
}
