package validate

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"strings"

	"github.com/sluice-kafka/sluice/internal/words"
)

// Formats of a report.
const (
	FormatText   = "text"
	FormatJSON   = "json"
	FormatJUnit  = "junit"
	FormatGitHub = "github"
)

// Formats are the formats that Write supports.
var Formats = []string{FormatText, FormatJSON, FormatJUnit, FormatGitHub}

// Write prints the report in the given format, which must be one of Formats.
func (r *Report) Write(w io.Writer, format string) error {
	write := map[string]func(io.Writer) error{
		FormatText: r.writeText, FormatJSON: r.writeJSON, FormatJUnit: r.writeJUnit, FormatGitHub: r.writeGitHub,
	}[format]
	if write == nil {
		return fmt.Errorf("format %q is not one of %s", format, strings.Join(Formats, ", "))
	}
	if err := write(w); err != nil {
		return fmt.Errorf("the report cannot be written: %w", causeOf(err))
	}
	return nil
}

func (r *Report) writeText(w io.Writer) error {
	for _, m := range mergeEphemeralStorageWarnings(r.Messages) {
		if _, err := fmt.Fprintln(w, m); err != nil {
			return err
		}
	}
	return nil
}

func (r *Report) writeJSON(w io.Writer) error {
	var encoded bytes.Buffer
	encoder := json.NewEncoder(&encoded)
	encoder.SetIndent("", "  ")
	encoder.SetEscapeHTML(false)
	err := encoder.Encode(struct {
		Files      int            `json:"files"`
		Objects    int            `json:"objects"`
		Errors     int            `json:"errors"`
		Warnings   int            `json:"warnings"`
		Skipped    map[string]int `json:"skipped"`
		Incomplete map[string]int `json:"incomplete,omitempty"` // partly checked manifests, by reason, such as "patch"
		Messages   []Message      `json:"messages"`
	}{r.Files, len(r.Objects), r.Count(Error), r.Count(Warning), r.Skipped, r.PartlyCheckedByReason, append([]Message{}, r.Messages...)})
	if err == nil {
		_, err = w.Write(words.EscapeJSON(encoded.Bytes()))
	}
	return err
}
