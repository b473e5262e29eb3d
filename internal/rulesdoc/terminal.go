package rulesdoc

import (
	"path"
	"regexp"
	"strings"

	"github.com/sluice-kafka/sluice/internal/words"
)

var markdownLink = regexp.MustCompile(`\[([^\[\]]+)\]\(([^)]+)\)`)

// forTerminal converts a rule's Markdown section, with one line per paragraph, to plain text.
// YAML is never wrapped, so that it can be copied.
// The targets of links are listed at the end, after the section's own address.
func forTerminal(section, address string) string {
	var page words.Page
	targets := []string{address}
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
			page.Paragraph("", plain(strings.TrimPrefix(line, "## ")))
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

// plain replaces Markdown links with their text, and backticks with quotes. The quotes are needed so that a value such as "."
// stays recognizable in a sentence.
func plain(markdown string) string {
	return strings.ReplaceAll(markdownLink.ReplaceAllString(markdown, "$1"), "`", `"`)
}
