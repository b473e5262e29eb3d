// Command surface records what a release offers, and checks that a source tree still offers it.
// docs/contributing/releases.md describes the rules.
//
//	surface record SOURCE FOLDER
//	surface check SOURCE FOLDER...
package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

// The files in the folder of a release.
const (
	namesFile      = "names.txt"
	apiFile        = "api.txt"
	exceptionsFile = "exceptions.txt"
)

// surface is what users of a source tree can rely on.
type surface struct {
	names names
	// api is the exported Go API, as the source of one package.
	api string
}

func main() {
	if err := run(os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, "surface:", err)
		os.Exit(1)
	}
}

func run(args []string) error {
	switch {
	case len(args) == 3 && args[0] == "record":
		return record(args[1], args[2])
	case len(args) >= 3 && args[0] == "check":
		return check(args[1], args[2:])
	}
	return errors.New("usage: surface record SOURCE FOLDER, or surface check SOURCE FOLDER [FOLDER...]")
}

func record(source, folder string) error {
	s, err := read(source)
	if err != nil {
		return err
	}
	if err := os.MkdirAll(folder, 0o750); err != nil {
		return err
	}
	return errors.Join(
		os.WriteFile(filepath.Join(folder, namesFile), []byte(s.names.String()), 0o600),
		os.WriteFile(filepath.Join(folder, apiFile), []byte(s.api), 0o600))
}

func check(source string, folders []string) error {
	current, err := read(source)
	if err != nil {
		return err
	}
	var problems []string
	for _, folder := range folders {
		found, err := compare(source, folder, current)
		if err != nil {
			return fmt.Errorf("comparing with %s: %w", folder, err)
		}
		for _, problem := range found {
			problems = append(problems, filepath.Base(folder)+": "+problem)
		}
	}
	if len(problems) > 0 {
		return fmt.Errorf("this breaks what a release offered:\n%s\n"+
			"Keep the old form beside the new one: see \"What a release promises\" in docs/contributing/releases.md", strings.Join(problems, "\n"))
	}
	fmt.Printf("surface: nothing is missing of %d releases\n", len(folders))
	return nil
}

// read finds the surface of a source tree. It does not need git.
func read(source string) (surface, error) {
	source, err := filepath.Abs(source)
	if err != nil {
		return surface{}, err
	}
	m, err := loadModule(source)
	if err != nil {
		return surface{}, err
	}
	s := surface{names: names{}, api: renderAPI(m)}
	return s, errors.Join(s.names.addFlags(source), s.names.addChart(source), s.names.addConstants(source, m))
}
