package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestUnusedKeyInCommandConfigOnlyCausesAWarning(t *testing.T) {
	path := filepath.Join(t.TempDir(), "client.properties")
	if err := os.WriteFile(path, []byte("security.protocol=SSL\nssl.client.auth=required\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	var warnings strings.Builder
	config, err := readCommandConfig(path, &warnings)
	const want = "Warning: --command-config: Sluice does not use every key; ignored: \"ssl.client.auth\".\n"
	if err != nil || config.TLS == nil || warnings.String() != want {
		t.Errorf("got %v, %v, and the warnings %q", config, err, warnings.String())
	}
}
