package rulesdoc

import (
	"path"
	"regexp"
	"strings"

	"github.com/sluice-kafka/sluice/internal/words"
)

var markdownLink = regexp.MustCompile(`\[([^\[\]]+)\]\(([^)]+)\)`)

// formatForTerminal converts the Markdown documentation of a validation rule to plain text for `sluice explain`. section must
// have one line per paragraph. Paragraphs are wrapped, but YAML is not, so that it can be copied. The text ends with a list
// of links. The first is sectionURL, which points to the section itself. The others are the links within the section.
func formatForTerminal(section, sectionURL string) string {
	var page words.Page
	targets := []string{sectionURL}
	language := ""
	for line := range strings.SplitSeq(strings.TrimSpace(section), "\n") {
		switch {
		case strings.HasPrefix(line, "```"):
			language = strings.TrimPrefix(line, "```")
		case line == "":
			page.WriteString("\n")
		case language == "yaml":
			page.WriteString("  " + line + "\n")
		case language != "":
			page.Paragraph("  ", line)
		default:
			for _, link := range markdownLink.FindAllStringSubmatch(line, -1) {
				targets = append(targets, link[2])
			}
			page.Paragraph("", toPlainText(strings.TrimPrefix(line, "## ")))
		}
	}
	page.WriteString("\nDocumentation:\n")
	for _, target := range targets {
		if !strings.Contains(target, "://") {
			target = path.Join("docs/reference/rules", target)
		}
		page.WriteString("  " + target + "\n")
	}
	return page.String()
}

// toPlainText replaces Markdown links with their text, and backticks with quotes. The quotes are needed so that a value such as "."
// stays recognizable in a sentence.
func toPlainText(markdown string) string {
	return strings.ReplaceAll(markdownLink.ReplaceAllString(markdown, "$1"), "`", `"`)
}
