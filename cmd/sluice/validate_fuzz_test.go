package main

import (
	"bytes"
	"encoding/json"
	"encoding/xml"
	"errors"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"unicode"
	"unicode/utf8"

	"github.com/sluice-kafka/sluice/internal/cli/validate"
)

// folderNames are the names that change how a file is read, or which files it is compared with.
var folderNames = []string{
	"a.yaml", "b.yml", "list.json", "notes.txt", "team/a.yaml",
	"kustomization.yaml", "patch.yaml", "base/kustomization.yaml", "base/a.yaml", "components/c/kustomization.yml",
	"overlays/eu/kustomization.yaml", "overlays/eu/patch.yaml", "overlays/us/a.yaml", "clusters/shared/a.yaml",
	"dev/a.yaml", "prod/a.yaml", "topics-stg.yaml",
	"01-assert.yaml", "01-install.yaml", "02-errors.yaml", "asserts/a.yaml", "e2e/chainsaw-test.yaml", "e2e/errors.yaml", "e2e/kafka-assert.yaml",
	"chart/Chart.yaml", "chart/values.yaml", "chart/values-prod.yaml", "chart/templates/a.yaml", "chart/templates/_helpers.tpl", ".git/a.yaml",
}

// folderOptions are selected by the bits of a number.
var folderOptions = []string{
	"--old=../old", "--warn-only", "--strict-config", "--allow-privileged-pods",
	"--namespace=shop", "--external-cluster=shop", "--kafka-version=4.0.0", "--exclude=base/",
}

// folderFile is a file of a fuzzed folder.
type folderFile struct{ name, text string }

// FuzzValidateFolder runs the command on a folder of four files, alone or as an update of two of them. Three files
// have names from folderNames, and the name of the fourth is fuzzed too.
func FuzzValidateFolder(f *testing.F) {
	folderSeeds(f)
	f.Setenv("GOGC", "100") // otherwise the command collects garbage more often, which slows fuzzing
	f.Fuzz(func(t *testing.T, nameA, nameB, nameC uint8, nameD, a, b, c, d string, options uint8) {
		named := func(i uint8) string { return folderNames[int(i)%len(folderNames)] }
		files := []folderFile{{named(nameA), a}, {named(nameB), b}, {named(nameC), c}, {folderOwnName(nameD), d}}
		dir := t.TempDir()
		folderWrite(t, filepath.Join(dir, "new"), files)
		// The first file is unchanged, and the second one had the text of the fourth.
		folderWrite(t, filepath.Join(dir, "old"), []folderFile{files[0], {files[1].name, d}})
		// Only relative paths put the name of a file at the beginning of a line.
		t.Chdir(filepath.Join(dir, "new"))

		args := []string{"validate", "-R", "-f", "."}
		for i, option := range folderOptions {
			if options&(1<<i) != 0 {
				args = append(args, option)
			}
		}
		folderCheck(t, strings.Join([]string{nameD, a, b, c, d}, "\n"), args)
	})
}

