package main

import (
	"fmt"
	"io"

	"github.com/sluice-kafka/sluice/internal/kafka/security"
	"github.com/sluice-kafka/sluice/internal/words"
)

// readCommandConfig reads the TLS and SASL settings from the properties file that --command-config names. Problems that are not
// fatal, such as an unused key, are printed to the warnings writer.
func readCommandConfig(path string, warnings io.Writer) (security.Config, error) {
	file, err := security.ParseFile(path)
	if err != nil {
		return security.Config{}, fmt.Errorf("--command-config: %w", err)
	}
	for _, warning := range file.Warnings {
		fmt.Fprintln(warnings, words.Line("Warning: --command-config: "+warning+"."))
	}
	return file.Config, nil
}
