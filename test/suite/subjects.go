package suite

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// Subject is the feature that a test is about, or the special setup that it needs.
type Subject string

// The subjects that name features. Each value is the constant's name in kebab case.
const (
	Admission  Subject = "admission"  // rules, templated volumes and sluice validate
	Clusters   Subject = "clusters"   // running, restarting, upgrading and restoring clusters
	Docs       Subject = "docs"       // the manual's commands and pictures, the examples and the demo
	Harness    Subject = "harness"    // the fakes and tools of the tests themselves
	Health     Subject = "health"     // sluice check and sluice status
	Install    Subject = "install"    // upgrading, monitoring and uninstalling an operator that runs in pods
	Kafka      Subject = "kafka"      // the Kafka client, and the contracts between Kafka and its fakes
	Operator   Subject = "operator"   // the chart, the CRDs, the webhook certificate, and code that all features share
	Protection Subject = "protection" // guards against the loss of records
	Rebalance  Subject = "rebalance"  // moving replicas and leaders
	Release    Subject = "release"    // what make release builds
	Scaling    Subject = "scaling"    // adding and removing brokers
	TLS        Subject = "tls"        // the certificates and listeners of clusters
	Topics     Subject = "topics"     // the topic controller
	Traffic    Subject = "traffic"    // measuring and balancing traffic
)

// The subjects whose tests need a setup from test/README.md.
const (
	GitOps       Subject = "gitops"        // the real Argo CD
	Kubernetes   Subject = "kubernetes"    // any real Kubernetes
	Machines     Subject = "machines"      // the real Kubernetes of test/kubernetes/node
	OlderStrimzi Subject = "older-strimzi" // the last Strimzi without templatedVolumes and cordons
	Strimzi      Subject = "strimzi"       // the newest Strimzi
)

// folders lists every subject with the folders of its unit tests. The deepest folder decides, and the rest is Operator.
var folders = map[Subject][]string{
	Admission:  {"webhooks", "controllers/volumes", "internal/validation", "internal/volumes", "internal/cli/validate", "test/cases", "test/flux"},
	Clusters:   {"controllers/cluster", "internal/cluster"},
	Docs:       {"internal/rulesdoc", "test/demo"},
	Harness:    {"test", ".tools"},
	Health:     {"internal/cli/check", "internal/cli/status", "internal/cluster/health"},
	Kafka:      {"internal/kafka", "test/kafka"},
	Protection: {"internal/topic/loss", "internal/kube/deletionhold", "test/sequences"},
	Rebalance:  {"controllers/rebalance", "internal/rebalance", "internal/cli/rebalance", "internal/cruisecontrol", "test/bench/plan"},
	Scaling:    {"internal/cluster/scaledown", "internal/rebalance/autorebalance", "internal/rebalance/strimziscaling"},
	TLS:        {"internal/tlskeys", "internal/cluster/clustercerts"},
	Topics:     {"controllers/topic", "controllers/standalone", "internal/topic", "internal/cli/export"},
	Traffic:    {"internal/cli/top", "internal/rebalance/traffic"},
	GitOps:     nil, Install: nil, Kubernetes: nil, Machines: nil, OlderStrimzi: nil, Operator: nil, Release: nil, Strimzi: nil,
}

// Subjects returns all subjects in alphabetical order.
func Subjects() []Subject { return slices.Sorted(maps.Keys(folders)) }

// ParseSubjects reads a comma-separated list, which may be empty.
func ParseSubjects(list string) (subjects []Subject, err error) {
	for name := range strings.FieldsSeq(strings.ReplaceAll(list, ",", " ")) {
		if _, known := folders[Subject(name)]; !known {
			return nil, fmt.Errorf("unknown subject %q: use one or more of %v", name, Subjects())
		}
		subjects = append(subjects, Subject(name))
	}
	return subjects, nil
}

func subjectOfFolder(dir string) Subject {
	found, depth := Operator, 0
	for subject, list := range folders {
		for _, folder := range list {
			if len(folder) > depth && strings.HasPrefix(dir+"/", folder+"/") {
				found, depth = subject, len(folder)
			}
		}
	}
	return found
}
