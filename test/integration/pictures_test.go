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

	"github.com/sluice-kafka/sluice/test/harness"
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
		if err := harness.RenderPicture(t.Context(), *renderWith, name, "\x1b[32m"+prompt+"\x1b[0m\n"+string(out)); err != nil {
			t.Fatal(err)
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
