package harness

import (
	"os"
	"path/filepath"
	"testing"
)

// The environment variables that name a folder with the contents of Strimzi's images and its chart.
const (
	EnvStrimzi      = "STRIMZI_HOME"
	EnvOlderStrimzi = "OLDER_STRIMZI_HOME"
)

// StrimziHome returns the folder that one of these variables names, or fails the test.
func StrimziHome(t *testing.T, variable string) string {
	t.Helper()
	home := os.Getenv(variable)
	if !filepath.IsAbs(home) {
		t.Fatalf("%s is %q: set it to the absolute path of a real Strimzi, as test/README.md describes", variable, home)
	}
	return home
}

// TopicOperatorJars returns the folder with the jars of Strimzi's Topic Operator, or fails the test.
func TopicOperatorJars(t *testing.T) string {
	t.Helper()
	return filepath.Join(StrimziHome(t, EnvStrimzi), "strimzi", "lib")
}
