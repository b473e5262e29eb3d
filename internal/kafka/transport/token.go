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

// tokens fetches an OAuth token and caches it for later connections.
type tokens struct {
	// endpoint is where tokens come from, as errors name it.
	endpoint   string
	config     clientcredentials.Config
	extensions map[string]string
	http       *http.Client
	timeout    time.Duration
	now        func() time.Time

	mu    sync.Mutex
	token string
	// renew is when to request a new token, or zero for never. It is some time before the token expires, because at the
	// expiry brokers require the client to authenticate again (KIP-368).
	renew time.Time
	// issued is when the token was requested, and refused reports that a broker has refused it.
	issued  time.Time
	refused bool
	// keep is how long after it was requested a token is still used although a broker has refused it. This backoff keeps the
	// client from flooding the endpoint with requests.
	keep time.Duration
	// failed is the error of the last request for a token. It is returned again until the time in retry, so that not every
	// new connection sends another request.
	failed error
	retry  time.Time
}

const (
	// tokenPause is how long to wait after a failure.
	tokenPause = time.Second
	// longestKeep is the longest time between two requests while the brokers refuse every token.
	longestKeep = time.Minute
)

// newTokens returns a token source, or an error if the settings are invalid.
func newTokens(o security.OAuth, timeout time.Duration) (*tokens, error) {
	switch {
	case !security.IsTokenURL(o.TokenURL):
		return nil, errors.New("the token endpoint must have the form https://host[:port]/path")
	case o.ClientID == "" || o.ClientSecret == "":
		return nil, fmt.Errorf("%s needs a client ID and a client secret", security.MechanismOAuthBearer)
	}
	roots, _, err := trust(o.CA)
	if err != nil {
		return nil, fmt.Errorf("the token endpoint: %w", err)
	}
	transport := &http.Transport{
		Proxy:             http.ProxyFromEnvironment,
		TLSClientConfig:   &tls.Config{MinVersion: tls.VersionTLS12, RootCAs: roots},
		ForceAttemptHTTP2: true,
		// Tokens are requested rarely.
		DisableKeepAlives: true,
	}
	parameters := url.Values{}
	if o.Audience != "" {
		parameters.Set("audience", o.Audience)
	}
	return &tokens{
		endpoint:   o.Endpoint(),
		extensions: maps.Clone(o.Extensions),
		config: clientcredentials.Config{
			ClientID: o.ClientID, ClientSecret: string(o.ClientSecret), TokenURL: o.TokenURL, Scopes: slices.Clone(o.Scopes),
			EndpointParams: parameters,
		},
		http: &http.Client{
			Transport: transport,
			// The secret must not be sent to another endpoint.
			CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
		},
		timeout: timeout,
		now:     time.Now,
	}, nil
}

// auth returns the cached token, or requests a new one. The context from franz-go ends only when the Kafka client is closed,
// so auth adds a timeout. It is shorter than the timeout of the Kafka call that waits for the token.
func (t *tokens) auth(ctx context.Context) (oauth.Auth, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	asked := t.now()
	if t.usable(asked) {
		return oauth.Auth{Token: t.token, Extensions: t.extensions}, nil
	}
	if t.failed != nil && asked.Before(t.retry) {
		return oauth.Auth{}, t.failed
	}
	ctx, cancel := context.WithTimeout(ctx, t.timeout)
	defer cancel()
	token, err := t.config.Token(context.WithValue(ctx, oauth2.HTTPClient, t.http))
	if err != nil {
		t.failed, t.retry = t.failure(err), t.now().Add(tokenPause)
		return oauth.Auth{}, t.failed
	}
	t.failed = nil
	if t.refused && asked.Sub(t.issued) < 2*longestKeep {
		t.keep = min(max(2*t.keep, tokenPause), longestKeep)
	} else {
		t.keep = 0
	}
	t.token, t.issued, t.refused, t.renew = token.AccessToken, asked, false, time.Time{}
	if !token.Expiry.IsZero() {
		t.renew = asked.Add(token.Expiry.Sub(asked) / 10 * 8)
	}
	return oauth.Auth{Token: t.token, Extensions: t.extensions}, nil
}

func (t *tokens) usable(now time.Time) bool {
	return t.token != "" && (t.renew.IsZero() || now.Before(t.renew)) && (!t.refused || now.Before(t.issued.Add(t.keep)))
}

// replace marks the token for replacement because a broker refused it. The token may have been revoked, or its signing key
// withdrawn. If the replacements are refused too, the cause lies elsewhere, so each replacement is kept twice as long as the
// previous one.
func (t *tokens) replace() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.refused = true
}

// failure classifies an error of the endpoint: it refuses the request, is not trusted, or cannot be
// reached.
func (t *tokens) failure(err error) error {
	if errors.Is(err, context.Canceled) {
		return ErrClosed
	}
	from := fmt.Sprintf("asking %s for a token for the client %q", t.endpoint, t.config.ClientID)
	if asking, ok := errors.AsType[*url.Error](err); ok {
		err = asking.Err
	}
	if refused, ok := errors.AsType[*oauth2.RetrieveError](err); ok {
		said := strings.TrimSpace(refused.Response.Status + " " + refused.ErrorCode + " " + refused.ErrorDescription)
		// The endpoint's message may include parts of the request.
		said = strings.ReplaceAll(said, t.config.ClientSecret, security.Secret(t.config.ClientSecret).String())
		advice, is := refusedToken(refused.Response.StatusCode)
		return fmt.Errorf("%w: %s: it answered %s; %s", is, from, said, advice)
	}
	if invalid, ok := errors.AsType[*tls.CertificateVerificationError](err); ok {
		return fmt.Errorf("%w: %s: its certificate is not accepted: %w; configure the CA certificate of the endpoint", ErrTLS, from, invalid.Err)
	}
	if errors.Is(err, context.DeadlineExceeded) || IsNetworkError(err) {
		return fmt.Errorf("%w: %s: %w", ErrUnreachable, from, err)
	}
	return fmt.Errorf("%w: %s: the answer is not a token: check that the URL is that of a token endpoint", ErrAuthentication, from)
}

// refusedToken classifies an endpoint's status code. 400 and 401 mean a refusal (RFC 6749, section
// 5.2).
func refusedToken(code int) (advice string, is error) {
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
