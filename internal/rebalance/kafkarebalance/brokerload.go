package kafkarebalance

import (
	"encoding/json"
	"strconv"

	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
)

// brokerLoad is the ConfigMap's data for a proposal.
func brokerLoad(p *proposal.Proposal) (map[string]string, error) {
	brokers := map[string]map[string]change{}
	for i := range p.Brokers {
		b := &p.Brokers[i]
		load := map[string]change{
			"leaders":    changed(float64(b.Before.Leaders), float64(b.After.Leaders)),
			"replicas":   changed(float64(b.Before.Replicas), float64(b.After.Replicas)),
			"diskUsedMB": changed(float64(megabytes(b.Before.Bytes)), float64(megabytes(b.After.Bytes))),
		}
		if b.Capacity > 0 {
			load["diskUsedPercentage"] = changed(100*float64(b.Before.Bytes)/float64(b.Capacity), 100*float64(b.After.Bytes)/float64(b.Capacity))
		}
		brokers[strconv.Itoa(int(b.ID))] = load
	}
	text, err := json.Marshal(brokers)
	if err != nil {
		return nil, err
	}
	return map[string]string{keyLoad: string(text), keyPercent: "0"}, nil
}

// change of a number, as Strimzi writes it.
type change struct {
	Before float64 `json:"before"`
	After  float64 `json:"after"`
	Diff   float64 `json:"diff"`
}

func changed(before, after float64) change { return change{before, after, after - before} }
