package validate

import (
	"context"
	"fmt"
	"hash/maphash"
	"io"
	"slices"

	"github.com/sluice-kafka/sluice/internal/words"
)

// `sluice validate --old` compares only complete manifests of Strimzi's resources. Any other file can change or delete these
// resources too, through a tool such as Helm, kustomize or Flux. Neither the name nor the content of a file shows whether it does,
// so the report counts all changed files that were not compared.

const ruleNotCompared = "change-not-compared"

// digestSeed is the seed of all hashes that show whether a file or a document has changed.
var digestSeed = maphash.MakeSeed()

// noteUncomparedFiles returns one note about the added, removed and edited files whose change was not compared, if there are any.
func noteUncomparedFiles(ctx context.Context, old, current revision, req Request) []Message {
	if len(old.files) == 0 {
		return nil
	}
	// Without -R, a manifest in a subfolder is among the other files, even if the user has also named that subfolder.
	names := slices.DeleteFunc(changedFiles(ctx, req.OldOtherFiles, req.OtherFiles), func(name string) bool {
		return old.index.files[cleanSlashPath(name)].Open != nil || current.index.files[cleanSlashPath(name)].Open != nil
	})
	names = append(names, uncomparedManifestFiles(old, current)...)
	if len(names) == 0 {
		return nil
	}
	slices.Sort(names)
	names = slices.Compact(names)
	return []Message{fileMessage(File{}, 0, Note, ruleNotCompared, fmt.Sprintf(
		"the changes in %s were not compared, or only in part (%s): only complete manifests of Strimzi's resources are compared, so review the rest "+
			"yourself, and render both revisions if you use templates or patches (see docs/guides/pull-requests.md#rendering-both-revisions)",
		words.Count(len(names), "file"), words.List(names, words.DefaultListLimit)))}
}

// uncomparedManifestFiles returns the paths of the YAML and JSON files with a change that was not compared.
func uncomparedManifestFiles(old, current revision) (names []string) {
	contentAt, existed := map[string]fileContent{}, map[string]bool{}
	for i, name := range current.paths {
		contentAt[name] = current.contents[i]
	}
	for i, name := range old.paths {
		existed[name] = true
		if !old.files[i].NewVersionNotChecked && hasUncomparedChange(old.contents[i], contentAt[name]) {
			names = append(names, name)
		}
	}
	for name, content := range contentAt {
		if !existed[name] && hasUncomparedChange(fileContent{}, content) {
			names = append(names, name)
		}
	}
	return names
}

// hasUncomparedChange reports whether two versions of a file differ in anything but complete manifests. The missing version of an
// added or removed file is empty.
func hasUncomparedChange(old, current fileContent) bool {
	isPartlyCompared := func(c fileContent) bool {
		return c.mayDefineUnknownObjects() || slices.ContainsFunc(c.manifests, func(m *manifest) bool {
			return m.incompleteReason() != "" || len(m.incompleteness.fieldsSetByRendering) > 0 || m.oldIsAmbiguous
		})
	}
	return old.digest != current.digest && (len(old.manifests)+len(current.manifests) == 0 ||
		!slices.Equal(old.skippedDigests, current.skippedDigests) || isPartlyCompared(old) || isPartlyCompared(current))
}

// changedFiles returns the paths of the files that are added, removed or edited. A file that cannot be read counts as edited.
func changedFiles(ctx context.Context, olds, files []File) (names []string) {
	byName, existed := map[string]File{}, map[string]bool{}
	for _, f := range files {
		byName[f.Name] = f
	}
	for _, old := range olds {
		existed[old.Successor] = true
		if f, exists := byName[old.Successor]; ctx.Err() == nil && !old.NewVersionNotChecked && (!exists || !haveSameBytes(old, f)) {
			names = append(names, old.Successor)
		}
	}
	for name := range byName {
		if !existed[name] {
			names = append(names, name)
		}
	}
	return names
}

func haveSameBytes(a, b File) bool {
	var digests [2]maphash.Hash
	for i, f := range []File{a, b} {
		r, err := f.Open()
		if err != nil {
			return false
		}
		digests[i].SetSeed(digestSeed)
		_, err = io.Copy(&digests[i], r)
		if _ = r.Close(); err != nil {
			return false
		}
	}
	return digests[0].Sum64() == digests[1].Sum64()
}
