package clustercerts

import (
	"cmp"
	"encoding/json"
	"strings"
	"time"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

const day = 24 * time.Hour

// lifetime is how long certificates are valid, and how long before their expiry they are renewed. If both fields are nil,
// cert-manager's defaults apply: valid for 90 days, and renewed 30 days before expiry.
type lifetime struct{ duration, renewBefore *metav1.Duration }

// String returns the durations that are set. It is empty if cert-manager's defaults apply.
func (l lifetime) String() string {
	var s string
	for _, d := range []*metav1.Duration{l.duration, l.renewBefore} {
		if d != nil {
			s += d.Duration.String() + " "
		}
	}
	return strings.TrimSpace(s)
}

// lifetimeOf reads the lifetime from spec.clusterCa or spec.clientsCa. The lifetime applies both to the CA and to the
// certificates that the CA signs. If only one of validityDays and renewalDays is set, the other gets Strimzi's default.
func lifetimeOf(ca *apiextensionsv1.JSON) lifetime {
	var days struct{ ValidityDays, RenewalDays int64 }
	// The CRD's schema already rejects values that cannot be decoded.
	if ca == nil || json.Unmarshal(ca.Raw, &days) != nil || days.ValidityDays <= 0 && days.RenewalDays <= 0 {
		return lifetime{}
	}
	const maxValidityDays = 36500
	validity := min(max(cmp.Or(days.ValidityDays, apiv1.DefaultValidityDays), 1), maxValidityDays)
	l := lifetime{duration: inDays(validity)}
	// cert-manager rejects a renewBefore that is not shorter than the validity. Without renewBefore, it renews a certificate
	// after two thirds of its lifetime.
	if renewal := max(cmp.Or(days.RenewalDays, apiv1.DefaultRenewalDays), 1); renewal < validity {
		l.renewBefore = inDays(renewal)
	}
	return l
}

func inDays(days int64) *metav1.Duration {
	return &metav1.Duration{Duration: time.Duration(days) * day}
}

// tenYearsIfUnset returns l if the user has set it. Otherwise it returns a long default for certificates that applications
// typically read only at startup, such as CA certificates: valid for ten years, and renewed after five. Clients can thus keep
// using a CA certificate for at least five years after they have read it.
func (l lifetime) tenYearsIfUnset() lifetime {
	if l.duration != nil {
		return l
	}
	return lifetime{inDays(3650), inDays(1825)}
}
