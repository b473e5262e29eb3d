package main

import (
	"errors"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"io/fs"
	"os"
	"slices"
	"strings"

	"golang.org/x/exp/apidiff"
	"golang.org/x/tools/go/packages"
)

// compare returns what the current surface breaks of the release that is recorded in a folder. Each
// break has the form "subject: what happened".
func compare(source, folder string, current surface) ([]string, error) {
	dir := os.DirFS(folder)
	released, namesErr := fs.ReadFile(dir, namesFile)
	api, apiErr := fs.ReadFile(dir, apiFile)
	exceptions, err := fs.ReadFile(dir, exceptionsFile)
	if errors.Is(err, fs.ErrNotExist) {
		err = nil
	}
	if err := errors.Join(namesErr, apiErr, err); err != nil {
		return nil, err
	}
	breaks, err := apiBreaks(source, string(api), current.api)
	if err != nil {
		return nil, err
	}
	return except(append(nameBreaks(parseNames(string(released)), current.names), breaks...), string(exceptions)), nil
}

func nameBreaks(released, current names) []string {
	var breaks []string
	for name, was := range released {
		if is, ok := current[name]; !ok {
			breaks = append(breaks, name+": removed")
		} else if is != was {
			breaks = append(breaks, fmt.Sprintf("default of %s: changed from %s to %s", name, orNone(was), orNone(is)))
		}
	}
	slices.Sort(breaks)
	return breaks
}

func orNone(value string) string {
	if value == "" {
		return "none"
	}
	return value
}

func apiBreaks(source, released, current string) ([]string, error) {
	checked, err := typeCheck(source, released, current)
	if err != nil {
		return nil, err
	}
	breaks := lostImplementations(checked[0].Scope(), checked[1].Scope())
	for _, change := range apidiff.Changes(checked[0], checked[1]).Changes {
		if !change.Compatible {
			breaks = append(breaks, change.Message)
		}
	}
	return breaks, nil
}

// lostImplementations finds pointers that have stopped implementing an interface. apidiff checks
// this only for values.
func lostImplementations(released, current *types.Scope) []string {
	var both []string
	for _, name := range released.Names() {
		if token.IsExported(name) && isType(released.Lookup(name)) && isType(current.Lookup(name)) {
			both = append(both, name)
		}
	}
	implements := func(s *types.Scope, pointer, iface string) bool {
		return types.AssignableTo(types.NewPointer(s.Lookup(pointer).Type()), s.Lookup(iface).Type())
	}
	var breaks []string
	for _, iface := range both {
		for _, name := range both {
			if implements(released, name, iface) && !implements(current, name, iface) {
				breaks = append(breaks, "*"+name+": does not implement "+iface)
			}
		}
	}
	return breaks
}

// importer has packages by their paths.
type importer map[string]*types.Package

func (i importer) Import(path string) (*types.Package, error) {
	if i[path] == nil {
		return nil, errors.New("it is not loaded")
	}
	return i[path], nil
}

// typeCheck compiles rendered APIs with the dependencies of a source tree.
func typeCheck(source string, apis ...string) ([]*types.Package, error) {
	positions, paths := token.NewFileSet(), []string{"errors"} // no paths would mean the folder
	var files []*ast.File
	for _, api := range apis {
		file, err := parser.ParseFile(positions, apiFile, api, parser.SkipObjectResolution)
		if err != nil {
			return nil, err
		}
		files = append(files, file)
		for _, spec := range file.Imports {
			paths = append(paths, strings.Trim(spec.Path.Value, `"`))
		}
	}
	loaded, err := load(source, packages.NeedName|packages.NeedTypes, paths...)
	if err != nil {
		return nil, err
	}
	imports := importer{}
	for _, p := range loaded {
		imports[p.PkgPath] = p.Types
	}
	checked := make([]*types.Package, len(files))
	for i, file := range files {
		config := types.Config{Importer: imports, IgnoreFuncBodies: true}
		if checked[i], err = config.Check("api", positions, []*ast.File{file}, nil); err != nil {
			return nil, err
		}
	}
	return checked, nil
}

// except removes the breaks whose subjects are listed. The list has paragraphs that start with the
// reason as a comment. An entry without a reason, or without a break, is a problem itself.
func except(breaks []string, list string) []string {
	var problems []string
	listed := map[string]bool{}
	for paragraph := range strings.SplitSeq(list, "\n\n") {
		for subject := range parseNames(paragraph) {
			listed[subject] = true
			if !strings.HasPrefix(paragraph, "#") {
				problems = append(problems, subject+": "+exceptionsFile+" gives no reason")
			}
			if !slices.ContainsFunc(breaks, func(b string) bool { return subjectOf(b) == subject }) {
				problems = append(problems, subject+": not broken, so remove it from "+exceptionsFile)
			}
		}
	}
	slices.Sort(problems)
	return append(slices.DeleteFunc(breaks, func(b string) bool { return listed[subjectOf(b)] }), problems...)
}

func subjectOf(change string) string {
	subject, _, _ := strings.Cut(change, ": ")
	return subject
}
