package brokerconfig

import (
	"cmp"
	"encoding/json"
	"strings"

	"k8s.io/apimachinery/pkg/util/validation"
	"k8s.io/apimachinery/pkg/util/validation/field"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

// certManager is cert-manager's API group. It is also the value of spec.clusterCa.type that selects a cert-manager issuer.
const certManager = "cert-manager.io"

// Issuer is the user's own issuer for the certificates that brokers present to clients.
type Issuer struct {
	// Name, Kind and Group of the cert-manager issuer. The default kind is Issuer.
	Name, Kind, Group string
	// CASecret and CAKey name the Secret and its key with the CA certificates that clients use to verify the brokers. If
	// they are empty, the CAs that come with the issued certificates are used.
	CASecret, CAKey string
}

// IssuerOf returns the cert-manager issuer that the user has chosen, or nil if there is none. The issuer can be named in
// spec.clusterCa, with the type cert-manager.io, or in AnnotationClusterIssuer. Likewise, the Secret with its CA can be named
// in spec.clusterCa or in AnnotationClusterIssuerCA. In both cases, the spec takes precedence. Any error is a field.Error
// that says what to correct.
func IssuerOf(k *apiv1.Kafka) (*Issuer, error) {
	issuer, err := issuerInSpec(k)
	if issuer == nil && err == nil {
		issuer, err = issuerInAnnotation(k)
	}
	value := k.Annotations[apiv1.AnnotationClusterIssuerCA]
	if issuer == nil || issuer.CASecret != "" || value == "" {
		return issuer, err
	}
	secret, key, _ := strings.Cut(value, "/")
	issuer.CASecret, issuer.CAKey = secret, cmp.Or(key, "ca.crt")
	if path := field.NewPath("metadata", "annotations").Key(apiv1.AnnotationClusterIssuerCA); issuer.checkCA(path) != nil {
		return nil, invalidFieldError(path, value,
			"must be SECRET or SECRET/KEY: a Secret in the namespace of the Kafka, and its key with the CA certificates")
	}
	return issuer, nil
}

func issuerInSpec(k *apiv1.Kafka) (*Issuer, error) {
	if k.Spec.ClusterCA == nil {
		return nil, nil
	}
	var ca struct {
		Type        string `json:"type"`
		CertManager *struct {
			IssuerRef struct {
				Name  string `json:"name"`
				Kind  string `json:"kind"`
				Group string `json:"group"`
			} `json:"issuerRef"`
			CACert struct {
				SecretName  string `json:"secretName"`
				Certificate string `json:"certificate"`
			} `json:"caCert"`
		} `json:"certManager"`
	}
	path := field.NewPath("spec", "clusterCa")
	if err := json.Unmarshal(k.Spec.ClusterCA.Raw, &ca); err != nil {
		return nil, field.Invalid(path, field.OmitValueType{}, "must have the form {type: cert-manager.io, certManager: {issuerRef: {name: NAME}}}")
	}
	switch {
	case ca.Type == certManager && ca.CertManager == nil:
		return nil, field.Required(path.Child("certManager", "issuerRef", "name"), "name the issuer")
	case ca.Type == certManager:
	case ca.CertManager != nil:
		return nil, invalidFieldError(path.Child("type"), ca.Type, "must be cert-manager.io if certManager is set")
	default:
		return nil, nil
	}
	ref, caCert := ca.CertManager.IssuerRef, ca.CertManager.CACert
	issuer := &Issuer{
		Name: ref.Name, Kind: cmp.Or(ref.Kind, "Issuer"), Group: cmp.Or(ref.Group, certManager),
		CASecret: caCert.SecretName, CAKey: caCert.Certificate,
	}
	if part, value, problem := issuer.firstInvalidPart(); problem != "" {
		return nil, invalidFieldError(path.Child("certManager", "issuerRef", part), value, problem)
	}
	if err := issuer.checkCA(path.Child("certManager", "caCert")); err != nil {
		return nil, err
	}
	return issuer, nil
}

func issuerInAnnotation(k *apiv1.Kafka) (*Issuer, error) {
	value := k.Annotations[apiv1.AnnotationClusterIssuer]
	if value == "" {
		return nil, nil
	}
	issuer := &Issuer{Name: value, Kind: "Issuer", Group: certManager}
	if kind, name, ok := strings.Cut(value, "/"); ok {
		issuer.Kind, issuer.Name = kind, name
		if kind, group, ok := strings.Cut(kind, "."); ok {
			issuer.Kind, issuer.Group = kind, group
		}
	}
	if part, _, problem := issuer.firstInvalidPart(); problem != "" {
		return nil, invalidFieldError(field.NewPath("metadata", "annotations").Key(apiv1.AnnotationClusterIssuer), value,
			"must be NAME, KIND/NAME or KIND.GROUP/NAME: the "+part+" "+problem)
	}
	return issuer, nil
}

// firstInvalidPart returns the first invalid part of the issuer reference (name, group or kind), its value, and what is wrong
// with it. The results are empty if the reference is valid.
func (i Issuer) firstInvalidPart() (part, value, problem string) {
	switch {
	case len(validation.IsDNS1123Subdomain(i.Name)) > 0:
		return "name", i.Name, "must be lowercase letters, digits, - and ."
	case len(validation.IsDNS1123Subdomain(i.Group)) > 0:
		return "group", i.Group, "must be an API group such as cert-manager.io"
	case i.Group == certManager && i.Kind != "Issuer" && i.Kind != "ClusterIssuer":
		return "kind", i.Kind, "must be Issuer or ClusterIssuer"
	case len(validation.IsDNS1035Label(strings.ToLower(i.Kind))) > 0:
		return "kind", i.Kind, "must be letters and digits"
	}
	return "", "", ""
}

// checkCA validates CASecret and CAKey.
func (i Issuer) checkCA(path *field.Path) error {
	switch {
	case i.CASecret == "" && i.CAKey == "":
		return nil
	case len(validation.IsDNS1123Subdomain(i.CASecret)) > 0:
		return invalidFieldError(path.Child("secretName"), i.CASecret, "must be the name of a Secret in the namespace of the Kafka")
	case len(validation.IsConfigMapKey(i.CAKey)) > 0:
		return invalidFieldError(path.Child("certificate"), i.CAKey,
			"must be the key in the Secret that has the CA certificates, such as ca.crt")
	}
	return nil
}

// invalidFieldError returns a field.Invalid error, with a long value shortened.
func invalidFieldError(path *field.Path, value, detail string) error {
	const maxValueLength = 80
	if len(value) > maxValueLength {
		value = value[:maxValueLength] + "..."
	}
	return field.Invalid(path, value, detail)
}
