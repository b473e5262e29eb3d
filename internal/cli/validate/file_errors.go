package validate

import (
	"errors"
	"fmt"
	"io/fs"
	"unicode/utf8"
)

var errNameNotUTF8 = errors.New("its name is not UTF-8")

// Unreadable returns the error for a file or folder that cannot be opened or read. The message gives the name, the cause and a
// fix. It does not repeat the path that Go's own error already contains.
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

// causeOf strips the system call and the path from a file system error, and returns only the cause. The stripped path would be
// misleading: for a file that was found in a folder, it is relative to that folder.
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
