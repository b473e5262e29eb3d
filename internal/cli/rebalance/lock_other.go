//go:build !unix

package rebalance

import "os"

// lock does nothing on systems without flock, such as Windows. On Unix, it keeps two processes from executing the same plan file.
func lock(*os.File) error { return nil }
