package kafka

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	"k8s.io/apimachinery/pkg/util/validation/field"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerconfig"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

// certificateAuthority has the fields of spec.clusterCa and spec.clientsCa.
type certificateAuthority struct {
	Type                         string `json:"type"`
	GenerateCertificateAuthority *bool  `json:"generateCertificateAuthority"`
	GenerateSecretOwnerReference *bool  `json:"generateSecretOwnerReference"`
	CertificateExpirationPolicy  string `json:"certificateExpirationPolicy"`
	ValidityDays                 int64  `json:"validityDays"`
	RenewalDays                  int64  `json:"renewalDays"`
}

func decodeCertificateAuthority(j *apiextensionsv1.JSON) certificateAuthority {
	var ca certificateAuthority
	if j != nil {
		_ = json.Unmarshal(j.Raw, &ca) // the check against the CRD's schema reports malformed values
	}
	return ca
}

var certificateRenewalRule = rule.Rule[input]{
	Name:                   "kafka-certificate-renewal",
	Summary:                "`renewalDays` must be less than `validityDays`, or certificates would be renewed continuously.",
	ChecksPartialManifests: rule.ExceptPatches,
	BlocksPodUpdates:       false, // with this fault, certificates are renewed after two thirds of their validity instead
	Check:                  checkCertificateRenewal,
}

func checkCertificateRenewal(in input) []rule.Finding {
	var found []rule.Finding
	for _, section := range []struct {
		name string
		ca   certificateAuthority
	}{{"clusterCa", decodeCertificateAuthority(in.kafka.Spec.ClusterCA)}, {"clientsCa", decodeCertificateAuthority(in.kafka.Spec.ClientsCA)}} {
		validity, renewal := cmp.Or(section.ca.ValidityDays, apiv1.DefaultValidityDays),
			cmp.Or(section.ca.RenewalDays, apiv1.DefaultRenewalDays)
		if renewal < validity {
			continue
		}
		found = append(found, rule.Finding{
			Severity: rule.Refuse, Path: field.NewPath("spec", section.name, "renewalDays"), DedupKey: section.name,
			Value:   strconv.FormatInt(renewal, 10),
			Message: fmt.Sprintf("must be less than validityDays, which is %d: certificates are renewed this many days before they expire", validity),
		})
	}
	return found
}

var userProvidedCARule = rule.Rule[input]{
	Name: "kafka-own-ca",
	Summary: "With `generateCertificateAuthority: false`, you must provide and renew [the CA](../certificates.md#your-own-ca) yourself. You do not " +
		"need this setting to use cert-manager.",
	Clusters: rule.RunBySluice,
	Check:    checkUserProvidedCA,
}

// checkUserProvidedCA tells the user which Secrets to create for a user-provided CA. It applies if Sluice runs the cluster instead of
// Strimzi, which Kafka.HandedOver reports. The alternative is to name a cert-manager issuer in an annotation.
func checkUserProvidedCA(in input) []rule.Finding {
	var found []rule.Finding
	for _, section := range []struct {
		name, secrets, advice string
		ca                    *apiextensionsv1.JSON
	}{
		{"clusterCa", "the Secrets %[1]s-cluster-ca and %[1]s-cluster-ca-cert", "; to use an issuer of cert-manager, remove this field and name it in " + apiv1.AnnotationClusterIssuer, in.kafka.Spec.ClusterCA},
		{"clientsCa", "the Secret %s-clients-ca-cert", "", in.kafka.Spec.ClientsCA},
	} {
		if in.kafka.HandedOver() && isFalse(decodeCertificateAuthority(section.ca).GenerateCertificateAuthority) {
			found = append(found, rule.Finding{
				Path: field.NewPath("spec", section.name, "generateCertificateAuthority"), DedupKey: section.name, Value: "false",
				Message: fmt.Sprintf("a new cluster waits until your CA is in %s, with the labels %s=%s and %s=%s%s",
					fmt.Sprintf(section.secrets, in.kafka.Name), apiv1.LabelKind, apiv1.KindKafka, apiv1.LabelCluster,
					in.kafka.Name, section.advice),
			})
		}
	}
	return found
}

var issuerRule = rule.Rule[input]{
	Name:             "kafka-issuer",
	Summary:          "The cert-manager issuer reference is incomplete or malformed.",
	Clusters:         rule.RunBySluice,
	BlocksPodUpdates: true,
	Check:            checkIssuer,
}

func checkIssuer(in input) []rule.Finding {
	if !in.kafka.HandedOver() {
		return nil
	}
	_, err := brokerconfig.IssuerOf(in.kafka)
	invalid, ok := errors.AsType[*field.Error](err)
	if !ok {
		return nil
	}
	f := rule.Finding{Severity: rule.Refuse, Path: field.NewPath(invalid.Field), DedupKey: invalid.Field, Message: invalid.Detail}
	if value, ok := invalid.BadValue.(string); ok && invalid.Type != field.ErrorTypeRequired {
		f.Value = cmp.Or(value, `""`)
	}
	return []rule.Finding{f}
}
