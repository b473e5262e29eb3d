package integration

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"sigs.k8s.io/yaml"

	"github.com/sluice-kafka/sluice/test/harness"
	"github.com/sluice-kafka/sluice/test/suite"
)

// chartWithStrimzisCRDs returns the folder of a chart that has CRDs where Strimzi's has them.
func chartWithStrimzisCRDs(t *testing.T) string {
	t.Helper()
	files := map[string][]byte{"Chart.yaml": []byte("{apiVersion: v2, name: other-operator, version: 1.0.0}")}
	for _, crd := range strimziCRDs(t, strimzi12) {
		manifest, err := yaml.Marshal(crd.Object)
		if err != nil {
			t.Fatal(err)
		}
		files["crds/"+crd.GetName()+".yaml"] = manifest
	}
	folder := t.TempDir()
	if err := os.Mkdir(filepath.Join(folder, "crds"), 0o700); err != nil {
		t.Fatal(err)
	}
	for name, content := range files {
		if err := os.WriteFile(filepath.Join(folder, name), content, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return folder
}

// asAdministrator runs one of the harness's programs.
func asAdministrator(t *testing.T, cp *harness.ControlPlane, program string, args ...string) {
	t.Helper()
	path, err := harness.Program(t.Context(), os.Stderr, program)
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(t.Context(), path, append(args, "--kubeconfig", cp.Kubeconfig)...)
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%s %s: %v\n%s", program, strings.Join(args, " "), err, out)
	}
}

// wantStrimzisCRDsToStay checks that all CRDs have Strimzi's schemas, also after Sluice started again.
func wantStrimzisCRDsToStay(t *testing.T, cp *harness.ControlPlane, in *harness.Installation) {
	t.Helper()
	before := crdsByName(t, cp)
	for name, crd := range before {
		if schema := crd.Spec.Versions[0].Schema.OpenAPIV3Schema; !slices.Contains(schema.Required, "spec") || schema.XPreserveUnknownFields != nil {
			t.Errorf("%s is still Sluice's", name)
		}
	}
	stopAll(t, twoReplicas(t, in)...)
	if diff := cmp.Diff(specs(before), specs(crdsByName(t, cp))); diff != "" {
		t.Errorf("Sluice changed Strimzi's CRDs, -before +after:\n%s", diff)
	}
}

func TestHelmInstallsStrimziAfterSluice(t *testing.T) {
	suite.Declare(t, suite.Long, suite.Operator)
	t.Parallel()
	cp := controlPlane(t, harness.ControlPlaneOptions{})
	in := withHelm(t, cp, "", nil)
	stopAll(t, twoReplicas(t, in)...)
	asAdministrator(t, cp, harness.HelmCommand, "install", "strimzi", chartWithStrimzisCRDs(t))
	wantStrimzisCRDsToStay(t, cp, in)
}

// Helm 3 adds the CRDs that are missing, and leaves the others.
func TestWarningEventIsEmittedWhileStrimziRunsOnSluicesCRDs(t *testing.T) {
	suite.Declare(t, suite.Long, suite.Operator)
	t.Parallel()
	cp := controlPlane(t, harness.ControlPlaneOptions{})
	in := withHelm(t, cp, "", nil)
	op, err := in.StartOperator(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(op.Kill)
	waitLogged(t, op, "Successfully acquired lease")
	installPodSets(t, cp)
	waitEvent(t, in, "default", "CustomResourceDefinition", "StrimziLacksItsCRDs", "kafkas.kafka.strimzi.io", "kafkatopics.kafka.strimzi.io", "--force-conflicts")

	asAdministrator(t, cp, harness.Kubectl, "apply", "--server-side", "--force-conflicts", "-f", filepath.Join(chartWithStrimzisCRDs(t), "crds"))
	waitLogged(t, op, "Strimzi has its own CRDs now")
	stopAll(t, op)
	wantStrimzisCRDsToStay(t, cp, in)
}

func waitLogged(t *testing.T, op *harness.Operator, text string) {
	t.Helper()
	eventually(t, func() error {
		log, err := os.ReadFile(op.Log)
		if err == nil && !bytes.Contains(log, []byte(text)) {
			return fmt.Errorf("the operator has not logged %q", text)
		}
		return err
	})
}
