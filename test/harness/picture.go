package harness

import (
	"context"
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
)

// RenderPicture draws the text of a terminal into docs/images, with the program freeze.
func RenderPicture(ctx context.Context, freeze, name, text string) error {
	root, err := Root()
	if err != nil {
		return err
	}
	// The window has its own background and border, so it suits light and dark pages.
	render := exec.CommandContext(ctx, freeze, "--output", filepath.Join(root, "docs", "images", name+".svg"), "--language", "ansi",
		"--font.family", "monospace", "--padding", "20,24", "--border.radius", "8", "--border.width", "1", "--border.color", "#515151")
	// freeze does not know the code with which tmux ends a color.
	render.Stdin = strings.NewReader(strings.ReplaceAll(strings.TrimSpace(text), "\x1b[39m", "\x1b[0m"))
	if log, err := render.CombinedOutput(); err != nil {
		return fmt.Errorf("rendering %s: %w\n%s", name, err, log)
	}
	return nil
}
