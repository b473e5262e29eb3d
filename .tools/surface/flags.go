package main

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
)

// printFlags is compiled into the command, because its help does not show deprecated flags.
const printFlags = `package main

import (
	"fmt"
	"os"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

func init() {
	var visit func(c *cobra.Command)
	visit = func(c *cobra.Command) {
		fmt.Println("command", c.CommandPath())
		for _, flags := range []*pflag.FlagSet{c.LocalFlags(), c.InheritedFlags()} {
			flags.VisitAll(func(f *pflag.Flag) {
				fmt.Printf("flag %s --%s = %q\n", c.CommandPath(), f.Name, f.DefValue)
				if f.Shorthand != "" {
					fmt.Printf("flag %s -%s = %q\n", c.CommandPath(), f.Shorthand, f.DefValue)
				}
			})
		}
		for _, sub := range c.Commands() {
			visit(sub)
		}
	}
	visit(newRoot())
	os.Exit(0)
}
`

// addFlags adds the commands and their flags. It changes no file of the source tree.
func (n names) addFlags(source string) error {
	tmp, err := os.MkdirTemp("", "surface")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(tmp) }()
	file, overlay := filepath.Join(tmp, "flags.go"), filepath.Join(tmp, "overlay.json")
	replace, err := json.Marshal(map[string]any{"Replace": map[string]string{filepath.Join(source, command, "zz_flags.go"): file}})
	if err != nil {
		return err
	}
	for path, content := range map[string][]byte{file: []byte(printFlags), overlay: replace} {
		if err := os.WriteFile(path, content, 0o600); err != nil {
			return err
		}
	}
	cmd := exec.Command("go", "run", "-overlay", overlay, "./"+command)
	cmd.Dir, cmd.Stderr = source, os.Stderr
	out, err := cmd.Output()
	if err != nil {
		return fmt.Errorf("listing the flags of %s: %w", command, err)
	}
	maps.Copy(n, parseNames(string(out)))
	return nil
}
