package livecluster

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	utilerrors "k8s.io/apimachinery/pkg/util/errors"
	"k8s.io/client-go/tools/clientcmd"

	"github.com/sluice-kafka/sluice/internal/cli/validate"
	"github.com/sluice-kafka/sluice/internal/words"
)

// This file turns the errors of the Kubernetes client into messages that tell the user of the CLI what is wrong and how to fix
// it.

// explainedError is an error whose text is for the user. Its causes are only for errors.Is and errors.As.
type explainedError struct {
	text   string
	causes []error
}

func (e explainedError) Error() string   { return e.text }
func (e explainedError) Unwrap() []error { return e.causes }

func newExplainedError(cause error, format string, args ...any) error {
	return explainedError{words.Printable(fmt.Sprintf(format, args...)), []error{cause}}
}

// dataUnavailableError returns an error with the given message that matches validate.ErrDataUnavailable. That error means that some data
// is not available from the cluster, and that validation should continue without it.
func dataUnavailableError(cause error, format string, args ...any) error {
	return newExplainedError(errors.Join(validate.ErrDataUnavailable, cause), format, args...)
}

// findContext checks that the kubeconfig can be read and contains the named context, and returns the context's name. An empty
// name selects the current context.
func findContext(rules *clientcmd.ClientConfigLoadingRules, name string) (string, error) {
	files := strings.Join(rules.GetLoadingPrecedence(), ", ")
	config, err := rules.Load()
	if err != nil {
		if pathErr, ok := errors.AsType[*fs.PathError](firstOfAggregate(err)); ok {
			return "", validate.Unreadable("the kubeconfig "+pathErr.Path, pathErr)
		}
		return "", newExplainedError(err,
			"%s cannot be read as a kubeconfig: check it with kubectl config view, or name another file with --kubeconfig", files)
	}
	name = cmp.Or(name, config.CurrentContext)
	names := slices.Sorted(maps.Keys(config.Contexts))
	switch similar := words.QuotedWithinOneTypo(name, names); {
	case config.Contexts[name] != nil:
		return name, nil
	case len(names) == 0:
		return "", newExplainedError(nil, "there is no context in %s: name the kubeconfig with --kubeconfig or $KUBECONFIG", files)
	case name == "":
		return "", newExplainedError(nil, "the kubeconfig has no current context: choose one of %s with --context",
			words.List(names, words.DefaultListLimit))
	case len(similar) > 0:
		return "", newExplainedError(nil, "the kubeconfig has no context %q: did you mean %s?", name, words.OneOf(similar))
	}
	return "", newExplainedError(nil, "the kubeconfig has no context %q: it has %s", name, words.List(names, words.DefaultListLimit))
}

// firstOfAggregate returns the first error of a Kubernetes Aggregate, which errors.As cannot unwrap. It returns other errors
// unchanged.
func firstOfAggregate(err error) error {
	if list, ok := errors.AsType[utilerrors.Aggregate](err); ok && len(list.Errors()) > 0 {
		return list.Errors()[0]
	}
	return err
}

// unusableContextError explains why no client can be created for a context that exists in the kubeconfig.
func unusableContextError(name string, err error) error {
	if pathErr, ok := errors.AsType[*fs.PathError](firstOfAggregate(err)); ok {
		return newExplainedError(err, "context %q needs the file %s, which cannot be read (%v): correct the kubeconfig",
			name, pathErr.Path, pathErr.Err)
	}
	if clientcmd.IsEmptyConfig(err) {
		return newExplainedError(err, "context %q names no cluster with a server: correct the kubeconfig", name)
	}
	return newExplainedError(err, "context %q cannot be used (%s): correct the kubeconfig", name, lastCause(firstOfAggregate(err)))
}

// explainFailure explains why a request has failed, and returns nil if err is nil. If the user lacks a permission, or the cluster
// lacks the kind or the object, the result matches validate.ErrDataUnavailable, so that validation continues without that data.
func (c *Cluster) explainFailure(requestedData string, err error) error {
	status, hasStatus := errors.AsType[*apierrors.StatusError](err)
	switch {
	case err == nil:
		return nil
	case errors.Is(err, context.Canceled):
		return validate.ErrInterrupted
	// The CRD of the requested kind is not installed.
	case meta.IsNoMatchError(err):
		return dataUnavailableError(err, "the cluster does not have this kind")
	case hasStatus && (apierrors.IsForbidden(err) || apierrors.IsNotFound(err)):
		return dataUnavailableError(err, "%s", serverMessage(status))
	case apierrors.IsUnauthorized(err):
		return newExplainedError(err, "the API server %s does not accept the credentials of context %q: renew them", c.server, c.context)
	case hasStatus:
		return newExplainedError(err, "the API server %s answered the request for %s with an error: %s",
			c.server, requestedData, serverMessage(status))
	case errors.As(err, new(*url.Error)):
		return c.unreachableError(err)
	}
	return newExplainedError(err, "the answer of %s to the request for %s cannot be read: check the server and its objects with kubectl",
		c.server, requestedData)
}

// serverMessage returns the API server's error message. If the Kubernetes client has replaced that message with a generic text,
// such as "unknown" during API discovery, serverMessage returns the HTTP status instead.
func serverMessage(status *apierrors.StatusError) string {
	if code := int(status.Status().Code); apierrors.IsUnexpectedServerError(status) {
		return fmt.Sprintf("HTTP status %d (%s)", code, http.StatusText(code))
	}
	return status.Error()
}

// unreachableError explains a request that got no answer.
func (c *Cluster) unreachableError(err error) error {
	why, fix := lastCause(err), "check the connection and the kubeconfig"
	if timeout, ok := errors.AsType[net.Error](err); ok && timeout.Timeout() {
		why = "it does not answer in time"
	}
	if errors.As(err, new(*tls.CertificateVerificationError)) {
		fix = "check the certificate authority in the kubeconfig"
	}
	return newExplainedError(err, "the API server %s of context %q cannot be reached (%s): %s", c.server, c.context, why, fix)
}

// lastCause returns the innermost cause in an error's text, such as "connection refused" for "dial tcp: connect: connection
// refused". The Kubernetes client joins many errors only as text, so they cannot be unwrapped.
func lastCause(err error) string {
	line, _, _ := strings.Cut(err.Error(), "\n")
	parts := strings.Split(line, ": ")
	return parts[len(parts)-1]
}

// access is a request to the API server, in the terms of an RBAC rule. name is empty for a list.
type access struct{ verbs, group, resource, namespace, name string }

// explainAccess is explainFailure for data that a command cannot do without. It names the rule that grants a missing permission.
func (c *Cluster) explainAccess(a access, err error) error {
	if apierrors.IsForbidden(err) {
		return c.missingPermission(a, err)
	}
	return c.explainFailure(a.resource, err)
}

func (c *Cluster) missingPermission(a access, cause error) error {
	rule := fmt.Sprintf("apiGroups: [%q], resources: [%s], verbs: [%s]", a.group, a.resource, a.verbs)
	if a.name != "" {
		rule += fmt.Sprintf(", resourceNames: [%q]", a.name)
	}
	return explainedError{fmt.Sprintf("the user of context %q lacks a permission on %s in the namespace %s: ask for a Role with this rule, as in examples/command-role.yaml:\n- {%s}",
		c.context, a.resource, a.namespace, rule), []error{cause}}
}
