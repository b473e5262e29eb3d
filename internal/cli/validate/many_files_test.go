package validate_test

import (
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"github.com/sluice-kafka/sluice/internal/cli/validate"
)

type steps struct {
	total atomic.Int64
	done  atomic.Int64
}

func (s *steps) Start(n int) { s.total.Store(int64(n)) }
func (s *steps) Step()       { s.done.Add(1) }

// TestCostPerManifestDoesNotGrowWithTheNumberOfFiles checks that a manifest costs no more in a large repository than in a small
// one. The cost is measured in allocated bytes, which do not depend on the speed of the machine.
func TestCostPerManifestDoesNotGrowWithTheNumberOfFiles(t *testing.T) {
	const few, n = 1000, 10_000
	var progress *steps
	var report *validate.Report
	var err error
	costOfOne := func(manifests int) uint64 {
		progress = &steps{}
		request := validate.Request{Files: manyTopics(t, manifests), Progress: progress}
		return allocated(func() { report, err = validate.Run(t.Context(), request) }) / uint64(manifests)
	}
	amongFew := costOfOne(few)
	begin := time.Now()
	amongMany := costOfOne(n)
	took := time.Since(begin)
	if err != nil || len(report.Objects) != n || report.Count(validate.Error) != n/100 {
		t.Fatalf("validated %d objects with %d errors, %v", len(report.Objects), report.Count(validate.Error), err)
	}
	if progress.total.Load() != 2*n || progress.done.Load() != 2*n {
		t.Errorf("progress went to %d of %d", progress.done.Load(), progress.total.Load())
	}
	if amongMany > 2*amongFew {
		t.Errorf("a manifest allocates %d bytes among %d, and %d among %d", amongMany, n, amongFew, few)
	}
	// The run normally takes a second. This limit catches runaway work that does not allocate.
	if took > 5*time.Minute {
		t.Errorf("it took %s", took)
	}
}

func manyTopics(tb testing.TB, n int) []validate.File {
	tb.Helper()
	list := map[string]string{"kafka.yaml": kafka("creds"), "pool.yaml": pool}
	for i := range n - 2 {
		text := topic(fmt.Sprintf("topic-%d", i), fmt.Sprintf("topic-%d", i)) + "  partitions: 3\n  config:\n    retention.ms: 7200000\n"
		if i < n/100 {
			text += "  replicas: 0\n"
		}
		list[fmt.Sprintf("topics/%05d.yaml", i)] = text
	}
	files, err := validate.Folder(texts(list), true, func(s string) string { return s }, nil)
	if err != nil {
		tb.Fatal(err)
	}
	return files
}

// BenchmarkRun reports the time for one manifest among a thousand.
func BenchmarkRun(b *testing.B) {
	files := manyTopics(b, 1000)
	for b.Loop() {
		if _, err := validate.Run(b.Context(), validate.Request{Files: files}); err != nil {
			b.Fatal(err)
		}
	}
	b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N)/1000, "ns/manifest")
}
