package clustercerts_test

import (
	"bytes"
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	certmanagerv1 "github.com/cert-manager/cert-manager/pkg/apis/certmanager/v1"
	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	"k8s.io/apimachinery/pkg/util/validation"
	"sigs.k8s.io/yaml"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/clustercerts"
	"github.com/sluice-kafka/sluice/internal/cluster/nodepool"
)

var update = flag.Bool("update", false, "update the golden file")

func TestNewClusterGetsTheExpectedIssuersAndCertificates(t *testing.T) {
	t.Parallel()
	k := kafka("shop")
	k.Spec.EntityOperator = &apiv1.EntityOperatorSpec{UserOperator: &apiextensionsv1.JSON{Raw: []byte("{}")}}
	d := clustercerts.Decide(clustercerts.Input{Kafka: k, Secrets: map[string]*corev1.Secret{}, Nodes: []nodepool.Node{
		{ID: 0, Pool: "controllers", Pod: "shop-controllers-0", Controller: true}, {ID: 1, Pool: "brokers", Pod: "shop-brokers-1", Broker: true},
	}})
	var got bytes.Buffer
	for _, o := range d.Objects {
		text, err := yaml.Marshal(o)
		if err != nil {
			t.Fatal(err)
		}
		got.WriteString("---\n")
		got.Write(text)
	}
	const golden = "testdata/certificates.yaml"
	if *update {
		if err := os.WriteFile(golden, got.Bytes(), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	want, err := os.ReadFile(golden)
	if err != nil {
		t.Fatalf("%v; go test ./internal/cluster/clustercerts -update writes it", err)
	}
	if diff := cmp.Diff(string(want), got.String()); diff != "" {
		t.Errorf("-want +got:\n%s", diff)
	}
}

func TestCertificateLifetimesFollowValidityDaysAndRenewalDays(t *testing.T) {
	t.Parallel()
	const day = 24 * time.Hour
	tests := map[string]struct {
		clusterCA        string
		ca, caRenews     time.Duration
		node, nodeRenews time.Duration
	}{
		"by default":          {"{}", 3650 * day, 1825 * day, 0, 0},
		"given":               {`{"validityDays": 100, "renewalDays": 20}`, 100 * day, 20 * day, 100 * day, 20 * day},
		"only the validity":   {`{"validityDays": 20}`, 20 * day, 0, 20 * day, 0},
		"only the renewal":    {`{"renewalDays": 20}`, 365 * day, 20 * day, 365 * day, 20 * day},
		"more than a century": {`{"validityDays": 9223372036854775807}`, 36500 * day, 30 * day, 36500 * day, 30 * day},
		"unreadable":          {`{"validityDays": "x"}`, 3650 * day, 1825 * day, 0, 0},
	}
	for name, tc := range tests {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, 1)
			w.kafka.Spec.ClusterCA = &apiextensionsv1.JSON{Raw: []byte(tc.clusterCA)}
			w.pass(step)
			spec := func(name string) (duration, renewBefore time.Duration) {
				s := w.certificates[name].Spec
				if s.Duration != nil {
					duration = s.Duration.Duration
				}
				if s.RenewBefore != nil {
					renewBefore = s.RenewBefore.Duration
				}
				return duration, renewBefore
			}
			if duration, before := spec("shop-cluster-ca"); duration != tc.ca || before != tc.caRenews {
				t.Errorf("the CA is valid for %v and renewed %v before", duration, before)
			}
			for _, name := range []string{"shop-mixed-0", "shop-cluster-operator"} {
				if duration, before := spec(name); duration != tc.node || before != tc.nodeRenews {
					t.Errorf("%s is valid for %v and renewed %v before", name, duration, before)
				}
			}
		})
	}
}

// The longest possible cluster name must fit into certificates. It is limited by the name of the bootstrap Service, because
// a host name has at most 63 characters.
func TestCertificatesAreValidForTheLongestAllowedClusterName(t *testing.T) {
	t.Parallel()
	name := strings.Repeat("c", 63-len("-kafka-bootstrap"))
	k := kafka(name)
	k.Namespace = strings.Repeat("n", 63)
	node := nodepool.Node{ID: 123, Pool: "pool-name-x", Pod: nodepool.PodName(name, "pool-name-x", 123), Broker: true}
	d := clustercerts.Decide(clustercerts.Input{Kafka: k, Secrets: map[string]*corev1.Secret{}, Nodes: []nodepool.Node{node}})
	names := map[string]bool{}
	for _, o := range d.Objects {
		for _, v := range o.GetLabels() {
			if problems := validation.IsValidLabelValue(v); len(problems) > 0 {
				t.Errorf("label %q: %v", v, problems)
			}
		}
		c, ok := o.(*certmanagerv1.Certificate)
		if !ok {
			continue
		}
		if names[c.Spec.SecretName] {
			t.Errorf("two certificates in Secret %s", c.Spec.SecretName)
		}
		names[c.Spec.SecretName] = true
		for _, attribute := range append(append([]string{c.Spec.CommonName}, c.Spec.Subject.OrganizationalUnits...), c.Spec.Subject.Organizations...) {
			if len(attribute) > 64 {
				t.Errorf("%q is too long for a subject", attribute)
			}
		}
		for _, n := range c.Spec.DNSNames {
			if problems := validation.IsDNS1123Subdomain(n); len(problems) > 0 {
				t.Errorf("DNS name %q: %v", n, problems)
			}
		}
	}
}

// Java reads the trust store and trusts all of its certificates.
func TestKeytoolCanReadThePublishedTrustStore(t *testing.T) {
	t.Parallel()
	keytool, err := exec.LookPath("keytool")
	if err != nil && os.Getenv("CI") == "true" {
		t.Fatal(err)
	}
	if err != nil {
		t.Skip("Java is not installed")
	}
	w := newWorld(t, 10)
	w.pass(5 * time.Minute)
	damages["deleted"](w, "shop-cluster-ca-issued")
	w.pass(time.Minute)
	published := w.secrets["shop-cluster-ca-cert"].Data
	store := filepath.Join(t.TempDir(), "ca.p12")
	if err := os.WriteFile(store, published["ca.p12"], 0o600); err != nil {
		t.Fatal(err)
	}
	out, err := exec.Command(keytool, "-list", "-keystore", store, "-storepass", string(published["ca.password"])).CombinedOutput()
	if err != nil || strings.Count(string(out), "trustedCertEntry") != 2 {
		t.Errorf("%v\n%s", err, out)
	}
}
