package validate

import (
	"regexp"
	"slices"
	"strings"
)

var (
	// sectionTag matches the tags that open and close a section, such as a condition or a loop, in three template languages: Qute
	// (of Quarkus), as in {#if a} and {/if}, and Handlebars and Mustache, which use two braces. It also matches Qute's comments
	// and parameter declarations, and some text that only looks like a tag.
	sectionTag = regexp.MustCompile(`\$?\{\{?[#^][A-Za-z][^{}]*\}\}?|\$?\{\{?/[\w.]*\}\}?|\{![^{}]*!\}|\{@[a-z][^{}\n]*\}`)
	// quteExpression matches Qute expressions with a default, a method or a namespace, such as {name ?: 'a'}, which YAML would
	// otherwise parse as mappings.
	quteExpression = regexp.MustCompile(`[${]?\{[A-Za-z_][\w.]*(\(| \?: | or |:\w)[^{}\n]*\}`)
)

// replaceSectionTags replaces each section tag in a template with a mark. A mark is a control character, such as blockStartMark
// or blockEndMark, by which stripTemplateSyntax later finds the conditional lines. replaceSectionTags keeps the line breaks
// within a tag, so that line numbers do not change. If the text has section tags, its Qute expressions are also turned into
// placeholders.
func replaceSectionTags(text string) string {
	marked := sectionTag.ReplaceAllStringFunc(text, func(tag string) string {
		// These are not section tags: ${#list} is the length of a shell variable, and {#note#} is a Jinja comment.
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

// markOfSection returns the mark for a tag, which is passed without its braces. Users can define their own sections, so any
// unknown name is assumed to open a section.
func markOfSection(tag string) string {
	// A self-closing tag has no end tag. Apart from let and set, which print nothing, it may insert fields, as {#include a /}
	// does.
	name, isSelfClosing := wordPattern.FindString(tag), strings.HasSuffix(tag, "/")
	switch {
	case tag[0] == '/':
		return blockEndMark
	case tag[0] == '!' || tag[0] == '@' || isSelfClosing && (name == "let" || name == "set"):
		return ""
	case isSelfClosing:
		return insertedFieldsMark
	case slices.Contains([]string{"else", "is", "case"}, name):
		return elseMark
	}
	return blockStartMark
}
