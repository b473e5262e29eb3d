package validate

import (
	"errors"
	"fmt"
	"io/fs"
	"unicode/utf8"
)

var errNameNotUTF8 = errors.New("its name is not UTF-8")

// Unreadable returns the error for a file or folder that cannot be opened or read. It names the file and the cause once.
func Unreadable(name string, err error) error {
	cause, fix := causeOf(err), ""
	switch {
	case errors.Is(err, fs.ErrNotExist):
		fix = "; check the path and, if it is a link, its target"
	case errors.Is(cause, errNameNotUTF8):
		fix = "; rename it, or skip it with --exclude"
	case errors.Is(err, fs.ErrPermission):
		fix = "; make it readable, or leave it out"
	}
	return fmt.Errorf("reading %s: %w%s", plainText(name), cause, fix)
}

// causeOf strips the system call and the path from a file system error. For a file in a folder, that path is only relative to the
// folder.
func causeOf(err error) error {
	pathErr, ok := errors.AsType[*fs.PathError](err)
	switch {
	case !ok:
		return err
	case errors.Is(err, fs.ErrInvalid) && !utf8.ValidString(pathErr.Path): // see fs.ValidPath
		return errNameNotUTF8
	}
	return pathErr.Err
}
