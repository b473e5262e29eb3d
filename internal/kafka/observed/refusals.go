package observed

import "errors"

// These errors from Kafka are permanent. They are defined here for packages that do not import the client, which exports them
// under the same names.
var (
	// ErrAuthorization means that the user lacks a permission, which the error names.
	ErrAuthorization = errors.New("not authorized")
	// ErrPolicyViolation means that a policy of the cluster, or a limit of Kafka, forbids a change.
	ErrPolicyViolation = errors.New("forbidden by a policy of the cluster")
	// ErrInvalidTopic means that Kafka refuses the name of a topic. For the choice of a log
	// directory, the name is too long.
	ErrInvalidTopic = errors.New("invalid topic name")
)

// Reason says briefly why something could not be observed, without the calls that the error has passed through.
func Reason(err error) string {
	var explained interface{ Explanation() error }
	if errors.As(err, &explained) {
		err = explained.Explanation()
	}
	return err.Error()
}
