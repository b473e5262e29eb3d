package validate

import (
	"path"
	"regexp"
	"strings"
)

var (
	// assertFilePattern matches the names of assertion files of the Kubernetes test tools kuttl and Chainsaw, such as
	// 01-assert.yaml, topic-assert.yaml and asserts/topic.yaml.
	assertFilePattern = regexp.MustCompile(`(^|[/_.-])asserts?([_.-][^/]*|/[^/]*)$`)
	// stepFilePattern matches the names of the other files in such a test: errors files, which list objects that must not exist,
	// and patches and numbered steps such as 01-update.yaml, which kuttl applies as patches.
	stepFilePattern = regexp.MustCompile(`^\d+-|(^|[_.-])(errors?|patch)[_.-]`)
)

// isTestStep reports whether a document belongs to a test of kuttl or Chainsaw.
func (h *header) isTestStep() bool {
	return strings.HasPrefix(h.APIVersion, "kuttl.dev/") && h.Kind != "TestSuite" || strings.HasPrefix(h.APIVersion, "chainsaw.kyverno.io/")
}

// markTestAssertions marks the manifests that kuttl and Chainsaw tests use as assertions or patches. These are not complete
// objects, so validation must not report their missing fields. contents[i] is the parsed content of files[i].
func markTestAssertions(files []File, contents []fileContent) {
	testFolders := map[string]bool{}
	for i, c := range contents {
		if name := cleanSlashPath(files[i].Name); c.isTestStep || assertFilePattern.MatchString(name) {
			testFolders[path.Dir(name)] = true
		}
	}
	for i, c := range contents {
		name := cleanSlashPath(files[i].Name)
		if testFolders[path.Dir(name)] && (assertFilePattern.MatchString(name) || stepFilePattern.MatchString(path.Base(name))) {
			for _, m := range c.manifests {
				m.incompleteness.isTestAssertion = true
			}
		}
	}
}
