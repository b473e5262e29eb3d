package cruisecontrol

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"regexp"
	"strings"
	"unicode"
)

// Error is a class of errors. Every error of a Client wraps one of the constants below.
type Error string

// Error implements error.
func (e Error) Error() string { return string(e) }

// These are the classes of errors. ErrRefused and ErrUnknownBroker are permanent, and all others are worth a retry. After
// ErrUnavailable, the request may still have taken effect. After ErrPending, Cruise Control is still working on the request.
const (
	ErrUnavailable     Error = "Cruise Control is unavailable"
	ErrPending         Error = "Cruise Control is still calculating"
	ErrNotReady        Error = "Cruise Control does not have enough load samples yet; if this lasts, check the metrics reporter of the brokers"
	ErrBusy            Error = "Cruise Control is busy with another execution"
	ErrTooManyRequests Error = "Cruise Control has too many open requests; if this lasts, raise its max.active.user.tasks"
	ErrUnknownTask     Error = "Cruise Control no longer knows the request, which will be sent again"
	ErrUnknownBroker   Error = "Cruise Control does not know a broker"
	ErrRefused         Error = "Cruise Control refuses the request"
)

var errTooLarge = errors.New("its answer is too large")

// notCruiseControlMessage is the reason given for a response that does not look like Cruise Control's.
const notCruiseControlMessage = "the answer is not from Cruise Control; check the URL"

// errorPatterns classify Cruise Control's errors by their message, because nearly all errors have HTTP status 500. A message
// may quote a topic name. To keep that name from matching, each pattern contains a space or a colon, which topic names cannot
// contain.
var errorPatterns = []struct {
	text  *regexp.Regexp
	class Error
}{
	{regexp.MustCompile(`NotEnoughValidWindowsException:|load monitor is in`), ErrNotReady},
	{regexp.MustCompile(`OngoingExecutionException:|an ongoing execution|are ongoing partition reassignments`), ErrBusy},
	{regexp.MustCompile(`already \d+ active user tasks`), ErrTooManyRequests},
	// A poll sends its task ID in the header User-Task-ID. Cruise Control calls that header unexpected if it does not know
	// the ID, for example after a restart.
	{regexp.MustCompile(`Unexpected header `), ErrUnknownTask},
	{regexp.MustCompile(`Broker [\[\]\d, ]+ does not exist`), ErrUnknownBroker},
	{regexp.MustCompile(`(IllegalArgument|OptimizationFailure|PatternSyntax)Exception:|Unable to change replication factor|` +
		`no topic in cluster matching|already have target replication factor`), ErrRefused},
}

// errorBoilerplate matches the text that Cruise Control writes around the cause in an error message, including the names of Java
// exceptions.
var errorBoilerplate = regexp.MustCompile(`^Error processing \w+ request '[^']*' due to: '|([a-z]+\.)+\w+Exception: |\.?'\.$`)

// errorFromResponse classifies a response whose status is not 200. An unknown error counts as temporary, because the server
// may be starting.
func (c *Client) errorFromResponse(status int, body []byte) error {
	var answer struct{ ErrorMessage string }
	_ = json.Unmarshal(body, &answer) // proxies and the web server answer with HTML
	message := answer.ErrorMessage[:min(len(answer.ErrorMessage), 16<<10)]
	cause := sanitize(errorBoilerplate.ReplaceAllString(message, ""))
	switch status {
	case http.StatusAccepted:
		return ErrPending
	case http.StatusUnauthorized, http.StatusForbidden:
		return c.unavailableError(fmt.Sprintf("HTTP %d: it needs the name and the password of a user with the role ADMIN", status))
	case http.StatusRequestURITooLong, http.StatusRequestHeaderFieldsTooLarge:
		return fmt.Errorf("%w: it is too long", ErrRefused)
	}
	if message == "" {
		return c.unavailableError(fmt.Sprintf("HTTP %d %s", status, http.StatusText(status)))
	}
	switch class := classifyError(status, message); class {
	case ErrUnavailable:
		return c.unavailableError(fmt.Sprintf("HTTP %d: %s", status, cause))
	case ErrRefused, ErrUnknownBroker:
		return fmt.Errorf("%w: %s", class, cause)
	default:
		return class // without the cause: its timestamp would change the resource's status on every attempt
	}
}

// classifyError returns the class of the first pattern that matches the message. Without a match, HTTP 400 is ErrRefused, and any
// other status is ErrUnavailable.
func classifyError(status int, message string) Error {
	for _, c := range errorPatterns {
		if c.text.MatchString(message) {
			return c.class
		}
	}
	if status == http.StatusBadRequest {
		return ErrRefused
	}
	return ErrUnavailable
}

// sanitize truncates text from the server and replaces unprintable characters, so that the text fits into a condition or an
// Event.
func sanitize(text string) string {
	const limit = 600
	if len(text) > limit {
		text = text[:limit] + "…"
	}
	return strings.Map(func(r rune) rune {
		if !unicode.IsPrint(r) {
			return ' '
		}
		return r
	}, strings.ToValidUTF8(text, ""))
}
