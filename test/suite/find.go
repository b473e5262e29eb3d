package suite

import (
	"errors"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"path"
	"regexp"
	"slices"
	"strings"
)

// Test is a test function or a fuzz target, as its source declares it.
type Test struct {
	// Package is the folder, from the root of the repository.
	Package string
	Name    string
	// OnRealParts is true if the test calls Declare. Otherwise its folder decides its level and its subject.
	OnRealParts bool
	Level       Level
	Subject     Subject
	Traits      []Trait
	// OpenEnded is true for a fuzz target, and for a test that calls Rounds.
	OpenEnded bool
}

// Has reports whether the test has a trait.
func (t Test) Has(trait Trait) bool { return slices.Contains(t.Traits, trait) }

// IsFuzzTarget reports whether go test -fuzz can run the test.
func (t Test) IsFuzzTarget() bool { return strings.HasPrefix(t.Name, "Fuzz") }

// heavyPackages have only Heavy tests, which therefore need not say so.
var heavyPackages = []string{"test/e2e", "test/kafka3", "test/kubernetes", "test/traffic"}

const harnessImport = `"github.com/sluice-kafka/sluice/test/harness"`

// Find returns the tests of all modules in a tree, in the order of their files and lines. All tests of a package must call
// Declare if one of them does, or if they import the harness.
func Find(tree fs.FS) (all []Test, err error) {
	var problems []error
	err = fs.WalkDir(tree, ".", func(dir string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil || !entry.IsDir():
			return err
		case entry.Name() == "testdata" || slices.Contains([]string{".git", "bin", "out"}, dir):
			return fs.SkipDir
		}
		tests, err := findInPackage(tree, dir)
		all, problems = append(all, tests...), append(problems, err)
		return nil
	})
	return all, errors.Join(append(problems, err)...)
}

func findInPackage(tree fs.FS, dir string) (tests []Test, err error) {
	names, err := fs.Glob(tree, path.Join(dir, "*_test.go"))
	if err != nil {
		return nil, err
	}
	positions := token.NewFileSet()
	var undeclared []error
	usesHarness := false
	for _, name := range names {
		source, err := fs.ReadFile(tree, name)
		if err != nil {
			return nil, err
		}
		file, err := parser.ParseFile(positions, name, source, parser.SkipObjectResolution)
		if err != nil {
			return nil, err
		}
		usesHarness = usesHarness || slices.ContainsFunc(file.Imports, func(i *ast.ImportSpec) bool { return i.Path.Value == harnessImport })
		for _, declaration := range file.Decls {
			f, ok := declaration.(*ast.FuncDecl)
			if !ok || f.Recv != nil || f.Name.Name == "TestMain" || !testName.MatchString(f.Name.Name) {
				continue
			}
			test, err := describe(dir, f)
			if err != nil {
				return nil, fmt.Errorf("%s: %s: %w", positions.Position(f.Pos()), f.Name, err)
			}
			if tests = append(tests, test); !test.OnRealParts {
				undeclared = append(undeclared, fmt.Errorf("%s: %s %s", positions.Position(f.Pos()), f.Name, lacksDeclaration))
			}
		}
	}
	if usesHarness || len(undeclared) < len(tests) {
		return tests, errors.Join(undeclared...)
	}
	return tests, nil
}

// testName matches the functions that go test runs.
var testName = regexp.MustCompile(`^(Test|Fuzz|Example)(\P{Ll}|$)`)

func describe(dir string, f *ast.FuncDecl) (Test, error) {
	test := Test{Package: dir, Name: f.Name.Name, Level: Quick, Subject: subjectOfFolder(dir)}
	test.OpenEnded = test.IsFuzzTarget() || findCall(f, "Rounds") != nil
	call := findCall(f, "Declare")
	if call == nil {
		if strings.HasPrefix(dir, "test/") || strings.HasPrefix(dir, ".") {
			test.Level = Long
		}
		return test, nil
	}
	if call.Pos() != f.Body.List[0].Pos() || len(call.Args) < 3 {
		return test, errors.New("suite.Declare must be the first line, and name a level and a subject")
	}
	var levelErr, subjectErr error
	test.OnRealParts = true
	test.Level, levelErr = constant(call.Args[1], []Level{Quick, Long, Nightly, Search})
	test.Subject, subjectErr = constant(call.Args[2], Subjects())
	for _, argument := range call.Args[3:] {
		trait, err := constant(argument, traits)
		if err != nil {
			return test, err
		}
		test.Traits = append(test.Traits, trait)
	}
	if slices.Contains(heavyPackages, dir) {
		test.Traits = append(test.Traits, Heavy)
	}
	return test, errors.Join(levelErr, subjectErr)
}

func findCall(f *ast.FuncDecl, name string) *ast.CallExpr {
	for node := range ast.Preorder(f) {
		if call, ok := node.(*ast.CallExpr); ok && nameInSuite(call.Fun) == name {
			return call
		}
	}
	return nil
}

// nameInSuite returns X for the expression suite.X, and is empty for any other expression.
func nameInSuite(e ast.Expr) string {
	if selector, ok := e.(*ast.SelectorExpr); ok {
		if qualifier, ok := selector.X.(*ast.Ident); ok && qualifier.Name == "suite" {
			return selector.Sel.Name
		}
	}
	return ""
}

// constant returns the value that an expression such as suite.OlderStrimzi names.
func constant[T Level | Subject | Trait](e ast.Expr, values []T) (none T, err error) {
	for _, value := range values {
		if strings.EqualFold(strings.ReplaceAll(fmt.Sprint(value), "-", ""), nameInSuite(e)) {
			return value, nil
		}
	}
	return none, fmt.Errorf("suite.Declare needs the constant for one of %v", values)
}
