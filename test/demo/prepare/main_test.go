package main

import (
	"os/exec"
	"strings"
	"testing"
)

func TestGoBuildOutputIsReducedToCompilerErrorsAndAPackageCount(t *testing.T) {
	const failure = "# example.com/b\nb.go:3:1: syntax error\n"
	packages := 0
	got := readBuild(strings.NewReader("go: downloading example.com/a v1.0.0\nruntime\nexample.com/b\n"+failure), func() { packages++ })
	if got != failure || packages != 2 {
		t.Errorf("got %d packages and %q", packages, got)
	}
}

// With a Kubernetes library, the downloads and the progress would begin only after most of the compilation.
func TestThisProgramDoesNotDependOnKubernetesLibraries(t *testing.T) {
	out, err := exec.CommandContext(t.Context(), "go", "list", "-deps", ".").Output()
	if err != nil || strings.Contains(string(out), "k8s.io/") {
		t.Errorf("the dependencies are (%v):\n%s", err, out)
	}
}
