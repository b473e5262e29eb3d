package programs

import (
	"context"
	"fmt"
	"io"
	"os/exec"
	"strings"
)

// Make runs the repository's Makefile.
func Make(ctx context.Context, out io.Writer, args ...string) error {
	return Step(out, "Running make "+strings.Join(args, " "), func() error { return runMake(ctx, out, out, args...) })
}

// MakePath asks the Makefile, which alone knows how tools are pinned and cached, for the path of a tool.
func MakePath(ctx context.Context, target string, out io.Writer) (string, error) {
	var path strings.Builder
	err := runMake(ctx, &path, out, target)
	return strings.TrimSpace(path.String()), err
}

func runMake(ctx context.Context, stdout, stderr io.Writer, args ...string) error {
	root, err := Root()
	if err != nil {
		return err
	}
	cmd := exec.CommandContext(ctx, "make", append([]string{"--no-print-directory", "-s", "-C", root}, args...)...)
	cmd.Stdout, cmd.Stderr = stdout, stderr
	if err := cmd.Run(); err != nil {
		return fmt.Errorf("make %s: %w", strings.Join(args, " "), err)
	}
	return nil
}
