package validate

import (
	"errors"
	"fmt"
	"io/fs"
)

// Unreadable returns the error for a file or folder that cannot be opened or read. It names the file and the cause once.
func Unreadable(name string, err error) error {
	fix := ""
	switch {
	case errors.Is(err, fs.ErrNotExist):
		fix = "; check the path and, if it is a link, its target"
	case errors.Is(err, fs.ErrPermission):
		fix = "; make it readable, or leave it out"
	}
	return fmt.Errorf("reading %s: %w%s", plainText(name), causeOf(err), fix)
}

// causeOf returns an error of the file system without the system call and the path, which is relative in a folder.
func causeOf(err error) error {
	if pathErr, ok := errors.AsType[*fs.PathError](err); ok {
		return pathErr.Err
	}
	return err
}
