package main

import (
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/sluice-kafka/sluice/internal/words"
)

// runError is an error that is not about the command line.
type runError struct{ error }

func (e runError) Unwrap() error { return e.error }

func isUsageError(err error) bool { return !errors.As(err, new(runError)) }

// printError is the only place that prints the error of a command. It may quote files, their names and brokers, so
// control characters are escaped, and all lines but the first are indented.
func printError(out io.Writer, err error) {
	prefix := "sluice: "
	for line := range strings.SplitSeq(strings.TrimRight(err.Error(), "\n"), "\n") {
		fmt.Fprintln(out, words.Line(prefix+strings.TrimPrefix(line, "  ")))
		prefix = "  "
	}
}
