package transport

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/sasl/oauth"
	"golang.org/x/oauth2"
	"golang.org/x/oauth2/clientcredentials"

	"github.com/sluice-kafka/sluice/internal/kafka/security"
)

// tokenSource fetches an OAuth token and caches it for later connections.
type tokenSource struct {
	// endpoint is the URL of the token endpoint without its query, for error messages.
	endpoint   string
	config     clientcredentials.Config
	extensions map[string]string
	httpClient *http.Client
	timeout    time.Duration
	now        func() time.Time

	mu    sync.Mutex
	token string
	// renewAt is when to request a new token, or zero if the token does not expire. A token is renewed after 80% of its
	// lifetime, because brokers require the client to authenticate again when the token expires (KIP-368).
	renewAt time.Time
	// requestedAt is when the token was requested.
	requestedAt time.Time
	// isRefused reports whether a broker has refused the token.
	isRefused bool
	// refusalBackoff is the minimum time between requestedAt and the request that replaces a refused token. Until then, the
	// refused token stays in use, so that the client does not flood the endpoint with requests.
	refusalBackoff time.Duration
	// lastErr is the error of the last request for a token. It is returned again until retryAt, so that not every new
	// connection sends another request.
	lastErr error
	retryAt time.Time
}

const (
	// tokenRetryDelay is how long to wait after a failed request for a token. It is also the first step of refusalBackoff.
	tokenRetryDelay = time.Second
	// maxRefusalBackoff is the longest time between two requests while the brokers refuse every token.
	maxRefusalBackoff = time.Minute
)

// newTokenSource returns a token source, or an error if the settings are invalid.
func newTokenSource(o security.OAuth, timeout time.Duration) (*tokenSource, error) {
	switch {
	case !security.IsTokenURL(o.TokenURL):
		return nil, errors.New("the token endpoint must have the form https://host[:port]/path")
	case o.ClientID == "" || o.ClientSecret == "":
		return nil, fmt.Errorf("%s needs a client ID and a client secret", security.MechanismOAuthBearer)
	}
	roots, _, err := parseCABundle(o.CA)
	if err != nil {
		return nil, fmt.Errorf("the token endpoint: %w", err)
	}
	transport := &http.Transport{
		Proxy:             http.ProxyFromEnvironment,
		TLSClientConfig:   &tls.Config{MinVersion: tls.VersionTLS12, RootCAs: roots},
		ForceAttemptHTTP2: true,
		// Tokens are requested too rarely for a connection to be reused.
		DisableKeepAlives: true,
	}
	parameters := url.Values{}
	if o.Audience != "" {
		parameters.Set("audience", o.Audience)
	}
	return &tokenSource{
		endpoint:   o.Endpoint(),
		extensions: maps.Clone(o.Extensions),
		config: clientcredentials.Config{
			ClientID: o.ClientID, ClientSecret: string(o.ClientSecret), TokenURL: o.TokenURL, Scopes: slices.Clone(o.Scopes),
			EndpointParams: parameters,
		},
		httpClient: &http.Client{
			Transport: transport,
			// Redirects are not followed, because the client secret must not be sent to another endpoint.
			CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
		},
		timeout: timeout,
		now:     time.Now,
	}, nil
}

