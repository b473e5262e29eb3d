package validate

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
)

// Scope describes what the user has asked to check. It is needed to distinguish a file that was removed from a file that still
// exists but is not being checked.
type Scope struct {
	// Paths are the files and folders to check, and OldPaths are their previous versions from --old, both as the user wrote them.
	Paths, OldPaths []string
	Recursive       bool
	Exclude         Exclude
	// Files are the new files that were found at Paths.
	Files []File
}

// textTemplateSuffixes are the suffixes that turn the name of a manifest into the name of a template, as in topic.yaml.j2.
// Templates are not validated. The empty suffix stands for the manifest itself.
var textTemplateSuffixes = []string{"", ".j2", ".jinja", ".tpl", ".tmpl", ".gotmpl", ".template"}

// FindSuccessors matches the old files that were found at oldPath, which is one of OldPaths, with the new files. For each old
// file, it sets Successor to the path that the file has, or would have, in the new version. It sets NewVersionNotChecked if the command
// does not read that path, so that the file must not be reported as removed.
func (s Scope) FindSuccessors(oldPath string, olds []File) {
	isSingleFile := !isFolder(oldPath)
	if isSingleFile {
		oldPath = filepath.Dir(oldPath)
	}
	isRead := map[string]bool{}
	for _, f := range s.Files {
		isRead[absolutePath(f.Name)] = true
	}
	folder := s.findNewFolder(oldPath, olds)
	for i := range olds {
		f := &olds[i]
		if folder != "" {
			f.Successor = filepath.Join(folder, filepath.FromSlash(f.Relative))
		}
		switch {
		case folder == "":
			// All new manifests come from the standard input. They are assumed to replace a single old file, but not necessarily
			// a whole folder.
			f.NewVersionNotChecked = !isSingleFile
		case isRead[absolutePath(f.Successor)]:
		case slices.ContainsFunc(textTemplateSuffixes, func(ending string) bool { return s.existsOutsideOldPaths(f.Successor + ending) }):
			f.NewVersionNotChecked = true
		case !isSingleFile:
			f.NewVersionNotChecked = !s.wouldRead(f.Successor)
		case len(s.Files) == 1 && len(s.OldPaths) == 1:
			f.Successor = s.Files[0].Name
		}
	}
}

// findNewFolder returns the folder that is the new version of an old folder. It may be above, below or next to the folders in
// Paths, as with -f topics/shop --old .old/topics. The best candidate shares the longest path suffix with the old folder. In a
// tie, a candidate wins if it has the old folder's name and is within Paths. After that, the candidate with the most files in
// common wins.
func (s Scope) findNewFolder(oldFolder string, olds []File) (best string) {
	var bestRank []int
	for _, candidate := range s.candidateFolders(oldFolder) {
		commonFiles := 0
		for _, f := range olds {
			if s.existsOutsideOldPaths(filepath.Join(candidate, filepath.FromSlash(f.Relative))) {
				commonFiles++
			}
		}
		suffixLength, sameNameWithinPaths := commonSuffixLength(absolutePath(candidate), absolutePath(oldFolder)), 0
		if suffixLength > 0 && slices.ContainsFunc(s.Paths, func(path string) bool { return Within(candidate, path) }) {
			sameNameWithinPaths = 1
		}
		if rank := []int{suffixLength, sameNameWithinPaths, commonFiles}; slices.Compare(rank, bestRank) > 0 {
			best, bestRank = candidate, rank
		}
	}
	return best
}

// candidateFolders returns the folders that may be the new version of oldFolder:
//
//   - The folders in Paths, and their ancestors.
//   - Their subfolders that repeat the end of oldFolder's path, such as ./topics for the old folder .old/topics.
func (s Scope) candidateFolders(oldFolder string) []string {
	names := strings.Split(absolutePath(oldFolder), string(filepath.Separator))
	var found []string
	visited := map[string]bool{}
	for _, folder := range s.Paths {
		if folder == Stdin {
			continue
		}
		if !isFolder(folder) {
			folder = filepath.Dir(folder)
		}
		for ; !visited[absolutePath(folder)]; folder = filepath.Join(folder, "..") {
			visited[absolutePath(folder)] = true
			found = append(found, folder)
			for i := range names {
				if below := filepath.Join(folder, filepath.Join(names[i:]...)); isFolder(below) && !Within(below, oldFolder) &&
					s.existsOutsideOldPaths(below) {
					found = append(found, below)
				}
			}
		}
	}
	return found
}

// existsOutsideOldPaths reports whether a path exists and is outside of OldPaths.
func (s Scope) existsOutsideOldPaths(path string) bool {
	_, err := os.Lstat(path)
	return !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, syscall.ENOTDIR) &&
		!slices.ContainsFunc(s.OldPaths, func(old string) bool { return Within(path, old) })
}

// wouldRead reports whether a file would be read if it existed.
func (s Scope) wouldRead(file string) bool {
	return slices.ContainsFunc(s.Paths, func(folder string) bool {
		name, err := filepath.Rel(absolutePath(folder), absolutePath(file))
		if err != nil || !filepath.IsLocal(name) || !s.Recursive && filepath.Dir(name) != "." {
			return false
		}
		for at := name; at != "."; at = filepath.Dir(at) {
			isParentFolder := at != name
			if s.Exclude.matches(isParentFolder, filepath.ToSlash(at), filepath.ToSlash(filepath.Join(folder, at))) {
				return false
			}
		}
		return true
	})
}

// Within reports whether a path is the folder, or below it.
func Within(path, folder string) bool {
	below, err := filepath.Rel(absolutePath(folder), absolutePath(path))
	return err == nil && filepath.IsLocal(below)
}

func absolutePath(path string) string {
	if abs, err := filepath.Abs(path); err == nil {
		return abs
	}
	return path
}

func isFolder(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.IsDir()
}
