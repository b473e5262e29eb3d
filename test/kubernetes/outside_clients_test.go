package kubernetes

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"k8s.io/apimachinery/pkg/util/sets"
)

// outsideFlags connect one of Kafka's tools to a listener with nothing but what the status says. VerifiableProducer turns retries off,
// so they are set back to the default.
func outsideFlags(t *testing.T, listener string) string {
	t.Helper()
	dir := t.TempDir()
	status := `kubectl get kafka c -o 'jsonpath={.status.listeners[?(@.name=="` + listener + `")]`
	run(t, "cd "+dir+"; "+status+`.certificates[0]}' > ca.crt
		printf '%s\n' retries=2147483647 security.protocol=SSL ssl.endpoint.identification.algorithm=https ssl.truststore.type=PEM "ssl.truststore.location=$PWD/ca.crt" > client.properties`)
	return " --command-config " + dir + "/client.properties --bootstrap-server " + run(t, status+".bootstrapServers}'")
}

// outsideClient is Kafka's VerifiableProducer or VerifiableConsumer, which print each record as JSON.
type outsideClient struct {
	*exec.Cmd
	log string
}

func startOutside(t *testing.T, line string) outsideClient {
	t.Helper()
	log := filepath.Join(t.TempDir(), "log")
	run(t, "touch "+log)
	cmd := exec.CommandContext(t.Context(), "sh", "-c", "exec outside-java "+smallJVM+"org.apache.kafka.tools."+line+" >"+log+" 2>&1")
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = cmd.Wait() // it is killed
		if t.Failed() {
			t.Log(line, "\n", run(t, "grep -v '^{' "+log+" | tail -n 30"))
		}
	})
	return outsideClient{cmd, log}
}

// The names of events.
const acknowledged, refused, consumed = "producer_send_success", "producer_send_error", "record_data"

// event is a line that a client prints about a record.
type event struct {
	Name, Value       string
	Partition         int32
	Offset, Timestamp int64
}

// values are those of the records with an event.
func (c outsideClient) values(t *testing.T, name string) sets.Set[string] {
	t.Helper()
	values := sets.New[string]()
	for _, e := range c.events(t, name) {
		values.Insert(e.Value)
	}
	return values
}

func (c outsideClient) events(t *testing.T, name string) (events []event) {
	t.Helper()
	text, err := os.ReadFile(c.log)
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(text)) {
		var e event
		if json.Unmarshal([]byte(line), &e) == nil && e.Name == name {
			events = append(events, e)
		}
		if strings.Contains(line, "SslAuthenticationException") || strings.Contains(line, "SSL handshake failed") || strings.HasPrefix(line, "usage:") {
			t.Fatal(line)
		}
	}
	return events
}

// whileUsing produces and consumes through a listener during a scene, and fails if a record is refused or lost.
func whileUsing(t *testing.T, listener string, scene func()) {
	t.Helper()
	tool(t, "org.apache.kafka.tools.TopicCommand --create --partitions 8 --topic "+listener)
	flags := outsideFlags(t, listener) + " --topic " + listener
	producer := startOutside(t, "VerifiableProducer --acks -1 --throughput 10"+flags)
	consumer := startOutside(t, "VerifiableConsumer --verbose --group-id "+listener+flags)
	flows := func() {
		before := producer.values(t, acknowledged).Len()
		await(t, "new records to pass listener "+listener, func() bool {
			return min(producer.values(t, acknowledged).Len(), consumer.values(t, consumed).Len()) > before+20
		})
	}
	flows()
	scene()
	flows()
	if err := producer.Process.Signal(syscall.SIGTERM); err != nil {
		t.Fatal(err)
	}
	_ = producer.Wait() // Java exits with 143
	written := producer.values(t, acknowledged)
	await(t, "all acknowledged records to be consumed", func() bool { return consumer.values(t, consumed).IsSuperset(written) })
	if failed := producer.values(t, refused); len(failed) > 0 {
		t.Errorf("listener %s: %d writes failed", listener, len(failed))
	}
	t.Logf("listener %s: all %d acknowledged records were consumed", listener, len(written))
}
