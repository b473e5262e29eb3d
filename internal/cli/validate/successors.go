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

// templateEndings are the suffixes that turn the name of a manifest into the name of a template, as in topic.yaml.j2. Templates
// are not validated. The empty suffix stands for the manifest itself.
var templateEndings = []string{"", ".j2", ".jinja", ".tpl", ".tmpl", ".gotmpl", ".template"}

// FindSuccessors matches the old files that were found at oldPath, which is one of OldPaths, with the new files. For each old
// file, it sets Successor to the path that the file has, or would have, in the new version. It sets OutOfScope if the command
// does not read that path, so that the file must not be reported as removed.
func (s Scope) FindSuccessors(oldPath string, olds []File) {
	single := !isFolder(oldPath)
	if single {
		oldPath = filepath.Dir(oldPath)
	}
	read := map[string]bool{}
	for _, f := range s.Files {
		read[absolute(f.Name)] = true
	}
	folder := s.counterpart(oldPath, olds)
	for i := range olds {
		f := &olds[i]
		if folder != "" {
			f.Successor = filepath.Join(folder, filepath.FromSlash(f.Relative))
		}
		switch {
		case folder == "":
			// All new manifests come from the standard input. They are assumed to replace a single old file, but not necessarily
			// a whole folder.
			f.OutOfScope = !single
		case read[absolute(f.Successor)]:
		case slices.ContainsFunc(templateEndings, func(ending string) bool { return s.isNew(f.Successor + ending) }):
			f.OutOfScope = true
		case !single:
			f.OutOfScope = !s.wouldRead(f.Successor)
		case len(s.Files) == 1 && len(s.OldPaths) == 1:
			f.Successor = s.Files[0].Name
		}
	}
}

// counterpart returns the folder that is the new version of an old folder. It may be above, below or next to the folders in
// Paths, as with -f topics/shop --old .old/topics. A folder with the same name is preferred, and then the folder with the most
// files in common.
func (s Scope) counterpart(oldFolder string, olds []File) (best string) {
	var bestRank []int
	for _, candidate := range s.candidates(oldFolder) {
		same := 0
		for _, f := range olds {
			if s.isNew(filepath.Join(candidate, filepath.FromSlash(f.Relative))) {
				same++
			}
		}
		named, inside := commonEnd(absolute(candidate), absolute(oldFolder)), 0
		if named > 0 && slices.ContainsFunc(s.Paths, func(path string) bool { return Within(candidate, path) }) {
			inside = 1
		}
		if rank := []int{named, inside, same}; slices.Compare(rank, bestRank) > 0 {
			best, bestRank = candidate, rank
		}
	}
	return best
}

// candidates returns the folders that may be the new version of oldFolder. These are the folders in Paths, their ancestors, and
// any folder below one of those that repeats the end of oldFolder's path. For the old folder .old/topics, for example, ./topics
// is a candidate.
func (s Scope) candidates(oldFolder string) []string {
	names := strings.Split(absolute(oldFolder), string(filepath.Separator))
	var found []string
	visited := map[string]bool{}
	for _, folder := range s.Paths {
		if folder == Stdin {
			continue
		}
		if !isFolder(folder) {
			folder = filepath.Dir(folder)
		}
		for ; !visited[absolute(folder)]; folder = filepath.Join(folder, "..") {
			visited[absolute(folder)] = true
			found = append(found, folder)
			for i := range names {
				if below := filepath.Join(folder, filepath.Join(names[i:]...)); isFolder(below) && !Within(below, oldFolder) && s.isNew(below) {
					found = append(found, below)
				}
			}
		}
	}
	return found
}

// isNew reports whether a path exists and is outside of OldPaths.
func (s Scope) isNew(path string) bool {
	_, err := os.Lstat(path)
	return !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, syscall.ENOTDIR) &&
		!slices.ContainsFunc(s.OldPaths, func(old string) bool { return Within(path, old) })
}

// wouldRead reports whether a file would be read if it existed.
func (s Scope) wouldRead(file string) bool {
	return slices.ContainsFunc(s.Paths, func(folder string) bool {
		name, err := filepath.Rel(absolute(folder), absolute(file))
		if err != nil || !filepath.IsLocal(name) || !s.Recursive && filepath.Dir(name) != "." {
			return false
		}
		for at := name; at != "."; at = filepath.Dir(at) {
			if s.Exclude.has(at != name, filepath.ToSlash(at), filepath.ToSlash(filepath.Join(folder, at))) {
				return false
			}
		}
		return true
	})
}

// Within reports whether a path is the folder, or below it.
func Within(path, folder string) bool {
	below, err := filepath.Rel(absolute(folder), absolute(path))
	return err == nil && filepath.IsLocal(below)
}

func absolute(path string) string {
	if abs, err := filepath.Abs(path); err == nil {
		return abs
	}
	return path
}

func isFolder(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.IsDir()
}
