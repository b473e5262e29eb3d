package main

import (
	"net"
	"regexp"
	"strings"
	"testing"
)

// goJargon matches what only a Go programmer understands.
var goJargon = regexp.MustCompile(`strconv|unmarshal|\bint(32|64)\b|float64|\bEOF\b| json: |jsontext|time: |dial tcp|kafka request|\b(stat|open|read) \S+: |%!|flags in the group`)

// closedPort returns an address on which nothing listens.
func closedPort(t *testing.T) string {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = listener.Close() }()
	return listener.Addr().String()
}

func TestCommonCommandLineMistakesAreAcceptedOrExplained(t *testing.T) {
	t.Chdir(t.TempDir())
	const topic = "{apiVersion: kafka.strimzi.io/v1, kind: KafkaTopic, metadata: {name: %s, labels: {strimzi.io/cluster: c}}, spec: {config: {retention.ms: 7d}}}\n"
	write(t, ".", "a.yaml", strings.Replace(topic, "%s", "a", 1))
	write(t, ".", "b.yaml", strings.Replace(topic, "%s", "b", 1))
	write(t, ".", "cluster.json", snapshot)
	write(t, ".", "tls.properties", "security.protocol=SSL\n")
	closed := closedPort(t)
	refused := "sluice: cannot connect to " + closed + ": connection refused; check the address, and that the broker runs\n"
	// PLAN stands for a rebalance without a cluster, and a tilde for a space within an argument.
	expand := strings.NewReplacer("PLAN", "rebalance --from-snapshot cluster.json", "CLOSED", closed)
	for _, c := range []struct {
		line string
		code int
		want string
	}{
		// Input that is accepted.
		{"validate a.yaml", 1, "a.yaml:1: error: KafkaTopic/a"},
		{"validate -f a.yaml b.yaml", 1, "b.yaml:1: error: KafkaTopic/b"},
		{"validate .", 1, "b.yaml:1: error: KafkaTopic/b"},
		{"validate a.yaml --old a.yaml", 0, "1 object checked"},
		{"validate . --exclude a.yaml", 1, "1 object checked"},
		{"help rebalance", 0, "--remove-brokers"},
		{"help", 0, "Other commands"},
		{"validate a.yaml -o JSON", 1, `"severity"`},
		{"validate a.yaml --kafka-version 4.3", 1, "a.yaml:1: error"},
		{"validate a.yaml --kafka-version v4.3.1", 1, "a.yaml:1: error"},
		{"validate a.yaml --context prod --kubeconfig a.missing", 2, "a.missing"},
		{"PLAN --remove-brokers 0-1", 1, "off brokers 0, 1"},
		{"PLAN --remove-brokers 0x0,0x1", 1, "off brokers 0, 1"},
		{"PLAN --remove-brokers 0,~1", 1, "off brokers 0, 1"},
		{"PLAN --remove-brokers [0~1]", 1, "off brokers 0, 1"},
		{"PLAN --remove-brokers 0 --remove-brokers 1", 1, "off brokers 0, 1"},
		{"PLAN --remove-brokers 0 --throttle 50mb/s", 0, "at 50 MB/s"},
		{"PLAN --remove-brokers 0 --throttle 50~MB/s", 0, "at 50 MB/s"},
		{"PLAN --remove-brokers 0 --throttle 50MBps", 0, "at 50 MB/s"},
		{"PLAN --remove-brokers 0 --throttle 1gib", 0, "at 1.07 GB/s"},
		{"top --bootstrap-server PLAINTEXT://CLOSED", 1, refused},
		{"rebalance --bootstrap-server INTERNAL://CLOSED/", 2, refused},
		{"rebalance --bootstrap-server CLOSED,~CLOSED", 2, refused},
		{"rebalance --bootstrap-server SSL://CLOSED --command-config tls.properties", 2, refused},

		// Ambiguous input.
		{"PLAN --throttle 50Mbps", 2, "write 6.25MB if you mean bits, or 50MB if you mean bytes"},
		{"PLAN --throttle 50Mb/s", 2, "reads as bits"},
		{"PLAN --throttle 1gbit", 2, "write 125MB if you mean bits"},
		{"top --bootstrap-server SSL://CLOSED", 1, "add --command-config with a file that sets security.protocol=SSL"},
		{"top --bootstrap-server SASL_SSL://CLOSED --command-config tls.properties", 1, "security.protocol=SASL_SSL and the credentials"},
		{"top --bootstrap-server PLAINTEXT://CLOSED --command-config tls.properties", 1, "correct one of them"},
		{"validate -f . --old a.yaml b.yaml", 2, `"b.yaml" may be a new file, or an old one`},
		{"validate . --old a.yaml b.yaml --old a.yaml", 2, `"b.yaml" may be a new file, or an old one`},
		{"validate . --exclude a.yaml b.yaml", 2, "put the pattern in quotes"},
		{"top --bootstrap-server CLOSED --window 30", 1, "--window=30: write a time with the unit"},
		{"top --bootstrap-server localhost", 1, "such as localhost:9092"},

		// Wrong values.
		{"PLAN --remove-brokers 5-3", 2, "write 3-5"},
		{"PLAN --remove-brokers kafka-3", 2, "--remove-brokers=kafka-3: write the IDs of brokers"},
		{"PLAN --remove-brokers 0-2000000000", 2, "more than 10000 brokers"},
		{"PLAN --remove-brokers 99999999999", 2, "too large"},
		{"PLAN --remove-brokers 0,", 2, "an entry is empty"},
		{"PLAN --remove-brokers=", 2, "an entry is empty"},
		{"PLAN --dry-run=maybe", 2, "write true or false"},
		{"top --bootstrap-server CLOSED --limit all", 1, "--limit=all: write a whole number"},
		{"top --bootstrap-server http://CLOSED", 1, "do not speak HTTP"},
		{"top --bootstrap-server me:secret@CLOSED", 1, "sluice: --bootstrap-server takes no credentials: write HOST:PORT, and put them into the file of --command-config\n"},
		{"top --bootstrap-server localhost:kafka", 1, "the port must be a number"},
		{"top --bootstrap-server=", 1, "--bootstrap-server is empty"},
		{"validate a.yaml --kafka-version 4", 2, "the known versions are"},
		{"operator --webhook-port https", 1, "--webhook-port=https: write a whole number"},

		// Stray arguments, and missing ones.
		{"PLAN --remove-brokers 3 4", 2, "as in --remove-brokers 3,4"},
		{"PLAN --execute a.yaml b.yaml", 2, "--execute takes one file"},
		{"PLAN --throttle 50 MB", 2, "--throttle takes one value, without spaces"},
		{"PLAN --dry-run false", 2, "write --dry-run=false"},
		{"PLAN --execute", 2, "--execute needs a value: write --execute FILE"},
		{"rebalance --plan --bootstrap-server CLOSED", 2, "--plan needs a value"},
		{"top CLOSED", 1, "write --bootstrap-server " + closed},
		{"rebalance", 2, "sluice rebalance my-cluster -n kafka --dry-run"},
		{"top", 1, "--bootstrap-server is missing"},
		{"check", 2, "--bootstrap-server is missing"},
		{"check --bootstrap-server 127.0.0.1:1 --without-rack=", 2, "--without-rack"},
		{"check --bootstrap-server 127.0.0.1:1 --without-brokers=", 2, "--without-brokers"},
		{"check --bootstrap-server 127.0.0.1:1 --without-rack a --without-rack b", 2, "takes one rack"},
		{"validate", 2, "name a file or folder"},
		{"PLAN --dry-run --yes", 2, "--dry-run does not go with --yes"},

		// Names of flags and commands.
		{"rebalance --dryrun", 2, "unknown flag --dryrun: did you mean --dry-run?"},
		{"rebalance --bootstrap-servers CLOSED", 2, "did you mean --bootstrap-server?"},
		{"top --broker-list CLOSED", 1, "did you mean --bootstrap-server?"},
		{"rebalance --remove-broker 3", 2, "did you mean --remove-brokers?"},
		{"rebalance --remove 3", 2, "did you mean --remove-brokers or --remove-disks?"},
		{"rebalance --reassignment-json-file a.json", 2, "did you mean --execute?"},
		{"rebalance --all-namespaces", 2, "it belongs to sluice status or sluice validate"},
		{"rebalance -bootstrap-server CLOSED", 2, "write --bootstrap-server, with two hyphens"},
		{"PLAN —dry-run", 2, "write --dry-run, with two hyphens"},
		{"validate -filename a.yaml", 2, "write --filename, with two hyphens"},
		{"validate -r .", 2, "unknown flag -r: did you mean --recursive?"},
		{"valdate -f a.yaml", 1, `unknown command "valdate": did you mean validate?`},
		{"validate . --policy p.yaml", 2, "did you mean --policies?"},
		{"export --policy-file p.yaml", 2, "did you mean --policies?"},
		{"validate . --base a.yaml", 2, "did you mean --old?"},
		{"help rebalanse", 1, `unknown command "rebalanse": did you mean rebalance?`},
		{"validate . --recurse", 2, "did you mean --recursive?"},
		{"lint", 1, "did you mean validate?"},
		{"a.yaml", 1, "begin with a command"},

		// The name of a Kafka.
		{"check my-cluster --bootstrap-server CLOSED", 2, "either the name of one Kafka"},
		{"check --bootstrap-server CLOSED my-cluster", 2, "either the name of one Kafka"},
		{"check kafka/my-cluster", 2, "with its namespace in -n"},
		{"check kafka my-cluster", 2, "the name of one Kafka"},
		{"check -n kafka", 2, "sluice check my-cluster -n kafka"},
		{"check --bootstrap-server CLOSED --context prod", 2, "--context is for connecting to a Kafka by its name"},
		{"check my-cluster --secret a --command-config tls.properties", 2, "both give credentials"},
		{"check my-cluster --secret kafka/admin", 2, "cannot be a name"},
		{"check my-cluster --kubeconfig a.missing", 2, "a.missing"},
		{"export my-cluster --kube-context prod --kubeconfig a.missing", 2, "a.missing"},
		{"rebalance my-cluster -n kafka --execute a.yaml --kubeconfig a.missing", 2, "a.missing"},
		{"rebalance --remove-brokers 3 4", 2, "--remove-brokers 3,4"},
		{"rebalance my-cluster --remove-brokers 3 4", 2, "--remove-brokers 3,4"},
		{"rebalance my-cluster --topics a b", 2, "--topics a,b"},
		{"rebalance --dry-run false", 2, "--dry-run=false"},
		{"validate a.yaml --cluster my-cluster", 2, "both --kube-context and --cluster"},
		{"validate a.yaml --kube-context prod --secret admin", 2, "--secret is for"},
		{"validate -A --kube-context prod --cluster my-cluster", 2, "name a file or folder"},
		{"client-properties", 1, "name a Kafka"},

		// Files.
		{"validate c.yaml", 2, "sluice: c.yaml: no such file or directory\n"},
		{"rebalance --from-snapshot c.json", 2, "sluice: --from-snapshot=c.json: no such file or directory\n"},
		{"rebalance --from-snapshot .", 2, "sluice: --from-snapshot=.: is a directory\n"},
		{"PLAN --execute cluster.json", 2, "it is a snapshot; give it with --from-snapshot"},
	} {
		t.Run(c.line, func(t *testing.T) {
			args := strings.Fields(expand.Replace(c.line))
			for i := range args {
				args[i] = strings.ReplaceAll(args[i], "~", " ")
			}
			out, errOut, code := run(t, "", args...)
			if code != c.code || !strings.Contains(out+errOut, c.want) || goJargon.MatchString(errOut) {
				t.Errorf("exit code %d, want %d and %q in\n%s%s", code, c.code, c.want, out, errOut)
			}
		})
	}
}

