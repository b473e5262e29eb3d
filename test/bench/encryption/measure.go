package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"

	"github.com/sluice-kafka/sluice/test/harness"
)

// results of one cluster, a value for each round.
type results struct {
	// written and read are in MB a second.
	written, read []float64
	// median and slow are the 50th and 99th percentiles of the latency, in milliseconds.
	median, slow []float64
}

// measure runs the same round against both clusters, and alternates which cluster goes first.
func (s *stage) measure(ctx context.Context, o options) (all [2]results, err error) {
	clusters := [2]cluster{s.plain, s.encrypted}
	for round := range o.rounds + 1 {
		what := fmt.Sprintf("Round %d of %d", round, o.rounds)
		if round == 0 {
			what = "Warming up"
		}
		err := harness.Step(os.Stderr, what, func() error {
			for i := range clusters {
				i = (i + round) % len(clusters)
				into := &all[i]
				if round == 0 {
					into = &results{}
				}
				if err := s.round(ctx, o, clusters[i], into); err != nil {
					return fmt.Errorf("the %s cluster: %w", clusters[i].namespace, err)
				}
			}
			return nil
		})
		if err != nil {
			return all, err
		}
	}
	return all, nil
}

var (
	// summary is the last line of the producer's output.
	summary = regexp.MustCompile(`records sent, .*\(([\d.]+) MB/sec\).* (\d+) ms 50th, .* (\d+) ms 99th`)
	// consumed matches the consumer's summary. Its ninth number, fetch.MB.sec, excludes the time to join the group.
	consumed = regexp.MustCompile(`(?m)^\d{4}-[^,]*(?:, [^,]*){7}, ([\d.]+), `)
)

// topic is created by the first record.
const topic = "records"

// round writes and reads at full speed, and then writes slowly.
func (s *stage) round(ctx context.Context, o options, c cluster, into *results) error {
	produce := func(records, rate int, into ...*[]float64) error {
		return s.parse(ctx, c, summary, into, "kafka-producer-perf-test.sh", "--topic", topic, "--record-size", strconv.Itoa(o.size),
			// Use large batches, because with few CPUs the overhead of requests would otherwise dominate.
			"--command-property", "acks=all", "batch.size=200000", "linger.ms=10", "--num-records", strconv.Itoa(records), "--throughput", strconv.Itoa(rate),
			// The last summary excludes these warm-up records, because Java is slow at first.
			"--warmup-records", strconv.Itoa(records/5))
	}
	const unlimited, seconds = -1, 10
	if err := produce(o.records, unlimited, &into.written, nil, nil); err != nil {
		return err
	}
	if err := s.parse(ctx, c, consumed, []*[]float64{&into.read}, "kafka-consumer-perf-test.sh", "--topic", topic, "--num-records", strconv.Itoa(o.records)); err != nil {
		return err
	}
	return produce(seconds*o.rate, o.rate, nil, &into.median, &into.slow)
}

// parse runs a tool and adds the groups of the last match of its output to the results; nil ones are left out.
func (s *stage) parse(ctx context.Context, c cluster, output *regexp.Regexp, into []*[]float64, name string, args ...string) error {
	out, err := s.tool(ctx, c, name, args...)
	if err != nil {
		return err
	}
	matches := output.FindAllStringSubmatch(out, -1)
	if len(matches) == 0 {
		return fmt.Errorf("%s has no result:\n%s", name, out)
	}
	for i, text := range matches[len(matches)-1][1:] {
		if into[i] == nil {
			continue
		}
		value, err := strconv.ParseFloat(text, 64)
		if err != nil {
			return fmt.Errorf("reading the result of %s: %w", name, err)
		}
		*into[i] = append(*into[i], value)
	}
	return nil
}

func (s *stage) tool(ctx context.Context, c cluster, name string, args ...string) (string, error) {
	address := fmt.Sprintf("%s-kafka-bootstrap.%s.svc:%s", clusterName, c.namespace, c.port)
	cmd := exec.CommandContext(ctx, filepath.Join(s.tools, name), append([]string{"--bootstrap-server", address, "--command-config", c.properties}, args...)...)
	// Use the same compiler setting as the brokers, because ciphers are slow unless Java compiles them fully.
	cmd.Env = append(os.Environ(), "KAFKA_OPTS=-XX:TieredStopAtLevel=4")
	out, err := cmd.CombinedOutput()
	if err == nil && strings.Contains(string(out), "ERROR") {
		err = errors.New("it reports errors")
	}
	if err != nil {
		return "", fmt.Errorf("%s: %w\n%s", name, err, out)
	}
	return string(out), nil
}
