package validate_test

import (
	"maps"
	"strings"
	"testing"

	"github.com/sluice-kafka/sluice/internal/cli/validate"
)

// wholeObjects has a valid object of each kind that has rules.
var wholeObjects = map[string]string{
	"Kafka":          wholeKafka,
	"KafkaNodePool":  wholePool,
	"KafkaTopic":     topicHead + "spec: {partitions: 3}\n",
	"KafkaUser":      headOf("KafkaUser") + "spec: {}\n",
	"KafkaRebalance": headOf("KafkaRebalance") + "spec: {}\n",
	"KafkaConnector": headOf("KafkaConnector") + "spec: {class: com.example.Sink}\n",
	"KafkaBridge":    headOf("KafkaBridge") + "spec: {replicas: 1, bootstrapServers: 'kafka:9092', http: {port: 8080}}\n",
	"KafkaConnect": headOf("KafkaConnect") +
		"spec: {replicas: 1, bootstrapServers: 'kafka:9092', groupId: g, configStorageTopic: c, offsetStorageTopic: o, statusStorageTopic: s}\n",
	"KafkaMirrorMaker2": headOf("KafkaMirrorMaker2") + "spec:\n  replicas: 1\n" +
		"  target: {alias: b, bootstrapServers: 'b:9092', groupId: m, configStorageTopic: mc, offsetStorageTopic: mo, statusStorageTopic: ms}\n" +
		"  mirrors: [{source: {alias: a, bootstrapServers: 'a:9092'}, sourceConnector: {}}]\n",
}

// headOf returns the first six lines of an object that has the name of its counterpart in wholeObjects.
func headOf(kind string) string {
	name := map[string]string{"KafkaNodePool": "nodes", "KafkaTopic": "orders"}[kind]
	if name == "" {
		name = "shop"
	}
	return strings.NewReplacer("KafkaTopic", kind, "orders", name).Replace(topicHead)
}

// gapSorts are the ways in which a manifest can be incomplete. In each, rest is the text that follows the head of the object.
var gapSorts = map[string]struct {
	file, rest, countedAs string
	beside                repository
}{
	"an assertion":            {file: "t/01-assert.yaml", rest: "status: {observedGeneration: 1}\n", countedAs: "assertion"},
	"a folder of assertions":  {file: "t/asserts/ready.yaml", countedAs: "assertion"},
	"a step of kuttl":         {file: "t/01-change.yaml", rest: "spec: {}\n", countedAs: "assertion", beside: repository{"t/01-assert.yaml": ""}},
	"what must not exist":     {file: "t/errors.yaml", countedAs: "assertion", beside: repository{"t/test.yaml": "apiVersion: chainsaw.kyverno.io/v1alpha1\nkind: Test\n"}},
	"a Chainsaw expression":   {file: "t/ready.yaml", rest: "status:\n  (length(conditions)): 1\n", countedAs: "assertion"},
	"a patch of kustomize":    {file: "t/p.yaml", rest: "spec: {}\n", countedAs: "patch", beside: repository{"t/kustomization.yaml": "patches: [{path: p.yaml}]\n"}},
	"a patch directive":       {file: "t/p.yaml", rest: "$patch: delete\n", countedAs: "patch"},
	"a placeholder as a key":  {file: "t/p.yaml", rest: "spec:\n  ${KEY}: 1\n", countedAs: "placeholder"},
	"a placeholder as a spec": {file: "t/p.yaml", rest: "spec: ${SPEC}\n", countedAs: "placeholder"},
	"a template":              {file: "t/p.yaml", rest: "spec:\n  {{- toYaml .Values.spec | nindent 2 }}\n", countedAs: "template"},
}

func TestPartialManifestsOfEveryKindGetErrorsForMistakesButNotForMissingFields(t *testing.T) {
	t.Parallel()
	whole := repository{}
	for kind, text := range wholeObjects {
		whole["base/"+kind+".yaml"] = text
	}
	for kind := range wholeObjects {
		for name, gap := range gapSorts {
			t.Run(kind+"/"+name, func(t *testing.T) {
				t.Parallel()
				for _, others := range []repository{nil, whole} {
					files := repository{gap.file: headOf(kind) + gap.rest}
					maps.Copy(files, gap.beside)
					maps.Copy(files, others)
					for _, old := range [][]validate.File{nil, folder(t, texts(whole)), folder(t, texts(files))} {
						report, err := validate.Run(t.Context(), validate.Request{Files: folder(t, texts(files)), Old: old})
						if err != nil {
							t.Fatal(err)
						}
						wantIncomplete(t, report, gap.countedAs, 1)
						wantNoErrorIn(t, report, gap.file)
					}
					files[gap.file] = strings.Replace(files[gap.file], "  labels:", "  annotations: {not a key: a}\n  labels:", 1)
					wantSaid(t, files.check(t), gap.file+":5: error: "+kind)
				}
			})
		}
	}
}

func wantNoErrorIn(t *testing.T, report *validate.Report, file string) {
	t.Helper()
	for _, m := range report.Messages {
		if m.File == file && m.Severity == validate.Error {
			t.Error(m)
		}
	}
}

func TestKuttlAssertFilesDoNotPreventCheckingAKafkaAgainstItsNodePools(t *testing.T) {
	t.Parallel()
	report := repository{
		"kafka.yaml": wholeKafka, "pool.yaml": strings.Replace(wholePool, "replicas: 3", "replicas: 1", 1),
		"kafka-assert.yaml": headOf("Kafka"), "pool-assert.yaml": headOf("KafkaNodePool"),
	}.check(t)
	wantSaid(t, report, "[join-replication-factor]")
}
