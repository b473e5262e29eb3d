package security

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
)

func TestWrittenPropertiesKeepEveryCharacterOfAPassword(t *testing.T) {
	for _, password := range []Secret{"plain", ` a"b\c; x="y" `, "grüß€😀", "two\nsecurity.protocol=SSL"} {
		text, err := Config{SASL: &SASL{Mechanism: MechanismScramSHA512, Username: "ann", Password: password}}.Properties()
		path := filepath.Join(t.TempDir(), "client.properties")
		if err := errors.Join(err, os.WriteFile(path, []byte(text), 0o600)); err != nil {
			t.Fatal(err)
		}
		if read, err := ParseFile(path); err != nil || read.Config.TLS != nil || read.Config.SASL.Password != password {
			t.Errorf("%q is not read back from %s: %v", string(password), string(text), err)
		}
	}
	if text, err := (Config{SASL: &SASL{Mechanism: MechanismOAuthBearer}}).Properties(); err == nil || text != "" {
		t.Error("incomplete settings for OAuth were written")
	}
}
