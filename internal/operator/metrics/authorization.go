package metrics

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/go-logr/logr"
	authenticationv1 "k8s.io/api/authentication/v1"
	authorizationv1 "k8s.io/api/authorization/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	authenticationclient "k8s.io/client-go/kubernetes/typed/authentication/v1"
	authorizationclient "k8s.io/client-go/kubernetes/typed/authorization/v1"
	"k8s.io/client-go/rest"
	metricsserver "sigs.k8s.io/controller-runtime/pkg/metrics/server"
)

const (
	// reviewTimeout bounds the TokenReview and the SubjectAccessReview that each request for metrics causes.
	reviewTimeout = 10 * time.Second
	// reviewQPS and reviewBurst limit the rate of these calls, independently of the controllers' rate limit.
	reviewQPS, reviewBurst = 10, 20
)

// requestAuthorizer allows an HTTP request if the API server accepts its bearer token, and lets that user access the path.
type requestAuthorizer struct {
	reviewToken  func(ctx context.Context, token string) (authenticationv1.TokenReviewStatus, error)
	reviewAccess func(ctx context.Context, spec authorizationv1.SubjectAccessReviewSpec) (authorizationv1.SubjectAccessReviewStatus, error)
}

// Guard returns a filter for the metrics server that lets the API server authenticate (TokenReview) and
// authorize (SubjectAccessReview of the path) each request.
//
// It does the same as controller-runtime's pkg/metrics/filters, but without the module k8s.io/apiserver, which
// would cost 18 MiB of memory in every replica and 32 MB of the binary.
func Guard(config *rest.Config, httpClient *http.Client) (metricsserver.Filter, error) {
	config = rest.CopyConfig(config)
	config.RateLimiter = nil
	config.QPS, config.Burst = reviewQPS, reviewBurst
	authentication, err := authenticationclient.NewForConfigAndClient(config, httpClient)
	if err != nil {
		return nil, fmt.Errorf("preparing the authentication of the metrics: %w", err)
	}
	authorization, err := authorizationclient.NewForConfigAndClient(config, httpClient)
	if err != nil {
		return nil, fmt.Errorf("preparing the authorization of the metrics: %w", err)
	}
	g := requestAuthorizer{
		reviewToken: func(ctx context.Context, token string) (authenticationv1.TokenReviewStatus, error) {
			review := &authenticationv1.TokenReview{Spec: authenticationv1.TokenReviewSpec{Token: token}}
			answer, err := authentication.TokenReviews().Create(ctx, review, metav1.CreateOptions{})
			if err != nil {
				return authenticationv1.TokenReviewStatus{}, err
			}
			return answer.Status, nil
		},
		reviewAccess: func(ctx context.Context, spec authorizationv1.SubjectAccessReviewSpec) (authorizationv1.SubjectAccessReviewStatus, error) {
			answer, err := authorization.SubjectAccessReviews().Create(ctx, &authorizationv1.SubjectAccessReview{Spec: spec}, metav1.CreateOptions{})
			if err != nil {
				return authorizationv1.SubjectAccessReviewStatus{}, err
			}
			return answer.Status, nil
		},
	}
	return func(log logr.Logger, next http.Handler) (http.Handler, error) {
		return g.wrapHandler(log, next), nil
	}, nil
}

func (g requestAuthorizer) wrapHandler(log logr.Logger, next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		status, message, err := g.checkRequest(req)
		if err != nil {
			log.Error(err, "Failed to ask the API server about a request")
		}
		if status != http.StatusOK {
			http.Error(w, message, status)
			return
		}
		next.ServeHTTP(w, req)
	})
}

// checkRequest returns the HTTP status for a request, which is 200 if the request is allowed. If the API server cannot be
// reached, every request is refused.
func (g requestAuthorizer) checkRequest(req *http.Request) (status int, message string, err error) {
	token, ok := strings.CutPrefix(req.Header.Get("Authorization"), "Bearer ")
	token = strings.TrimSpace(token)
	if !ok || token == "" {
		return http.StatusUnauthorized, "a bearer token is required", nil
	}
	ctx, cancel := context.WithTimeout(req.Context(), reviewTimeout)
	defer cancel()
	identity, err := g.reviewToken(ctx, token)
	if err != nil {
		return http.StatusServiceUnavailable, "the API server could not authenticate the request", fmt.Errorf("reviewing a token: %w", err)
	}
	if !identity.Authenticated {
		return http.StatusUnauthorized, "the API server does not accept this token", nil
	}
	access, err := g.reviewAccess(ctx, authorizationv1.SubjectAccessReviewSpec{
		NonResourceAttributes: &authorizationv1.NonResourceAttributes{Path: req.URL.Path, Verb: strings.ToLower(req.Method)},
		User:                  identity.User.Username,
		UID:                   identity.User.UID,
		Groups:                identity.User.Groups,
		Extra:                 convertUserExtra(identity.User),
	})
	if err != nil {
		return http.StatusServiceUnavailable, "the API server could not authorize the request",
			fmt.Errorf("reviewing the access of %s: %w", identity.User.Username, err)
	}
	if !access.Allowed || access.Denied {
		return http.StatusForbidden, fmt.Sprintf("%s may not %s %s: bind it to a ClusterRole with that nonResourceURL",
			identity.User.Username, strings.ToLower(req.Method), req.URL.Path), nil
	}
	return http.StatusOK, "", nil
}

func convertUserExtra(user authenticationv1.UserInfo) map[string]authorizationv1.ExtraValue {
	if user.Extra == nil {
		return nil
	}
	out := make(map[string]authorizationv1.ExtraValue, len(user.Extra))
	for k, v := range user.Extra {
		out[k] = authorizationv1.ExtraValue(v)
	}
	return out
}
