package integration

import (
	"crypto/tls"
	"encoding/json"
	"fmt"
	"net"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	admissionregistrationv1 "k8s.io/api/admissionregistration/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cli/status"
	"github.com/sluice-kafka/sluice/test/harness"
	"github.com/sluice-kafka/sluice/test/strimzi"
	"github.com/sluice-kafka/sluice/test/suite"
)

func TestInstallationThatCannotWorkSaysWhy(t *testing.T) {
	suite.Declare(t, suite.Long, suite.Operator)
	t.Parallel()
	in, err := controlPlane(t, harness.ControlPlaneOptions{}).PrepareChart(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	installCRDsWithV1beta2(t, in, false)
	if err := in.HelmUpgrade(t.Context(), os.Stderr, "", nil); err == nil || !strings.Contains(err.Error(), "Strimzi to 0.49") {
		t.Fatalf("with CRDs that lack v1, Helm has answered: %v", err)
	}
	var validating admissionregistrationv1.ValidatingWebhookConfigurationList
	if err := in.Client.List(t.Context(), &validating); err != nil || len(validating.Items) > 0 {
		t.Fatalf("%d webhook configurations are left: %v", len(validating.Items), err)
	}
	awaitStatus(t, in, func(r status.Report) bool {
		return hasReason(r.Notes, "OldAPIVersionOnly") && !hasReason(r.Notes, "NoClusters")
	})

	installCRDsWithV1beta2(t, in, true)
	awaitStatus(t, in, func(r status.Report) bool { return hasReason(r.Notes, "NoClusters") })
	if err := in.HelmUpgrade(t.Context(), os.Stderr, "", nil); err != nil {
		t.Fatal(err)
	}
	op := startOperator(t, in, "--leader-elect=true")
	awaitStatus(t, in, func(r status.Report) bool { return r.Operators[0].Webhooks.Answered })
	var topics apiv1.KafkaTopicList
	if err := in.Client.List(t.Context(), &topics); err != nil || len(topics.Items) > 0 {
		t.Errorf("the dry run has left %d KafkaTopics: %v", len(topics.Items), err)
	}
	wantNoHTTP2(t, in.WebhookPort)

	for _, policy := range []admissionregistrationv1.FailurePolicyType{admissionregistrationv1.Ignore, admissionregistrationv1.Fail} {
		blockWebhooks(t, in, policy)
		awaitStatus(t, in, func(r status.Report) bool {
			problems := r.Operators[0].Problems
			return hasReason(problems, "WebhooksUnreachable") && strings.Contains(problems[0].Next[0].Advice, "webhook.port=10250") &&
				strings.Contains(problems[0].Message, "https://") == (policy == admissionregistrationv1.Fail)
		})
	}
	stopAll(t, op)
	awaitStatus(t, in, func(r status.Report) bool {
		return hasReason(r.Operators[0].Problems, "OperatorDown") && !hasReason(r.Operators[0].Problems, "WebhooksUnreachable")
	})
}

// installCRDsWithV1beta2 serves the versions of Strimzi 0.49 to 0.51, or without v1 those of Strimzi 0.48 and older.
func installCRDsWithV1beta2(t *testing.T, in *harness.Installation, withV1 bool) {
	t.Helper()
	crds := strimziCRDs(t, strimzi11)
	for _, crd := range crds {
		strimzi.AddV1beta2(crd)
		if spec := crd.Object["spec"].(map[string]any); !withV1 {
			spec["versions"] = spec["versions"].([]any)[1:]
		}
	}
	if err := in.Install(t.Context(), crds); err != nil {
		t.Fatal(err)
	}
}

// blockWebhooks sends the API server to a port that never answers, like one behind a firewall.
func blockWebhooks(t *testing.T, in *harness.Installation, policy admissionregistrationv1.FailurePolicyType) {
	t.Helper()
	silent, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = silent.Close() })
	eventually(t, func() error {
		var config admissionregistrationv1.ValidatingWebhookConfiguration
		if err := in.Client.Get(t.Context(), client.ObjectKey{Name: "sluice"}, &config); err != nil {
			return err
		}
		for i := range config.Webhooks {
			hook := &config.Webhooks[i]
			hook.ClientConfig.URL, hook.FailurePolicy, hook.TimeoutSeconds = new("https://"+silent.Addr().String()), &policy, new(int32(1))
		}
		return in.Client.Update(t.Context(), &config)
	})
}

func wantNoHTTP2(t *testing.T, port int) {
	t.Helper()
	dialer := tls.Dialer{Config: &tls.Config{InsecureSkipVerify: true, NextProtos: []string{"h2", "http/1.1"}}}
	conn, err := dialer.DialContext(t.Context(), "tcp", fmt.Sprint("127.0.0.1:", port))
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = conn.Close() }()
	if got := conn.(*tls.Conn).ConnectionState().NegotiatedProtocol; got != "http/1.1" {
		t.Errorf("port %d speaks %q", port, got)
	}
}

func awaitStatus(t *testing.T, in *harness.Installation, isExpected func(status.Report) bool) {
	t.Helper()
	eventually(t, func() error {
		out, err := exec.CommandContext(t.Context(), in.Executable, "status", "-A", "-o", "json", "--kubeconfig", in.Kubeconfig).Output()
		var report status.Report
		if err != nil || json.Unmarshal(out, &report) != nil || !isExpected(report) {
			return fmt.Errorf("the status is %s: %w", out, err)
		}
		return nil
	})
}

func hasReason(items []status.Item, reason string) bool {
	return slices.ContainsFunc(items, func(item status.Item) bool { return item.Reason == reason })
}