// fetchToken returns the cached token, or requests a new token. The context from franz-go ends only when the Kafka client is
// closed, so fetchToken adds t.timeout, which is shorter than the timeout of the Kafka call that waits for the token.
func (t *tokenSource) fetchToken(ctx context.Context) (oauth.Auth, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	now := t.now()
	if t.canReuseToken(now) {
		return oauth.Auth{Token: t.token, Extensions: t.extensions}, nil
	}
	if t.lastErr != nil && now.Before(t.retryAt) {
		return oauth.Auth{}, t.lastErr
	}
	ctx, cancel := context.WithTimeout(ctx, t.timeout)
	defer cancel()
	token, err := t.config.Token(context.WithValue(ctx, oauth2.HTTPClient, t.httpClient))
	if err != nil {
		t.lastErr, t.retryAt = t.classifyError(err), t.now().Add(tokenRetryDelay)
		return oauth.Auth{}, t.lastErr
	}
	t.lastErr = nil
	// While brokers keep refusing recent tokens, the backoff doubles: 1s, 2s, 4s, and so on. Otherwise it is reset.
	if t.isRefused && now.Sub(t.requestedAt) < 2*maxRefusalBackoff {
		t.refusalBackoff = min(max(2*t.refusalBackoff, tokenRetryDelay), maxRefusalBackoff)
	} else {
		t.refusalBackoff = 0
	}
	t.token, t.requestedAt, t.isRefused, t.renewAt = token.AccessToken, now, false, time.Time{}
	// Renew after 80% of the token's lifetime.
	if !token.Expiry.IsZero() {
		t.renewAt = now.Add(token.Expiry.Sub(now) / 10 * 8)
	}
	return oauth.Auth{Token: t.token, Extensions: t.extensions}, nil
}

func (t *tokenSource) canReuseToken(now time.Time) bool {
	return t.token != "" && (t.renewAt.IsZero() || now.Before(t.renewAt)) &&
		(!t.isRefused || now.Before(t.requestedAt.Add(t.refusalBackoff)))
}

// markRefused marks the token for replacement because a broker refused it. A new token helps if the token was revoked or its
// signing key was withdrawn. If new tokens are refused too, the cause lies elsewhere, so fetchToken replaces them less and less
// often (see refusalBackoff).
func (t *tokenSource) markRefused() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.isRefused = true
}

// classifyError classifies the error of a request for a token: ErrAuthentication if the endpoint refused the request, ErrTLS if
// its certificate is not trusted, and ErrUnreachable if it is unavailable.
func (t *tokenSource) classifyError(err error) error {
	if errors.Is(err, context.Canceled) {
		return ErrClosed
	}
	operation := fmt.Sprintf("asking %s for a token for the client %q", t.endpoint, t.config.ClientID)
	if urlErr, ok := errors.AsType[*url.Error](err); ok {
		err = urlErr.Err
	}
	if responseErr, ok := errors.AsType[*oauth2.RetrieveError](err); ok {
		responseText := strings.TrimSpace(responseErr.Response.Status + " " + responseErr.ErrorCode + " " +
			responseErr.ErrorDescription)
		// The endpoint's message may quote the request, so the client secret is hidden.
		responseText = strings.ReplaceAll(responseText, t.config.ClientSecret, security.Secret(t.config.ClientSecret).String())
		advice, errorClass := classifyTokenStatus(responseErr.Response.StatusCode)
		return fmt.Errorf("%w: %s: it answered %s; %s", errorClass, operation, responseText, advice)
	}
	if verifyErr, ok := errors.AsType[*tls.CertificateVerificationError](err); ok {
		return fmt.Errorf("%w: %s: its certificate is not accepted: %w; configure the CA certificate of the endpoint", ErrTLS, operation, verifyErr.Err)
	}
	if errors.Is(err, context.DeadlineExceeded) || IsNetworkError(err) {
		return fmt.Errorf("%w: %s: %w", ErrUnreachable, operation, err)
	}
	return fmt.Errorf("%w: %s: the answer is not a token: check that the URL is that of a token endpoint", ErrAuthentication, operation)
}

// classifyTokenStatus returns advice and the class of error for the HTTP status of a failed request for a token. The statuses
// 400 and 401 mean that the endpoint refused the request (RFC 6749, section 5.2).
func classifyTokenStatus(code int) (advice string, errorClass error) {
	switch code {
	case http.StatusTooManyRequests, http.StatusRequestTimeout:
		return "it may answer later", ErrUnreachable
	case http.StatusOK, http.StatusBadRequest, http.StatusUnauthorized, http.StatusForbidden:
		return "check the client's ID and secret, and that it may request the scopes and the audience", ErrAuthentication
	}
	if code >= http.StatusInternalServerError {
		return "it may answer later", ErrUnreachable
	}
	return "check that the URL is that of a token endpoint", ErrAuthentication
}
