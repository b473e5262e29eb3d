package templating

import (
	"path"
	"strings"
)

// PathFault says why the API server would refuse the path of a Secret or ConfigMap item. In a message, the text follows the
// path.
type PathFault string

// Faults of a path.
const (
	PathEmpty          PathFault = "is empty"
	PathAbsolute       PathFault = "is not relative"
	PathStartsWithDots PathFault = `starts with ".."`
	PathHasParent      PathFault = `has a segment ".."`
)

// CheckItemPath returns the fault of an expanded path; empty if it has none. It follows
// ValidateLocalNonReservedPath in Kubernetes' pkg/apis/core/validation.
func CheckItemPath(p string) PathFault {
	switch {
	case p == "":
		return PathEmpty
	case path.IsAbs(p):
		return PathAbsolute
	case strings.HasPrefix(p, ".."):
		return PathStartsWithDots
	case strings.Contains(p, "/../") || strings.HasSuffix(p, "/.."):
		return PathHasParent
	}
	return ""
}
