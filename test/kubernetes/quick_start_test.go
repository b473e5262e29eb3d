package kubernetes

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/sluice-kafka/sluice/test/suite"
)

var fenced = regexp.MustCompile("(?ms)^```[a-z]+\n(.*?)\n```$")

// quickStart returns the README's command that installs Sluice, the one that is refused, and the refusal.
func quickStart(t *testing.T) (install, mistake, refusal string) {
	t.Helper()
	page, err := os.ReadFile("README.md")
	if err != nil {
		t.Fatal(err)
	}
	blocks := fenced.FindAllStringSubmatch(string(page), -1)
	i := slices.IndexFunc(blocks, func(b []string) bool { return strings.HasPrefix(b[1], "helm install") })
	if i < 0 || i+2 >= len(blocks) {
		t.Fatal("the README has no helm install that a mistake and its refusal follow")
	}
	return blocks[i][1], blocks[i+1][1], blocks[i+2][1]
}

func TestQuickStartInstallsSluiceWhichThenRefusesAnInvalidResource(t *testing.T) {
	suite.Declare(t, suite.Nightly, suite.Kubernetes)
	install, mistake, refusal := quickStart(t)
	for _, certificate := range []string{"self-signed", "cert-manager"} {
		t.Run(certificate, func(t *testing.T) {
			useCluster(t)
			command := install
			if certificate == "cert-manager" {
				startCertManager(t)
				command += " --set certManager.enabled=true"
			}
			run(t, command)
			out, err := try(mistake)
			if err == nil || !slices.Equal(strings.Fields(out), strings.Fields(refusal)) {
				t.Errorf("the mistake ended with %v:\n%s\nwant:\n%s", err, out, refusal)
			}
			for _, right := range []string{"create pods", "patch pods", "delete pods", "delete persistentvolumeclaims", "get secrets", "list secrets"} {
				if answer, _ := try("kubectl auth can-i " + right + " --as system:serviceaccount:sluice:sluice"); answer != "no" {
					t.Errorf("may the operator %s? %s", right, answer)
				}
			}
			run(t, "helm uninstall sluice -n sluice --wait")
			run(t, mistake) // nothing is left that refuses it
		})
	}
}
