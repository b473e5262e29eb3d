package proposal

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/sluice-kafka/sluice/internal/words"
)

// This file converts target assignments to and from the JSON format of kafka-reassign-partitions.

// anyDir is the entry of "log_dirs" in Kafka's format that names no directory. The broker then chooses one for a new
// replica, and an existing replica stays where it is.
const anyDir = "any"

// Target is the target assignment of a partition.
type Target struct {
	Topic     string
	Partition int32
	// Replicas is the assignment, with the preferred leader first.
	Replicas []int32
	// LogDirs holds the target log directory by broker ID. A replica without a specific directory has no entry.
	LogDirs map[int32]string
}

func compareTargets(a, b Target) int {
	return cmp.Or(strings.Compare(a.Topic, b.Topic), cmp.Compare(a.Partition, b.Partition))
}

// Targets returns the target assignment of each step of the proposal. A step is the change of one partition.
func (p *Proposal) Targets() []Target {
	out := make([]Target, len(p.Steps))
	for i := range p.Steps {
		s := &p.Steps[i]
		out[i] = Target{Topic: s.Topic, Partition: s.Partition, Replicas: s.To, LogDirs: s.LogDirs}
	}
	return out
}

// OnlyElects reports whether a step changes neither replicas nor log directories. Such a step only elects the preferred
// leader.
func (s *Step) OnlyElects() bool { return slices.Equal(s.From, s.To) && len(s.LogDirs) == 0 }

// kafkaEntry is a partition in the JSON of kafka-reassign-partitions.
type kafkaEntry struct {
	Topic     string   `json:"topic"`
	Partition int32    `json:"partition"`
	Replicas  []int32  `json:"replicas"`
	LogDirs   []string `json:"log_dirs"`
}

// KafkaJSON returns targets in the format of kafka-reassign-partitions, with one line for each partition.
func KafkaJSON(targets []Target) ([]byte, error) {
	out := bytes.NewBufferString(`{"version":1,"partitions":[`)
	for i, t := range targets {
		entry := kafkaEntry{Topic: t.Topic, Partition: t.Partition, Replicas: t.Replicas}
		for _, id := range t.Replicas {
			entry.LogDirs = append(entry.LogDirs, cmp.Or(t.LogDirs[id], anyDir))
		}
		line, err := json.Marshal(entry)
		if err != nil {
			return nil, err
		}
		if i > 0 {
			out.WriteByte(',')
		}
		out.WriteByte('\n')
		out.Write(words.EscapeJSON(line))
	}
	out.WriteString("\n]}\n")
	return out.Bytes(), nil
}

// toTarget converts the entry to a Target. The result has the topic and partition even if there is an error.
func (e *kafkaEntry) toTarget() (Target, error) {
	t := Target{Topic: e.Topic, Partition: e.Partition, Replicas: e.Replicas}
	if e.LogDirs != nil && len(e.LogDirs) != len(e.Replicas) {
		return t, fmt.Errorf(`"replicas" has %d items and "log_dirs" has %d; give each replica a path or "any"`, len(e.Replicas), len(e.LogDirs))
	}
	for i, id := range e.Replicas {
		if e.LogDirs != nil && e.LogDirs[i] != anyDir {
			t.setLogDir(id, e.LogDirs[i])
		}
	}
	return t, nil
}

func (t *Target) setLogDir(broker int32, path string) {
	if t.LogDirs == nil {
		t.LogDirs = map[int32]string{}
	}
	t.LogDirs[broker] = path
}
