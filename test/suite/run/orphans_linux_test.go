package main

import (
	"os/exec"
	"syscall"
	"testing"
)

func TestRunKillsOnlyTheProcessesThatItsOwnTestsLeftBehind(t *testing.T) {
	start := func(r *runner) *exec.Cmd {
		cmd := r.command(t.Context(), ".", "sh", "-c", "echo; read line")
		_, inErr := cmd.StdinPipe()
		out, outErr := cmd.StdoutPipe()
		if inErr != nil || outErr != nil {
			t.Fatal(inErr, outErr)
		}
		if err := cmd.Start(); err != nil {
			t.Fatal(err)
		}
		if _, err := out.Read(make([]byte, 1)); err != nil {
			t.Fatal(err)
		}
		return cmd
	}
	ended := &runner{temp: t.TempDir()}
	orphan, stranger := start(ended), start(&runner{temp: ended.temp + "2"})

	ended.killOrphans()

	for cmd, want := range map[*exec.Cmd]syscall.Signal{orphan: syscall.SIGKILL, stranger: syscall.SIGTERM} {
		_ = cmd.Process.Signal(syscall.SIGTERM)
		err := cmd.Wait()
		if cmd.ProcessState.Sys().(syscall.WaitStatus).Signal() != want {
			t.Errorf("the process ended with %v, want %v", err, want)
		}
	}
}
