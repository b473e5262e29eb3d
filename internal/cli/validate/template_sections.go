package validate

import (
	"regexp"
	"slices"
	"strings"
)

var (
	// sectionTag matches the tags of Qute, such as {#if a} and {/if}, and those of Handlebars and Mustache, which have
	// two braces. It also matches the comments and parameter declarations of Qute, and what only looks like a tag.
	sectionTag = regexp.MustCompile(`\$?\{\{?[#^][A-Za-z][^{}]*\}\}?|\$?\{\{?/[\w.]*\}\}?|\{![^{}]*!\}|\{@[a-z][^{}\n]*\}`)
	// quteExpression matches values with a default, a method or a namespace, which YAML would read as maps.
	quteExpression = regexp.MustCompile(`[${]?\{[A-Za-z_][\w.]*(\(| \?: | or |:\w)[^{}\n]*\}`)
)

// markSections replaces each tag of a section with a mark, and keeps its line ends.
func markSections(text string) string {
	marked := sectionTag.ReplaceAllStringFunc(text, func(tag string) string {
		// ${#list} is a length in a shell, and {#note#} a comment of Jinja.
		if tag[0] == '$' || strings.HasSuffix(tag, "#}") {
			return tag
		}
		return markOfSection(strings.Trim(tag, "{}")) + strings.Repeat("\n", strings.Count(tag, "\n"))
	})
	if marked == text {
		return text
	}
	return quteExpression.ReplaceAllStringFunc(marked, func(expression string) string {
		if expression[0] == '$' || expression[1] == '{' {
			return expression
		}
		return asPlaceholder(expression)
	})
}

// markOfSection returns the mark for a tag without its braces. Users define their own sections, so every unknown
// name opens one.
func markOfSection(tag string) string {
	name, hasNoEnd := word.FindString(tag), strings.HasSuffix(tag, "/")
	switch {
	case tag[0] == '/':
		return markEnd
	case tag[0] == '!' || tag[0] == '@' || hasNoEnd && (name == "let" || name == "set"):
		return ""
	case hasNoEnd:
		return markFields
	case slices.Contains([]string{"else", "is", "case"}, name):
		return markElse
	}
	return markOpen
}
