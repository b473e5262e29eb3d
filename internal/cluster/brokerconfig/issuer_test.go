package brokerconfig_test

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerconfig"
)

func TestCertManagerIssuerIsReadFromTheKafkaSpecOrAnAnnotation(t *testing.T) {
	t.Parallel()
	const inAnnotation = "metadata.annotations[sluice.dev/cluster-issuer]: Invalid value: "
	certManager := func(fields string) string { return `{"type":"cert-manager.io","certManager":{` + fields + `}}` }
	corporate := &brokerconfig.Issuer{Name: "corporate", Kind: "Issuer", Group: "cert-manager.io"}
	for name, tc := range map[string]struct {
		clusterCA, annotation string
		want                  *brokerconfig.Issuer
		err                   string
	}{
		"none":                      {},
		"Strimzi's own CA":          {clusterCA: `{"type":"strimzi.io","validityDays":30}`},
		"a CA without a type":       {clusterCA: `{"generateCertificateAuthority":true}`},
		"null":                      {clusterCA: `null`},
		"a name":                    {clusterCA: certManager(`"issuerRef":{"name":"corporate"}`), want: corporate},
		"a name in the annotation":  {annotation: "corporate", want: corporate},
		"a kind in the annotation":  {annotation: "ClusterIssuer/corporate", want: &brokerconfig.Issuer{Name: "corporate", Kind: "ClusterIssuer", Group: "cert-manager.io"}},
		"a group in the annotation": {annotation: "AWSPCAIssuer.awspca.cert-manager.io/eu", want: &brokerconfig.Issuer{Name: "eu", Kind: "AWSPCAIssuer", Group: "awspca.cert-manager.io"}},
		"all fields, which win": {
			clusterCA: certManager(`"issuerRef":{"name":"eu","kind":"AWSPCAIssuer","group":"awspca.cert-manager.io"},"caCert":{"secretName":"roots","certificate":"ca.crt"}`), annotation: "other",
			want: &brokerconfig.Issuer{Name: "eu", Kind: "AWSPCAIssuer", Group: "awspca.cert-manager.io", CASecret: "roots", CAKey: "ca.crt"},
		},
		"the annotation beside Strimzi's own CA": {clusterCA: `{"type":"strimzi.io"}`, annotation: "corporate", want: corporate},

		"no issuer":         {clusterCA: `{"type":"cert-manager.io"}`, err: "spec.clusterCa.certManager.issuerRef.name: Required value: name the issuer"},
		"an issuer unnamed": {clusterCA: certManager(``), err: `spec.clusterCa.certManager.issuerRef.name: Invalid value: "": must be lowercase letters, digits, - and .`},
		"a forgotten type":  {clusterCA: `{"certManager":{"issuerRef":{"name":"corporate"}}}`, err: `spec.clusterCa.type: Invalid value: "": must be cert-manager.io if certManager is set`},
		"a wrong type": {
			clusterCA: certManager(`"issuerRef":"corporate"`),
			err:       "spec.clusterCa: Invalid value: must have the form {type: cert-manager.io, certManager: {issuerRef: {name: NAME}}}",
		},
		"a wrong name": {
			clusterCA: certManager(`"issuerRef":{"name":"../x"}`), annotation: "corporate",
			err: `spec.clusterCa.certManager.issuerRef.name: Invalid value: "../x": must be lowercase letters, digits, - and .`,
		},
		"a wrong kind":    {clusterCA: certManager(`"issuerRef":{"name":"a","kind":"Secret"}`), err: `spec.clusterCa.certManager.issuerRef.kind: Invalid value: "Secret": must be Issuer or ClusterIssuer`},
		"a wrong group":   {clusterCA: certManager(`"issuerRef":{"name":"a","group":"a b"}`), err: `spec.clusterCa.certManager.issuerRef.group: Invalid value: "a b": must be an API group such as cert-manager.io`},
		"a Secret alone":  {clusterCA: certManager(`"issuerRef":{"name":"a"},"caCert":{"secretName":"roots"}`), err: `spec.clusterCa.certManager.caCert.certificate: Invalid value: "": must be the key in the Secret that has the CA certificates, such as ca.crt`},
		"a key alone":     {clusterCA: certManager(`"issuerRef":{"name":"a"},"caCert":{"certificate":"ca.crt"}`), err: `spec.clusterCa.certManager.caCert.secretName: Invalid value: "": must be the name of a Secret in the namespace of the Kafka`},
		"a path":          {annotation: "a/b/c", err: inAnnotation + `"a/b/c": must be NAME, KIND/NAME or KIND.GROUP/NAME: the name must be lowercase letters, digits, - and .`},
		"an empty kind":   {annotation: "/b", err: inAnnotation + `"/b": must be NAME, KIND/NAME or KIND.GROUP/NAME: the kind must be Issuer or ClusterIssuer`},
		"an empty group":  {annotation: "A./b", err: inAnnotation + `"A./b": must be NAME, KIND/NAME or KIND.GROUP/NAME: the group must be an API group such as cert-manager.io`},
		"a kind of signs": {annotation: "A!.b/c", err: inAnnotation + `"A!.b/c": must be NAME, KIND/NAME or KIND.GROUP/NAME: the kind must be letters and digits`},
		"a long name": {
			annotation: strings.Repeat("a", 1e6),
			err:        inAnnotation + `"` + strings.Repeat("a", 80) + `...": must be NAME, KIND/NAME or KIND.GROUP/NAME: the name must be lowercase letters, digits, - and .`,
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			k := kafka()
			if tc.clusterCA != "" {
				k.Spec.ClusterCA = raw(tc.clusterCA)
			}
			k.Annotations = map[string]string{apiv1.AnnotationClusterIssuer: tc.annotation}
			got, err := brokerconfig.IssuerOf(k)
			if diff := cmp.Diff(tc.want, got); diff != "" {
				t.Errorf("-want +got:\n%s", diff)
			}
			if text := errorText(err); text != tc.err {
				t.Errorf("got  %s\nwant %s", text, tc.err)
			}
		})
	}
}

func errorText(err error) string {
	if err == nil {
		return ""
	}
	return err.Error()
}

func TestClusterIssuerCAAnnotationIsParsedIntoASecretNameAndKey(t *testing.T) {
	t.Parallel()
	const refused = "metadata.annotations[sluice.dev/cluster-issuer-ca]: Invalid value"
	for value, want := range map[string]string{"roots": "roots ca.crt", "roots/all.pem": "roots all.pem", "/all.pem": refused, "other/roots/all.pem": refused} {
		k := kafka()
		k.Annotations = map[string]string{apiv1.AnnotationClusterIssuer: "corporate", apiv1.AnnotationClusterIssuerCA: value}
		issuer, err := brokerconfig.IssuerOf(k)
		got := errorText(err)
		if issuer != nil {
			got = issuer.CASecret + " " + issuer.CAKey
		}
		if !strings.HasPrefix(got, want) {
			t.Errorf("%s: got %q, want %q", value, got, want)
		}
	}
}
