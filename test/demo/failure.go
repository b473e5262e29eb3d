package main

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/sluice-kafka/sluice/test/harness"
)

// logFolder has the logs of the last demo that failed, from the root of the repository.
const logFolder = "out/demo"

// report ends the output with the reason. An error of the harness has the reason in its first line, followed by the end of a log
// or a program's output, which goes into a file in logs.
func report(out io.Writer, logs string, failure error) {
	reason, _, _ := strings.Cut(failure.Error(), "\n")
	err := os.MkdirAll(logs, 0o755)
	if err == nil {
		err = os.WriteFile(filepath.Join(logs, "error.txt"), []byte(failure.Error()+"\n"), 0o644)
	}
	if err != nil {
		fmt.Fprintf(out, "\n%v\nThis cannot be saved: %v\n", failure, err)
	} else {
		fmt.Fprintf(out, "\nThe whole error and the logs are in %s.\n", logs)
	}
	fmt.Fprintf(out, "The demo failed: %s\n", reason)
}

// keepLogs copies the logs of a control plane, its operator and its pods, which would be deleted with the control plane's folder.
func keepLogs(plane *harness.ControlPlane, logs string) error {
	if plane == nil {
		return nil
	}
	return fs.WalkDir(os.DirFS(plane.Dir), ".", func(name string, e fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case name == "nodes":
			return fs.SkipDir // Kafka's records are in files named *.log
		case e.IsDir() || e.Name() != "log" && filepath.Ext(name) != ".log":
			return nil
		}
		raw, err := os.ReadFile(filepath.Join(plane.Dir, name))
		if err != nil {
			return err
		}
		return errors.Join(os.MkdirAll(filepath.Join(logs, filepath.Dir(name)), 0o755), os.WriteFile(filepath.Join(logs, name), raw, 0o644))
	})
}