// folderOwnName makes a string the name of a manifest in the folder itself.
func folderOwnName(name string) string {
	name = strings.NewReplacer("/", "_", `\`, "_", "\x00", "_").Replace(name)
	return name[:min(len(name), 100)] + ".yaml"
}

func folderWrite(t *testing.T, dir string, files []folderFile) {
	t.Helper()
	for _, file := range files {
		path := filepath.Join(dir, file.name)
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		// Some file systems refuse a name that is not UTF-8.
		if err := os.WriteFile(path, []byte(file.text), 0o600); err != nil && utf8.ValidString(file.name) {
			t.Fatal(err)
		}
	}
}

// folderCannotRun matches the only errors for which a folder of readable files may cause exit code 2.
var folderCannotRun = regexp.MustCompile(`no file ends with|its name is not UTF-8`)

// folderCheck runs the command with each format.
func folderCheck(t *testing.T, input string, args []string) {
	t.Helper()
	outs, codes := map[string]string{}, map[string]int{}
	for _, format := range validate.Formats {
		var stdout, stderr bytes.Buffer
		codes[format] = execute(t.Context(), append(slices.Clone(args), "-o", format), strings.NewReader(""), &stdout, &stderr)
		outs[format] = stdout.String()
		folderWantPlain(t, input, stdout.String(), format == validate.FormatGitHub)
		folderWantPlain(t, input, stderr.String(), false)
		if codes[format] == 2 && !folderCannotRun.MatchString(stderr.String()) {
			t.Fatalf("%q could not run: %s", args, &stderr)
		}
	}
	if codes[validate.FormatJSON] == 2 && outs[validate.FormatJSON] == "" {
		return // a folder without manifests has no report
	}
	var report struct {
		Errors   int
		Messages []validate.Message
	}
	if err := json.Unmarshal([]byte(outs[validate.FormatJSON]), &report); err != nil {
		t.Fatalf("%v in %s", err, outs[validate.FormatJSON])
	}
	for format, code := range codes {
		if code != 2 && code != min(report.Errors, 1) {
			t.Errorf("%q with -o %s exits with %d after %d errors", args, format, code, report.Errors)
		}
	}
	folderWantXML(t, outs[validate.FormatJUnit])
	folderWantAnnotations(t, outs[validate.FormatGitHub], report.Messages)
	if lines := strings.Count(outs[validate.FormatText], "\n"); lines > len(report.Messages) {
		t.Errorf("%d messages are on %d lines:\n%s", len(report.Messages), lines, outs[validate.FormatText])
	}
}

// folderGoWords matches Go jargon, such as type names and conversion errors. Each alternative has one group, with the text that
// the input must contain for the match to be a mere quotation. The group omits punctuation that messages add, as in the path
// map[key].
var folderGoWords = regexp.MustCompile(`(strconv|parsing regexp|[uU]nmarshal|Go struct|Go value|%!|0xc0|\bu?int(?:32|64)\b|\bfloat64\b)|` +
	`(interface) ?\{\}|<(nil)>|\b(map)\[|\[\](string)|\b(?:v1|json|yaml|resource|intstr)\.([A-Z][a-z]+)|[ "](json|yaml): `)

// folderWantPlain checks that the output has no terminal escapes, no injected GitHub Actions commands, and no Go jargon.
func folderWantPlain(t *testing.T, input, out string, annotates bool) {
	t.Helper()
	controls := func(r rune) bool { return r != '\t' && r != '\n' && unicode.In(r, unicode.Cc, unicode.Bidi_Control) }
	for line := range strings.Lines(out) {
		if !utf8.ValidString(line) || strings.ContainsFunc(line, controls) {
			t.Errorf("a control character in %q", line)
		}
		if strings.Contains(line, "##[") || !annotates && strings.HasPrefix(strings.TrimSpace(line), "::") {
			t.Errorf("a workflow command in %q", line)
		}
		for _, found := range folderGoWords.FindAllStringSubmatch(line, -1) {
			if !strings.Contains(input, strings.Join(found[1:], "")) {
				t.Errorf("%q in %q", found[0], line)
			}
		}
	}
}

func folderWantXML(t *testing.T, out string) {
	t.Helper()
	decoder := xml.NewDecoder(strings.NewReader(out))
	err := decoder.Decode(&struct {
		XMLName xml.Name `xml:"testsuites"`
	}{})
	if err != nil || !errors.Is(decoder.Decode(new(struct{})), io.EOF) {
		t.Errorf("not one report of JUnit (%v):\n%s", err, out)
	}
}

var folderAnnotation = regexp.MustCompile(`^::(error|warning|notice)( (file=[^:,]+)?(,line=\d+)?(,?title=[^:,]+)?)?::.`)

// folderWantAnnotations checks that there is one workflow command for each message, with the message's severity.
func folderWantAnnotations(t *testing.T, out string, messages []validate.Message) {
	t.Helper()
	lines := slices.Collect(strings.Lines(out))
	if len(lines) != len(messages) {
		t.Fatalf("%d annotations for %d messages:\n%s", len(lines), len(messages), out)
	}
	for i, line := range lines {
		level := strings.Replace(string(messages[i].Severity), "note", "notice", 1)
		if match := folderAnnotation.FindStringSubmatch(line); match == nil || match[1] != level {
			t.Errorf("%q does not annotate %s", line, messages[i])
		}
	}
}

func folderObject(kind, name, rest string) string {
	return "apiVersion: kafka.strimzi.io/v1\nkind: " + kind + "\nmetadata:\n  name: " + name + "\n  labels: {strimzi.io/cluster: shop}\n" + rest
}

func folderSeeds(f *testing.F) {
	f.Helper()
	const volumes = "  annotations:\n    sluice.dev/pod-templated-volumes: |\n      "
	var (
		kafka = folderObject("Kafka", "shop", volumes+"- {name: creds, secret: {secretName: 'a-{nodeId}', defaultMode: 256}}\n"+
			"    sluice.dev/cordon: '3,4'\nspec:\n  cruiseControl: {}\n  kafka:\n    version: 4.1.0\n"+
			"    listeners: [{name: plain, port: 9092, type: internal, tls: false}]\n    config: {default.replication.factor: 3}\n")
		pool = folderObject("KafkaNodePool", "nodes", "  annotations: {strimzi.io/next-node-ids: '[0-5]'}\n"+
			"spec:\n  replicas: 3\n  roles: [broker, controller]\n  resources: {limits: {memory: 1Gi}}\n  jvmOptions: {-Xmx: 2g}\n"+
			"  storage: {type: jbod, volumes: [{id: 0, type: persistent-claim, size: 2Gi}, {id: 1, type: ephemeral}]}\nstatus: {nodeIds: [0, 1, 2]}\n")
		topic     = folderObject("KafkaTopic", "orders", "spec:\n  partitions: 3\n  replicas: 5\n  config: {retention.ms: 1d, cleanup.policy: [delete]}\n")
		rebalance = folderObject("KafkaRebalance", "r", "spec: {mode: remove-brokers, brokers: [2], excludedTopics: 'a(.*'}\n")
		user      = folderObject("KafkaUser", "u", "spec:\n  authorization: {type: simple, acls: [{resource: {type: topic, name: a}, operations: [Read]}]}\n")
		connect   = folderObject("KafkaConnect", "shop", "spec: {replicas: 1, bootstrapServers: 'k:9092'}\n---\n") +
			folderObject("KafkaConnector", "c", "spec: {class: a.B, tasksMax: 1}\n")
		others = folderObject("KafkaBridge", "b", "spec: {http: {port: 80}}\n---\n") +
			folderObject("KafkaMirrorMaker2", "m", "spec: {mirrors: [{topicsPattern: '*'}]}\n")
		all           = strings.Join([]string{kafka, pool, topic, rebalance, user, connect, others}, "---\n")
		smaller       = strings.NewReplacer("2Gi", "1Gi", "replicas: 3", "replicas: 1").Replace(pool)
		kustomization = "resources: [../../base, a.yaml]\ncomponents: [../../components/c]\nlabels: [{pairs: {strimzi.io/cluster: shop}}]\n" +
			"patches:\n- path: patch.yaml\n- target: {kind: KafkaNodePool, name: 'n.*'}\n  patch: '[{op: add, path: /spec/roles, value: [broker]}]'\n"
		helm = "{{- range .Values.topics }}\n" + folderObject("KafkaTopic", "{{ .name }}", "spec:\n  {{- toYaml .spec | nindent 2 }}\n{{- end }}\n")
		list = `{"apiVersion":"v1","kind":"List","items":[{"apiVersion":"kafka.strimzi.io/v1beta2","kind":"KafkaTopic","metadata":{"name":"a"},"spec":{"partitions":1e400}}]}`
		odd  = `"\e[2J\x7f\u009b\u202e\n::error::a ##[error]b %0A"`
	)
	for i, files := range [][4]folderFile{
		{{"a.yaml", kafka}, {"b.yml", smaller}, {"list.json", list}, {"pool", pool}},
		{{"01-assert.yaml", all}, {"01-install.yaml", smaller}, {"02-errors.yaml", rebalance}, {"topic", topic}},
		{{"asserts/a.yaml", pool}, {"e2e/errors.yaml", kafka}, {"e2e/chainsaw-test.yaml", "apiVersion: chainsaw.kyverno.io/v1alpha1\nkind: Test\n"}, {"all", all}},
		{{"e2e/kafka-assert.yaml", kafka}, {"a.yaml", folderObject("KafkaNodePool", "($name)", "status:\n  (length(nodeIds)): 3\n")}, {"notes.txt", ""}, {"b", rebalance}},
		{{"overlays/eu/kustomization.yaml", kustomization}, {"overlays/eu/patch.yaml", smaller}, {"base/kustomization.yaml", "resources: [../all.yaml, .]\n"}, {"all", all}},
		{{"kustomization.yaml", kustomization}, {"patch.yaml", kafka + "$patch: merge\n"}, {"a.yaml", pool}, {"topic", topic}},
		{{"dev/a.yaml", all}, {"prod/a.yaml", kafka + "---\n" + smaller}, {"topics-stg.yaml", topic}, {"pool", pool}},
		{{"overlays/us/a.yaml", kafka}, {"clusters/shared/a.yaml", kafka}, {"team/a.yaml", connect}, {"pool", pool}},
		{{"chart/Chart.yaml", "apiVersion: v2\nname: a\n"}, {"chart/templates/a.yaml", helm}, {"chart/values.yaml", "kind: Kafka\ntopics: []\n"}, {"helm", helm}},
		{{"a.yaml", topic + "  {#if a}\n  topicName: {b ?: 'c'}\n  {#else}\n  {/if}\n"}, {"b.yml", "```yaml\n" + user + "```\n"}, {"list.json", "{"}, {"a", topic + "  topicName: ${A}\n"}},
		{{"a.yaml", folderObject("KafkaTopic", odd, "spec: {"+odd+": 1}\n")}, {"b.yml", "apiVersion: v1\nkind: " + odd}, {".git/a.yaml", ""}, {" ::error::a", topic}},
		{{"a.yaml", topic + "~: 1\n"}, {"b.yml", topic + "a: .nan\n"}, {"team/a.yaml", topic + "a: &a [b]\n*a : 1\n"}, {"\x1b[2J\a\x7f\u009b\u202e\xff\n##[error]a", topic}},
		{
			{"a.yaml", folderObject("Kafka", "a", volumes+"{name: a}\n")},
			{"b.yml", folderObject("KafkaConnect", "b", volumes+"- {name: [a], secret: 1}\n")},
			{"team/a.yaml", folderObject("KafkaTopic", "c", "  ownerReferences: [{apiVersion: v1, kind: Event, name: a, uid: b, controller: true}]\n  finalizers: [orphan, foregroundDeletion]\n")},
			{"d", folderObject("KafkaConnect", "d", volumes+"- {name: .inf, [\n")},
		},
	} {
		var names [3]uint8
		for j := range names {
			at := slices.Index(folderNames, files[j].name)
			if at < 0 {
				f.Fatalf("%s is not in folderNames", files[j].name)
			}
			names[j] = uint8(at)
		}
		for _, options := range []uint8{0, 1 | 1<<(i%8)} {
			f.Add(names[0], names[1], names[2], files[3].name, files[0].text, files[1].text, files[2].text, files[3].text, options)
		}
	}
}
