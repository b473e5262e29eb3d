package integration

import (
	"flag"
	"html"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/sluice-kafka/sluice/test/kafka"
	"github.com/sluice-kafka/sluice/test/kafka/kafkatest"
)

var renderWith = flag.String("render-with", "", "render the pictures again with this binary of freeze; `make pictures` sets it")

// TestPictures fails if a picture in docs/images differs from the command's output in more than its numbers.
func TestPictures(t *testing.T) {
	t.Parallel()
	r := startMovedOn(t, kafkatest.Start(t, kafka.Options{Brokers: 3, Racks: []string{"a", "b", "c"}}))
	c := r.commandLine(t)
	c.topic(t, "clicks", []int32{0, 1, 2}, []int32{0, 2, 1}, []int32{0, 1, 2})
	c.topic(t, "orders", []int32{1, 2}, []int32{2, 0})
	c.topic(t, "audit", []int32{2})
	c.setTopicConfig(t, "orders", "min.insync.replicas", "2")
	c.comparePicture(t, "check", "check --without-rack c")

	c.keepWriting(t, map[string][]int{"clicks": {60_000, 45_000, 30_000}, "orders": {8_000, 4_000}})
	c.comparePicture(t, "top", "top --window 20s --limit 2")
}

// keepWriting sends a record of the given size to each partition ten times a second. It returns after the first round.
func (c *commandLine) keepWriting(t *testing.T, sizes map[string][]int) {
	producer, err := kgo.NewClient(kgo.SeedBrokers(c.cluster.Bootstrap()...), kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerBatchCompression(kgo.NoCompression()))
	if err != nil {
		t.Fatal(err)
	}
	write := func() error {
		var records []*kgo.Record
		for topic, partitions := range sizes {
			for id, size := range partitions {
				records = append(records, &kgo.Record{Topic: topic, Partition: int32(id), Value: make([]byte, size)})
			}
		}
		return producer.ProduceSync(t.Context(), records...).FirstErr()
	}
	if err := write(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(producer.Close)
	go func() {
		for tick := time.Tick(100 * time.Millisecond); write() == nil; {
			<-tick
		}
	}()
}

func (c *commandLine) comparePicture(t *testing.T, name, args string) {
	t.Helper()
	out, err := exec.CommandContext(t.Context(), c.binary, append(strings.Fields(args), c.connection...)...).Output()
	if len(out) == 0 {
		t.Fatalf("sluice %s: %v", args, err)
	}
	prompt := "$ sluice " + args + ` --bootstrap-server "$BOOTSTRAP"`
	path := filepath.Join("..", "..", "docs", "images", name+".svg")
	if *renderWith != "" {
		// The window has its own background and border, so it suits light and dark pages.
		render := exec.CommandContext(t.Context(), *renderWith, "--output", path, "--language", "ansi", "--font.family", "monospace", "--padding", "20,24",
			"--border.radius", "8", "--border.width", "1", "--border.color", "#515151")
		render.Stdin = strings.NewReader("\x1b[32m" + prompt + "\x1b[0m\n" + strings.TrimSpace(string(out)))
		if log, err := render.CombinedOutput(); err != nil {
			t.Fatalf("%v\n%s", err, log)
		}
	}
	svg, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	shown := html.UnescapeString(regexp.MustCompile(`<[^>]*>`).ReplaceAllString(strings.ReplaceAll(string(svg), "</text>", "\n"), ""))
	if withoutNumbers(shown) != withoutNumbers(prompt+"\n"+string(out)) {
		t.Errorf("%s is out of date: run make pictures. It shows:\n%s\nThe command prints:\n%s", path, shown, out)
	}
}

// numbers include their units, the bars that stand for them, and the ID of the cluster.
var numbers = regexp.MustCompile(`Cluster \S+|█+|(\d+m)?\d[\d.]*( [kMG]?B)?`)

func withoutNumbers(text string) string {
	return strings.Join(strings.Fields(numbers.ReplaceAllString(text, "")), " ")
}