func TestInvalidEnvironmentVariableOfTheOperatorIsExplained(t *testing.T) {
	t.Setenv("SLUICE_RESYNC_INTERVAL", "5")
	if _, errOut, code := run(t, "", "operator"); code != 1 || !strings.Contains(errOut, `SLUICE_RESYNC_INTERVAL="5": write a time with the unit`) {
		t.Errorf("exit code %d\n%s", code, errOut)
	}
}

func TestControlCharactersFromArgumentsAreEscapedInErrorMessages(t *testing.T) {
	const hostile = "a\x1b[2J\u009b\n::error::x ##[error]y"
	for _, args := range [][]string{
		{hostile}, {"validate", hostile}, {"validate", "--" + hostile}, {"top", hostile}, {"top", "--bootstrap-server", hostile},
		{"top", "--bootstrap-server", "127.0.0.1:1", "--command-config", hostile}, {"rebalance", "--from-snapshot", hostile, "-o", "jsonl"},
		{"rebalance", "--remove-brokers", hostile}, {"rebalance", "--from-snapshot", "x", "--relieve", hostile},
	} {
		out, errOut, code := run(t, "", args...)
		if wantPlainText(t, out+errOut); code == 0 {
			t.Errorf("%q succeeds", args)
		}
	}
}

func TestUnknownFlagGivesTheDocumentedExitCodeOfEachCommand(t *testing.T) {
	// top keeps exit code 1, with which it was released.
	for command, want := range map[string]int{"validate": 2, "rebalance": 2, "check": 2, "export": 2, "status": 2, "explain": 2, "top": 1} {
		if _, stderr, code := run(t, "", command, "--no-such-flag"); code != want {
			t.Errorf("%s exits with %d, want %d: %s", command, code, want, stderr)
		}
	}
}

func TestOutputFlagAcceptsTextAndTableAsSynonyms(t *testing.T) {
	for _, want := range []string{"text", "table"} {
		for _, format := range []string{"text", "Table"} {
			if err := parseOutputFormat(&format, []string{want, "json"}); err != nil || format != want {
				t.Errorf("got %s and %v, want %s", format, err, want)
			}
		}
	}
}
