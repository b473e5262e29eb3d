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
	// timeout limits each request. By default, Cruise Control responds within 10 s, even if it only reports its progress.
	timeout = 30 * time.Second
	// maxBytes and maxValues limit an answer, and the memory that it takes when decoded.
	maxBytes  = 8 << 20
	maxValues = 200_000
	// defaultPath is the default of webserver.api.urlprefix.
	defaultPath = "/kafkacruisecontrol"
	taskHeader  = "User-Task-ID"
)

// Location identifies a Cruise Control; the zero value is none. It can be stored.
type Location struct {
	URL string
	// Secret is the name of the Secret with the credentials; empty if there is none.
	Secret string
}

// Credentials for Cruise Control; all are optional.
type Credentials struct {
	// CA has the certificates, in PEM format, that verify the server. The system's are the default.
	CA                 []byte
	Username, Password string
}

// Client calls one Cruise Control server. It reuses no connections and keeps no cookies, because within a session Cruise
// Control answers a repeated request with the first result, even if the request is for its current state.
type Client struct {
	// URL of the server. Without a path it has Cruise Control's default one.
	URL string
	// Credentials, if set, is called for each request, so they can be replaced at any time.
	Credentials func(context.Context) (Credentials, error)
	// Dial, if set, connects to the server.
	Dial func(ctx context.Context, network, address string) (net.Conn, error)
	// Observe, if set, is called after each request.
	Observe func(endpoint string, took time.Duration, err error)
}

// call is one request.
type call struct {
	method, endpoint string
	query            url.Values
	body             []byte
	// task, if set, asks for the result of an earlier call.
	task string
}

// do sends a request and decodes the response. It returns the ID of the request's task, which may be set even with an error.
func (c *Client) do(ctx context.Context, call call, into any) (task string, err error) {
	if c.Observe != nil {
		began := time.Now()
		defer func() { c.Observe(call.endpoint, time.Since(began), err) }()
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	response, err := c.send(ctx, call)
	if err != nil {
		return "", c.unavailable(describeNetworkError(err))
	}
	defer func() { _ = response.Body.Close() }()
	body, err := io.ReadAll(io.LimitReader(response.Body, maxBytes+1))
	if err != nil {
		return "", c.unavailable(describeNetworkError(err))
	}
	task = taskID.FindString(response.Header.Get(taskHeader))
	if len(body) > maxBytes || bytes.Count(body, []byte(",")) > maxValues {
		return task, fmt.Errorf("%w at %s: %w", ErrUnavailable, sanitize(c.URL), errTooLarge)
	}
	if response.StatusCode != http.StatusOK {
		return task, c.errorOf(response.StatusCode, body)
	}
	if err := json.Unmarshal(body, into); err != nil {
		return "", c.unavailable(otherServer)
	}
	return task, nil
}

// send uses the transport directly, which follows no redirects, and uses no proxy.
func (c *Client) send(ctx context.Context, call call) (*http.Response, error) {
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
	if call.task != "" {
		request.Header.Set(taskHeader, call.task)
	}
	transport := &http.Transport{DialContext: c.Dial, DisableKeepAlives: true, TLSHandshakeTimeout: timeout, MaxResponseHeaderBytes: 64 << 10}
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

// unavailable returns an ErrUnavailable. It does not wrap the cause, which callers would mistake for an error from Kafka or
// Kubernetes.
func (c *Client) unavailable(why string) error {
	return fmt.Errorf("%w at %s: %s", ErrUnavailable, sanitize(c.URL), sanitize(why))
}

// describeNetworkError describes a failed request, with advice in place of vague network errors. The text of a connection reset
// would also include the local port, which would change the resource's status on every attempt.
func describeNetworkError(err error) string {
	switch {
	case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF), errors.Is(err, syscall.ECONNRESET), errors.Is(err, syscall.EPIPE):
		return "it closed the connection; check its log, and whether it uses TLS"
	case errors.Is(err, context.DeadlineExceeded):
		return "it did not answer in time; check its log, and whether a NetworkPolicy blocks the operator"
	}
	return err.Error()
}
