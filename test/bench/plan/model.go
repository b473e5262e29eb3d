package main

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
)

// model is a cluster with an operation; models/README.md describes the file.
type model struct {
	Name      string
	Operation struct {
		Kind    placement.Mode
		Brokers []int32
	}
	Exclude    struct{ Topics []string }
	Brokers    []placement.Broker
	Partitions []placement.Partition
}

// reference is what Cruise Control makes of a model.
type reference struct {
	CruiseControl struct {
		Plan struct {
			BytesMoved    float64 `json:"bytes_moved"`
			LeaderChanges float64 `json:"leader_changes"`
		}
		After struct {
			Fill              struct{ Max, Mean, Stddev float64 }
			Replicas, Leaders struct{ Stddev float64 }
			Crowded           float64
			In, Out           peak
			LeaderIn          peak `json:"leader_in"`
		}
		Seconds struct{ Processor float64 }
	} `json:"cruise_control"`
}

type peak struct {
	Times float64 `json:"max_over_mean"`
}

func (r *reference) figures() figures {
	after := &r.CruiseControl.After
	return figures{moved: r.CruiseControl.Plan.BytesMoved, fullest: after.Fill.Max, fill: after.Fill.Stddev,
		replicas: after.Replicas.Stddev, leaders: after.Leaders.Stddev, crowded: after.Crowded,
		newLeaders: r.CruiseControl.Plan.LeaderChanges, peaks: peaks{after.In.Times, after.LeaderIn.Times, after.Out.Times}}
}

// readModel reads a model that can be planned and judged.
func readModel(path string) (*model, error) {
	var m model
	if err := read(path, &m); err != nil {
		return nil, err
	}
	var traffic struct {
		Partitions []struct {
			In  float64 `json:"bytes_in"`
			Out float64 `json:"bytes_out"`
		}
	}
	if err := read(path, &traffic); err != nil {
		return nil, err
	}
	for i, p := range traffic.Partitions {
		m.Partitions[i].BytesIn, m.Partitions[i].BytesOut = p.In, p.Out
	}
	if err := m.check(); err != nil {
		return nil, fmt.Errorf("%s is no model of a cluster: %w", path, err)
	}
	return &m, nil
}

func (m *model) check() error {
	if m.Name == "" || len(m.Brokers) == 0 || len(m.Partitions) == 0 {
		return errors.New("it needs a name, brokers and partitions")
	}
	known := map[int32]bool{}
	for _, b := range m.Brokers {
		if known[b.ID] = true; b.Capacity <= 0 {
			return fmt.Errorf("broker %d has no capacity", b.ID)
		}
	}
	for _, p := range m.Partitions {
		for _, id := range p.Replicas {
			if !known[id] {
				return fmt.Errorf("partition %s-%d is on broker %d, which is not among the brokers", p.Topic, p.ID, id)
			}
		}
	}
	if !slices.ContainsFunc(m.Brokers, func(b placement.Broker) bool { return !m.leaves(b.ID) }) {
		return errors.New("all brokers are removed")
	}
	return nil
}

// operation asks for disks as even as Cruise Control makes them: else the bytes moved
// could not be compared.
func (m *model) operation(ref *reference) placement.Operation {
	op := placement.Operation{Mode: m.Operation.Kind, Brokers: m.Operation.Brokers, ExcludedTopics: m.Exclude.Topics}
	if ref != nil && op.Mode != placement.RemoveBrokers {
		op.TargetDiskDeviation = ref.CruiseControl.After.Fill.Stddev / ref.CruiseControl.After.Fill.Mean
	}
	return op
}

// files are the models of a folder, the small ones first.
func files(folder string) ([]string, error) {
	all, err := filepath.Glob(filepath.Join(folder, "*.json*"))
	if err != nil {
		return nil, fmt.Errorf("listing models: %w", err)
	}
	sizes := map[string]int64{}
	all = slices.DeleteFunc(all, func(path string) bool {
		info, err := os.Stat(path)
		if err == nil {
			sizes[path] = info.Size()
		}
		name, isJSON := strings.CutSuffix(strings.TrimSuffix(filepath.Base(path), ".gz"), ".json")
		return err != nil || !isJSON || name == "results" || name == "specs"
	})
	if len(all) == 0 {
		return nil, fmt.Errorf("no models in %s: give a folder with files named NAME.json or NAME.json.gz", folder)
	}
	slices.SortStableFunc(all, func(a, b string) int { return int(sizes[a] - sizes[b]) })
	return all, nil
}

func read(path string, into any) error {
	data, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	var r io.Reader = bytes.NewReader(data)
	if strings.HasSuffix(path, ".gz") {
		if r, err = gzip.NewReader(r); err != nil {
			return fmt.Errorf("reading %s: %w", path, err)
		}
	}
	if err := json.NewDecoder(r).Decode(into); err != nil {
		return fmt.Errorf("reading %s: %w", path, err)
	}
	return nil
}
