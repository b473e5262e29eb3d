//go:build !unix

package rebalance

import "os"

// lock does nothing where there is no flock.
func lock(*os.File) error { return nil }
