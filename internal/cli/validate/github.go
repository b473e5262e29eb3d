package validate

import (
	"fmt"
	"io"
	"strings"
)

// gitHubLevels maps each severity to the GitHub Actions workflow command that shows a message of that severity on a file.
var gitHubLevels = map[Severity]string{Error: "error", Warning: "warning", Note: "notice"}

var (
	gitHubTextEscaper     = strings.NewReplacer("%", "%25", "\r", "%0D", "\n", "%0A")
	gitHubPropertyEscaper = strings.NewReplacer("%", "%25", "\r", "%0D", "\n", "%0A", ":", "%3A", ",", "%2C")
)

// writeGitHub prints each message as a workflow command, such as "::error file=a.yaml,line=3::text", which GitHub Actions shows
// as an annotation in the pull request (docs.github.com, "Workflow commands for GitHub Actions").
func (r *Report) writeGitHub(w io.Writer) error {
	for _, m := range r.Messages {
		var properties []string
		if m.removedFrom != "" { // m.File is a copy from --old, so use the path that the file has in the pull request
			m.File, m.Line = m.removedFrom, 0
		}
		if m.File != "" && m.File != Stdin {
			properties = append(properties, "file="+gitHubPropertyEscaper.Replace(escapePathForCI(m.File)))
			if m.Line > 0 {
				properties = append(properties, fmt.Sprintf("line=%d", m.Line))
			}
		}
		if m.Rule != "" {
			properties = append(properties, "title="+gitHubPropertyEscaper.Replace("sluice: "+m.Rule))
		}
		command := gitHubLevels[m.Severity]
		if len(properties) > 0 {
			command += " " + strings.Join(properties, ",")
		}
		if _, err := fmt.Fprintf(w, "::%s::%s\n", command, gitHubTextEscaper.Replace(m.body())); err != nil {
			return err
		}
	}
	return nil
}
