package cruisecontrol

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"strings"
	"syscall"
	"time"
)

const (
	// requestTimeout limits each request. By default, Cruise Control responds within 10 s, even if it only reports its progress.
	requestTimeout = 30 * time.Second
	// maxResponseBytes limits the size of a response.
	maxResponseBytes = 8 << 20
	// maxJSONValues limits the memory that a decoded response takes. The number of values is estimated by counting commas.
	maxJSONValues = 200_000
	// defaultPath is the default of webserver.api.urlprefix.
	defaultPath = "/kafkacruisecontrol"
	taskHeader  = "User-Task-ID"
)

// Location says where a Cruise Control is, and where its credentials are. It holds no secrets, so it can be stored. The zero
// value means that there is no Cruise Control.
type Location struct {
	URL string
	// Secret is the name of the Secret with the credentials; empty if there is none.
	Secret string
}

// Credentials for Cruise Control; all are optional.
type Credentials struct {
	// CA has the certificates, in PEM format, that verify the server. If it is empty, the system's CAs are trusted.
	CA                 []byte
	Username, Password string
}

// Client calls one Cruise Control server. It reuses no connections and keeps no cookies, so that each request starts a new
// HTTP session. Within one session, Cruise Control answers a repeated request with the result of the first request, even if
// the request asks for the current state.
type Client struct {
	// URL is the address of the server. If it has no path, defaultPath is used.
	URL string
	// Credentials, if set, is called for each request, so that the credentials can be replaced at any time.
	Credentials func(context.Context) (Credentials, error)
	// Dial, if set, connects to the server.
	Dial func(ctx context.Context, network, address string) (net.Conn, error)
	// Observe, if set, is called after each request.
	Observe func(endpoint string, took time.Duration, err error)
}

// apiCall is one HTTP request to Cruise Control.
type apiCall struct {
	method, endpoint string
	query            url.Values
	body             []byte
	// taskID, if set, is the ID that Cruise Control gave to an earlier call. The request then asks for the result of that call.
	taskID string
}

// do sends a request and decodes the response. It returns the task ID, under which Cruise Control remembers the request. The
// ID may be set even if there is an error.
func (c *Client) do(ctx context.Context, call apiCall, into any) (task string, err error) {
	if c.Observe != nil {
		began := time.Now()
		defer func() { c.Observe(call.endpoint, time.Since(began), err) }()
	}
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	response, err := c.send(ctx, call)
	if err != nil {
		return "", c.unavailableError(describeNetworkError(err))
	}
	defer func() { _ = response.Body.Close() }()
	body, err := io.ReadAll(io.LimitReader(response.Body, maxResponseBytes+1))
	if err != nil {
		return "", c.unavailableError(describeNetworkError(err))
	}
	task = taskIDPattern.FindString(response.Header.Get(taskHeader))
	if len(body) > maxResponseBytes || bytes.Count(body, []byte(",")) > maxJSONValues {
		return task, fmt.Errorf("%w at %s: %w", ErrUnavailable, sanitize(c.URL), errTooLarge)
	}
	if response.StatusCode != http.StatusOK {
		return task, c.errorFromResponse(response.StatusCode, body)
	}
	if err := json.Unmarshal(body, into); err != nil {
		return "", c.unavailableError(notCruiseControlMessage)
	}
	return task, nil
}

// send makes the HTTP request. It uses an http.Transport instead of an http.Client, so it follows no redirects. It uses no
// proxy either.
func (c *Client) send(ctx context.Context, call apiCall) (*http.Response, error) {
	u, err := url.Parse(c.URL)
	if err != nil {
		return nil, err
	}
	call.query.Set("json", "true")
	u.Path, u.RawQuery = cmp.Or(strings.TrimRight(u.Path, "/"), defaultPath)+"/"+call.endpoint, call.query.Encode()
	request, err := http.NewRequestWithContext(ctx, call.method, u.String(), bytes.NewReader(call.body))
	if err != nil {
		return nil, err
	}
	if call.body != nil {
		request.Header.Set("Content-Type", "application/json")
	}
	if call.taskID != "" {
		request.Header.Set(taskHeader, call.taskID)
	}
	transport := &http.Transport{DialContext: c.Dial, DisableKeepAlives: true, TLSHandshakeTimeout: requestTimeout,
		MaxResponseHeaderBytes: 64 << 10}
	defer transport.CloseIdleConnections() // ends a dial that outlasts the request
	if err := c.authenticate(request, transport); err != nil {
		return nil, err
	}
	return transport.RoundTrip(request)
}

func (c *Client) authenticate(request *http.Request, transport *http.Transport) error {
	if c.Credentials == nil {
		return nil
	}
	credentials, err := c.Credentials(request.Context())
	if err != nil {
		return err
	}
	if credentials.Username != "" {
		request.SetBasicAuth(credentials.Username, credentials.Password)
	}
	if len(credentials.CA) > 0 {
		transport.TLSClientConfig = &tls.Config{RootCAs: x509.NewCertPool()}
		if !transport.TLSClientConfig.RootCAs.AppendCertsFromPEM(credentials.CA) {
			return errors.New("its CA certificate is not in PEM format")
		}
	}
	return nil
}

// unavailableError returns an ErrUnavailable. It does not wrap the cause, which callers would mistake for an error from Kafka or
// Kubernetes.
func (c *Client) unavailableError(cause string) error {
	return fmt.Errorf("%w at %s: %s", ErrUnavailable, sanitize(c.URL), sanitize(cause))
}

// describeNetworkError describes a failed request, with advice in place of vague network errors. Replacing the text of a
// connection reset has a second purpose: that text includes the local port, which would change the resource's status on every
// attempt.
func describeNetworkError(err error) string {
	switch {
	case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF), errors.Is(err, syscall.ECONNRESET), errors.Is(err, syscall.EPIPE):
		return "it closed the connection; check its log, and whether it uses TLS"
	case errors.Is(err, context.DeadlineExceeded):
		return "it did not answer in time; check its log, and whether a NetworkPolicy blocks the operator"
	}
	return err.Error()
}
