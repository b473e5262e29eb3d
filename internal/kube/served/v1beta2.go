package served

import (
	"bytes"
	"errors"
	"io"
	"net/http"
	"regexp"
)

// lossyPath matches the paths of the kinds that Sluice patches and that have fewer fields in v1 than in v1beta2.
var lossyPath = regexp.MustCompile(`^(.*/apis/kafka\.strimzi\.io/)v1(/namespaces/[^/]+/(kafkas|kafkanodepools|kafkaconnects|kafkamirrormaker2s)/.+)$`)

// leadingVersion matches the version in a response, which callers can decode only as v1. The API server sorts the keys.
var leadingVersion = regexp.MustCompile(`^(\{"apiVersion":"kafka\.strimzi\.io/v1)beta2`)

// PreferV1beta2 is a transport that sends merge patches to v1beta2 while that version is served. Strimzi 0.49 to 0.51 serve both
// versions without conversion, so any write through v1, even of the status, erases the fields that only v1beta2 has.
type PreferV1beta2 struct{ Next http.RoundTripper }

// WrappedRoundTripper lets Kubernetes' client cancel a request that has timed out.
func (t PreferV1beta2) WrappedRoundTripper() http.RoundTripper { return t.Next }

// RoundTrip looks up the served versions before each patch, because the CRDs can be replaced at any time.
func (t PreferV1beta2) RoundTrip(request *http.Request) (*http.Response, error) {
	if request.Header.Get("Content-Type") != "application/merge-patch+json" || !lossyPath.MatchString(request.URL.Path) {
		return t.Next.RoundTrip(request)
	}
	parts := lossyPath.FindStringSubmatch(request.URL.Path) // the group's path, the object's path, and the resource
	discovery, patch := request.Clone(request.Context()), request.Clone(request.Context())
	discovery.Method, discovery.Body, discovery.GetBody, discovery.ContentLength = http.MethodGet, nil, nil, 0
	discovery.URL.Path, patch.URL.Path = parts[1]+"v1beta2", parts[1]+"v1beta2"+parts[2]
	discovery.Header.Set("Accept", "application/json")
	response, err := t.Next.RoundTrip(discovery)
	if err != nil || response.StatusCode != http.StatusOK && response.StatusCode != http.StatusNotFound {
		return response, err // the patch fails, because v1 may be unsafe
	}
	body, err := io.ReadAll(response.Body)
	if errors.Join(err, response.Body.Close()) == nil && !bytes.Contains(body, []byte(`"`+parts[3]+`"`)) {
		return t.Next.RoundTrip(request)
	}
	if response, err = t.Next.RoundTrip(patch); err != nil {
		return nil, err
	}
	body, err = io.ReadAll(response.Body)
	if err := errors.Join(err, response.Body.Close()); err != nil {
		return nil, err
	}
	response.Header.Del("Warning") // that v1beta2 is deprecated
	response.Body, response.ContentLength = io.NopCloser(bytes.NewReader(leadingVersion.ReplaceAll(body, []byte("$1")))), -1
	return response, nil
}
