package validate

import (
	"cmp"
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
	nameOfReadFile := map[string]string{}
	for _, f := range s.Files {
		nameOfReadFile[absolutePath(f.Name)] = f.Name
	}
	newPath, isOldFolder := s.newPathOf(oldPath), isFolder(oldPath)
	if isOldFolder && isFolder(newPath) {
		newPath = s.alignLevels(oldPath, newPath, olds)
	}
	if !exists(newPath) { // the change removes all of oldPath, so the user could not name its new version
		s.Paths = append(slices.Clone(s.Paths), newPath)
	}
	isIntoFolder := isOldFolder || isFolder(newPath)
	for i := range olds {
		f := &olds[i]
		if isOldFolder && newPath == Stdin { // the standard input does not necessarily replace a whole folder
			f.NewVersionNotChecked = true
			continue
		}
		if f.Successor = filepath.Clean(newPath); isIntoFolder {
			f.Successor = filepath.Join(newPath, filepath.FromSlash(f.Relative))
		}
		if name, isRead := nameOfReadFile[absolutePath(f.Successor)]; isRead {
			f.Successor = name
			continue
		}
		f.NewVersionNotChecked = isOldFolder && !s.wouldRead(f.Successor) ||
			slices.ContainsFunc(textTemplateSuffixes, func(ending string) bool { return s.existsOutsideOldPaths(f.Successor + ending) })
	}
}

// newPathOf returns the path of the new version of one of OldPaths. That is its partner in Paths. An old path has no partner only
// if the user has named more paths on one side than on the other. Its new version is then the first of these:
//
//   - The same part of a named folder, or the folder around the named parts, as with -f a -f b --old .old.
//   - The same place beside the new version of another old path, as b is with -f a --old .old/a --old .old/b.
//   - The first of Paths that has no partner, and is a folder if the old path is one.
func (s Scope) newPathOf(oldPath string) string {
	partners, unpaired := s.pairPaths()
	if partner, ok := partners[oldPath]; ok {
		if partner == Stdin || isFolder(oldPath) == isFolder(partner) {
			return partner
		}
		return cmp.Or(nestedMatch(oldPath, partner), folderOf(partner))
	}
	for _, other := range slices.Concat([]string{oldPath}, s.OldPaths) {
		match := partners[other]
		for _, path := range unpaired {
			match = cmp.Or(match, nestedMatch(other, path))
		}
		offset, err := filepath.Rel(absolutePath(other), absolutePath(oldPath))
		if path := filepath.Join(match, offset); err == nil && match != "" && match != Stdin && !Within(path, oldPath) {
			return path
		}
	}
	candidates := slices.Concat(unpaired, s.Paths)
	if i := slices.IndexFunc(candidates, func(path string) bool { return isFolder(path) == isFolder(oldPath) }); i >= 0 {
		return candidates[i]
	}
	return folderOf(candidates[0])
}

// alignLevels returns newFolder, unless the user has named a part of a folder on one side and the whole folder on the other, as
// in -f topics/shop --old .old/topics. That is the case only if the named folders have no file in common, one of them has a
// subfolder from the other's path, and files match at that level.
func (s Scope) alignLevels(oldFolder, newFolder string, olds []File) string {
	hasOldFile := func(folder string) bool {
		return slices.ContainsFunc(olds, func(f File) bool {
			return s.existsOutsideOldPaths(filepath.Join(folder, filepath.FromSlash(f.Relative)))
		})
	}
	if hasOldFile(newFolder) {
		return newFolder
	}
	if tail := longestTailIn(newFolder, oldFolder); tail != "" && hasOldFile(filepath.Join(newFolder, tail)) {
		return filepath.Join(newFolder, tail)
	}
	for part := newFolder; filepath.Dir(absolutePath(part)) != absolutePath(part); part = filepath.Join(part, "..") {
		if whole := filepath.Join(part, ".."); isFolder(filepath.Join(oldFolder, filepath.Base(absolutePath(part)))) && hasOldFile(whole) {
			return whole
		}
	}
	return newFolder
}

// folderOf returns the folder of a file. It returns a folder or Stdin unchanged.
func folderOf(path string) string {
	if path == Stdin || isFolder(path) {
		return path
	}
	return filepath.Dir(path)
}

// pairPaths returns the partner in Paths for each of OldPaths that has one, and the rest of Paths. Paths that end with the same
// names are partners in any order. The remaining paths are paired in the order given, if both sides have equally many. One old
// path and one new path are therefore always partners.
func (s Scope) pairPaths() (partners map[string]string, unpaired []string) {
	partners, unpaired = map[string]string{}, slices.Clone(s.Paths)
	var unpairedOld []string
	for _, old := range s.OldPaths {
		if path := namesake(old, s.Paths); path != "" && namesake(path, s.OldPaths) == old {
			partners[old], unpaired = path, slices.DeleteFunc(unpaired, func(p string) bool { return p == path })
		} else {
			unpairedOld = append(unpairedOld, old)
		}
	}
	if len(unpairedOld) != len(unpaired) {
		return partners, unpaired
	}
	for i, old := range unpairedOld {
		partners[old] = unpaired[i]
	}
	return partners, nil
}

// namesake returns the candidate that shares the longest suffix with a path. It returns "" if there is none, or in a tie.
func namesake(path string, candidates []string) (best string) {
	longest := 0
	for _, candidate := range candidates {
		if n := commonSuffixLength(absolutePath(path), absolutePath(candidate)); n > longest {
			best, longest = candidate, n
		} else if n == longest && candidate != best {
			best = ""
		}
	}
	return best
}

// nestedMatch returns the new version of oldPath if one of two paths names a part of the other, and "" otherwise. For the old
// folder .old/topics, which contains shop/a.yaml, and the new file topics/shop/a.yaml, the result is topics.
func nestedMatch(oldPath, newPath string) string {
	if tail := longestTailIn(oldPath, newPath); tail != "" {
		return filepath.Join(newPath, strings.Repeat("../", 1+strings.Count(tail, string(filepath.Separator))))
	}
	if tail := longestTailIn(newPath, oldPath); tail != "" {
		return filepath.Join(newPath, tail)
	}
	return ""
}

// longestTailIn returns the longest suffix of a path under which a folder has another file or folder, or "" if there is none.
func longestTailIn(folder, path string) string {
	names := strings.Split(absolutePath(path), string(filepath.Separator))
	for i := 1; i < len(names); i++ {
		tail := filepath.Join(names[i:]...)
		if below := filepath.Join(folder, tail); exists(below) && !Within(below, path) {
			return tail
		}
	}
	return ""
}

func exists(path string) bool {
	_, err := os.Lstat(path)
	return !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, syscall.ENOTDIR)
}

// existsOutsideOldPaths reports whether a path exists and is outside of OldPaths.
func (s Scope) existsOutsideOldPaths(path string) bool {
	return exists(path) && !slices.ContainsFunc(s.OldPaths, func(old string) bool { return Within(path, old) })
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
