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
	"github.com/sluice-kafka/sluice/test/suite"
)

var renderWith = flag.String("render-with", "", "render the pictures again with this binary of freeze; `make pictures` sets it")

// TestPicturesInTheDocsMatchTheRealCommandOutput fails if a picture in docs/images differs from the command's output in more than
// its numbers.
func TestPicturesInTheDocsMatchTheRealCommandOutput(t *testing.T) {
	suite.Declare(t, suite.Long, suite.Docs)
	t.Parallel()
	t.Run("refusal", pictureOfRefusal)
	t.Run("check", pictureOfCheck)
}

// cordonedKafka has its mistake in the last lines, which the picture shows.
const cordonedKafka = `apiVersion: kafka.strimzi.io/v1
kind: Kafka
metadata:
  name: my-cluster
spec:
  kafka:
    listeners: [{name: plain, port: 9092, type: internal, tls: false}]
    config:
      cordoned.log.dirs: "*"
`

func pictureOfRefusal(t *testing.T) {
	in, _ := install(t, harness.ControlPlaneOptions{}, nil)
	kubectl, err := harness.Program(t.Context(), os.Stderr, harness.Kubectl)
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "kafka.yaml"), []byte(cordonedKafka), 0o644); err != nil {
		t.Fatal(err)
	}
	run := func(program string, args ...string) (string, error) {
		cmd := exec.CommandContext(t.Context(), program, args...)
		cmd.Dir, cmd.Env = dir, append(os.Environ(), "KUBECONFIG="+in.Kubeconfig)
		out, err := cmd.CombinedOutput()
		return prompt(filepath.Base(program)+" "+strings.Join(args, " ")) + wrap(string(out)), err
	}
	manifest, err := run("tail", "-n", "2", "kafka.yaml")
	if err != nil {
		t.Fatal(err)
	}
	refusal, err := run(kubectl, "apply", "-f", "kafka.yaml")
	if err == nil || !strings.Contains(refusal, "[kafka-cordoned-log-dirs]") {
		t.Fatalf("kubectl ended with %v, want a refusal of cordoned.log.dirs:\n%s", err, refusal)
	}
	comparePicture(t, "refusal", manifest+refusal)
}

func pictureOfCheck(t *testing.T) {
	brokers := kafkatest.Start(t, kafka.Options{Brokers: 3, Racks: []string{"a", "b", "c"}})
	r := startMovedOn(t, brokers)
	c := r.commandLine(t)
	c.topic(t, "clicks", []int32{0, 1, 2}, []int32{0, 2, 1}, []int32{0, 1, 2})
	c.topic(t, "orders", []int32{1, 2}, []int32{2, 0})
	c.setTopicConfig(t, "clicks", "min.insync.replicas", "2")
	kube := startForwardingCluster(t)
	kube.createKafka(t, "my-cluster", "", 3, nil, internalListener("plain", brokers.Bootstrap()[0]))
	const line = "sluice check my-cluster -n kafka --without-brokers 1,2"
	out, err := kube.shell(t, kube.kubeconfigFor(t, "", nil), line).Output()
	if len(out) == 0 {
		t.Fatalf("%s: %v", line, err)
	}
	comparePicture(t, "check", prompt(line)+string(out))
}

const green, noColor = "\x1b[32m", "\x1b[0m"

func prompt(command string) string { return green + "$ " + command + noColor + "\n" }

// terminalRow matches as many words as fit into 80 columns, and the space after them.
var terminalRow = regexp.MustCompile(`(.{1,80})(?: |\n|$)`)

// wrap breaks lines between words, because kubectl prints a refusal as one line that is too wide for a page.
func wrap(text string) string { return terminalRow.ReplaceAllString(text, "$1\n") }

// comparePicture compares a picture with the text of a terminal. With -render-with, it renders the picture first.
func comparePicture(t *testing.T, name, screen string) {
	t.Helper()
	if *renderWith != "" {
		if err := harness.RenderPicture(t.Context(), *renderWith, name, screen); err != nil {
			t.Fatal(err)
		}
	}
	path := filepath.Join("..", "..", "docs", "images", name+".svg")
	svg, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	shown := html.UnescapeString(regexp.MustCompile(`<[^>]*>`).ReplaceAllString(strings.ReplaceAll(string(svg), "</text>", "\n"), ""))
	printed := strings.NewReplacer(green, "", noColor, "").Replace(screen)
	if withoutNumbers(shown) != withoutNumbers(printed) {
		t.Errorf("%s is out of date: run make pictures. It shows:\n%s\nThe command prints:\n%s", path, shown, printed)
	}
}

// numbers include their units, the bars that stand for them, and the ID of the cluster.
var numbers = regexp.MustCompile(`Cluster \S+|█+|(\d+m)?\d[\d.]*( [kMG]?B)?`)

func withoutNumbers(text string) string {
	return strings.Join(strings.Fields(numbers.ReplaceAllString(text, "")), " ")
}
