package validate_test

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/sluice-kafka/sluice/internal/cli/validate"
)

func TestUnreadableFileIsNamedOnceWithItsCause(t *testing.T) {
	t.Parallel()
	for cause, want := range map[error]string{
		fs.ErrPermission: `reading a\x1b.yaml: permission denied; make it readable, or leave it out`,
		fs.ErrNotExist:   `reading a\x1b.yaml: file does not exist; check the path and, if it is a link, its target`,
		syscall.EIO:      `reading a\x1b.yaml: ` + syscall.EIO.Error(),
	} {
		files := []validate.File{validate.OneFile("a\x1b.yaml", func() (io.ReadCloser, error) {
			return nil, &fs.PathError{Op: "open", Path: "a\x1b.yaml", Err: cause}
		})}
		for _, req := range []validate.Request{{Files: files}, {Old: files}} {
			if _, err := validate.Run(t.Context(), req); !errors.Is(err, cause) || err.Error() != want {
				t.Errorf("got %v, want %s", err, want)
			}
		}
	}
}

func TestBrokenSymlinkIsSkippedWithANoteThatGivesTheCause(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	for name, target := range map[string]string{"a.yaml": "nowhere", "b.yaml": "b.yaml"} {
		if err := os.Symlink(target, filepath.Join(dir, name)); err != nil {
			t.Fatal(err)
		}
	}
	lines := reportLines(t, validate.Request{Files: folder(t, os.DirFS(dir))})
	for i, want := range []string{
		"a.yaml: note: not checked, because the link leads to no file (no such file or directory): repair it, or skip it with --exclude",
		"b.yaml: note: not checked, because the link leads to no file (too many levels of symbolic links): repair it, or skip it with --exclude",
	} {
		if lines[i] != want {
			t.Errorf("got %q, want %q", lines[i], want)
		}
	}
}

func TestCanceledValidationReturnsErrInterrupted(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	report, err := validate.Run(ctx, validate.Request{Files: folder(t, texts(repository{"f.yaml": zeroPartitions}))})
	if report != nil || !errors.Is(err, validate.ErrInterrupted) || !errors.Is(err, context.Canceled) {
		t.Errorf("got %v, %v", report, err)
	}
}

func TestMessagesQuoteInvalidValuesAsJSONRatherThanInGoSyntax(t *testing.T) {
	t.Parallel()
	const owner = "  ownerReferences: [{apiVersion: v1, kind: Event, name: a, uid: b, controller: true}]\n"
	for text, want := range map[string]string{
		topicHead + owner + "spec: {}\n": `\"controller\":true}": an object of kind Event cannot be an owner`,
		`{"apiVersion":"kafka.strimzi.io/v1","kind":"KafkaTopic","metadata":{"name":"a"},"spec":{"partitions":1e400}}`: `"1e400": the object has this number`,
	} {
		wantSaid(t, repository{"f.yaml": text}.check(t), want)
	}
}

func TestFileNameThatIsNotUTF8IsExplained(t *testing.T) {
	t.Parallel()
	const latin1, want = "caf\xe9.yaml", `reading caf\ufffd.yaml: its name is not UTF-8; rename it, or skip it with --exclude`
	_, err := os.DirFS(t.TempDir()).Open(latin1)
	if got := validate.Unreadable(latin1, err).Error(); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
