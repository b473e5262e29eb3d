package templating

import (
	"path"
	"strings"
)

// PathFault says why the API server would refuse the path of a Secret or ConfigMap item. It is worded to follow the path in a
// message, as in: "/etc" is not relative.
type PathFault string

// The reasons why the API server refuses a path.
const (
	PathEmpty          PathFault = "is empty"
	PathAbsolute       PathFault = "is not relative"
	PathStartsWithDots PathFault = `starts with ".."`
	PathHasParent      PathFault = `has a segment ".."`
)

// CheckItemPath returns the fault of a path whose placeholders have been replaced, or "" if the path is valid. It follows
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
