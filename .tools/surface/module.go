package main

import (
	"errors"
	"fmt"
	"go/types"
	"slices"
	"strings"

	"golang.org/x/tools/go/packages"
)

// command is the folder of the product's only program.
const command = "cmd/sluice"

// module has the packages of a source tree, without those below test.
type module struct {
	path     string
	packages []*packages.Package
}

func loadModule(source string) (module, error) {
	all, err := load(source, packages.NeedName|packages.NeedModule, "./...")
	if err != nil {
		return module{}, err
	}
	if len(all) == 0 {
		return module{}, fmt.Errorf("%s has no Go packages", source)
	}
	m := module{path: all[0].Module.Path}
	var paths []string
	for _, p := range all {
		if !strings.HasPrefix(p.PkgPath+"/", m.path+"/test/") {
			paths = append(paths, p.PkgPath)
		}
	}
	slices.Sort(paths)
	m.packages, err = load(source, packages.LoadSyntax, paths...)
	slices.SortFunc(m.packages, func(a, b *packages.Package) int { return strings.Compare(a.PkgPath, b.PkgPath) })
	return m, err
}

func load(dir string, mode packages.LoadMode, patterns ...string) ([]*packages.Package, error) {
	loaded, err := packages.Load(&packages.Config{Dir: dir, Mode: mode}, patterns...)
	for _, p := range loaded {
		for _, e := range p.Errors {
			err = errors.Join(err, e)
		}
	}
	return loaded, err
}

// folder returns the folder of a package, if it belongs to the module.
func (m module) folder(p *types.Package) (string, bool) {
	if p == nil {
		return "", false
	}
	return strings.CutPrefix(p.Path(), m.path+"/")
}

// isPublic reports whether other modules can import a package of this one.
func (m module) isPublic(p *types.Package) bool {
	folder, ok := m.folder(p)
	return ok && p.Name() != "main" && !slices.Contains(strings.Split(folder, "/"), "internal")
}

// product returns the packages that are compiled into the command, and so no fakes or generators.
func (m module) product() []*packages.Package {
	var found []*packages.Package
	var visit func(path string)
	visit = func(path string) {
		i := slices.IndexFunc(m.packages, func(p *packages.Package) bool { return p.PkgPath == path })
		if i < 0 || slices.Contains(found, m.packages[i]) {
			return
		}
		found = append(found, m.packages[i])
		for imported := range m.packages[i].Imports {
			visit(imported)
		}
	}
	visit(m.path + "/" + command)
	return found
}
