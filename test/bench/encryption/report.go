package main

import (
	"fmt"
	"io"
	"slices"

	"github.com/sluice-kafka/sluice/test/bench/machine"
)

// report prints the medians and their ranges as a table in Markdown.
func report(out io.Writer, o options, all [2]results) {
	fmt.Fprintf(out, "Medians, lowest and highest of %d rounds with %d records of %d bytes, three replicas and acks=all; clients and brokers share one machine.\n%s, load %s\n\n",
		o.rounds, o.records, o.size, machine.Describe(), machine.Load())
	fmt.Fprintln(out, "| | without TLS | with TLS | ratio |\n| --- | --- | --- | --- |")
	plain, encrypted := all[0], all[1]
	row := func(what, unit string, without, with []float64) {
		fmt.Fprintf(out, "| %s | %s | %s | %.2f |\n", what, spread(without, unit), spread(with, unit), median(with)/median(without))
	}
	row("written", "MB/s", plain.written, encrypted.written)
	row("read", "MB/s", plain.read, encrypted.read)
	row(fmt.Sprintf("latency at %d records/s, median", o.rate), "ms", plain.median, encrypted.median)
	row("latency, 99th percentile", "ms", plain.slow, encrypted.slow)
}

func spread(values []float64, unit string) string {
	return fmt.Sprintf("%.4g %s (%.4g to %.4g)", median(values), unit, slices.Min(values), slices.Max(values))
}

func median(values []float64) float64 {
	sorted := slices.Sorted(slices.Values(values))
	middle := len(sorted) / 2
	if len(sorted)%2 == 1 {
		return sorted[middle]
	}
	return (sorted[middle-1] + sorted[middle]) / 2
}
