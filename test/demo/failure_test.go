package main

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestAFailedDemoPrintsTheCauseLast(t *testing.T) {
	logs := filepath.Join(t.TempDir(), "logs")
	var out strings.Builder
	report(&out, logs, errors.New("the operator ended\n{\"level\":\"info\"}"))
	if !strings.HasSuffix(out.String(), "The demo failed: the operator ended\n") || strings.Contains(out.String(), "level") || !strings.Contains(out.String(), logs) {
		t.Errorf("printed:\n%s", &out)
	}
	if whole, err := os.ReadFile(filepath.Join(logs, "error.txt")); !strings.Contains(string(whole), "level") {
		t.Errorf("saved %q: %v", whole, err)
	}
}

func TestDemoPrintsTheWholeErrorIfItCannotWriteTheLogFile(t *testing.T) {
	var out strings.Builder
	report(&out, filepath.Join(os.DevNull, "logs"), errors.New("the operator ended\nits last words"))
	if !strings.HasSuffix(out.String(), "The demo failed: the operator ended\n") || !strings.Contains(out.String(), "its last words") {
		t.Errorf("printed:\n%s", &out)
	}
}
