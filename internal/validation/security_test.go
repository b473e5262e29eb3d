package validation_test

import (
	"strings"
	"testing"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/validation"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

// secured returns a listener with the given authentication type, or without authentication if the type is empty.
func secured(name string, tls bool, authentication string) apiv1.KafkaListener {
	l := listener(name, 9093+int64(len(name)))
	l.TLS = tls
	if authentication != "" {
		l.Authentication = raw(`{"type":"` + authentication + `"}`)
	}
	return l
}

func withAnnotation(name, value string) mod[apiv1.Kafka] {
	return func(k *apiv1.Kafka) {
		if k.Annotations == nil {
			k.Annotations = map[string]string{}
		}
		k.Annotations[name] = value
	}
}

func authorized(text string) mod[apiv1.Kafka] {
	return func(k *apiv1.Kafka) { k.Spec.Kafka.Authorization = raw(text) }
}

// Only admission knows whether cert-manager is installed.
func TestSettingsThatNeedCertificatesAreRefusedWithoutCertManager(t *testing.T) {
	t.Parallel()
	const simple = `{"type":"simple"}`
	for name, tc := range map[string]struct {
		kafka *apiv1.Kafka
		// want is refused without cert-manager.
		want string
	}{
		"a TLS listener":                 {kafka(bySluice, listeners(secured("tls", true, ""))), "refuse kafka-listener-tls spec.kafka.listeners[0].tls"},
		"authentication by certificates": {kafka(bySluice, listeners(secured("tls", true, "tls"))), "refuse kafka-listener-tls spec.kafka.listeners[0].tls"},
		"authorization":                  {kafka(bySluice, authorized(simple)), "refuse kafka-authorization spec.kafka.authorization.type"},
		"encryption":                     {kafka(bySluice, withAnnotation(apiv1.AnnotationEncryption, "true")), "refuse kafka-encryption metadata.annotations[sluice.dev/encryption]"},
		"a password, which needs none":   {kafka(bySluice, listeners(secured("scram", false, "scram-sha-512"))), ""},
		"a cluster that stays plain":     {kafka(bySluice, withAnnotation(apiv1.AnnotationEncryption, "false")), ""},
		"a cluster that Strimzi runs":    {kafka(authorized(simple), listeners(secured("tls", true, "tls"))), ""},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			wantFindings(t, validation.Validate(tc.kafka, nil, rule.Related{}, rule.Options{}))
			for _, reason := range []string{rule.NoCertManager, rule.CertificatesDisabled} {
				r := validation.Validate(tc.kafka, nil, rule.Related{}, rule.Options{NoCertificatesReasonAndFix: reason})
				if tc.want == "" {
					wantFindings(t, r)
					continue
				}
				wantFindings(t, r, tc.want)
				if text := r.Errors().ToAggregate().Error(); !strings.Contains(text, reason) {
					t.Errorf("it does not say %q: %s", reason, text)
				}
			}
			// If cert-manager was removed later, that must not block unrelated changes.
			wantFindings(t, validation.Validate(tc.kafka, tc.kafka, rule.Related{}, rule.Options{NoCertificatesReasonAndFix: rule.NoCertManager}))
		})
	}
}

func TestInvalidSecuritySettingsAreReported(t *testing.T) {
	t.Parallel()
	const users = `{"type":"simple","superUsers":["a","CN=b"]}`
	ca := func(cluster, clients string) mod[apiv1.Kafka] {
		return func(k *apiv1.Kafka) { k.Spec.ClusterCA, k.Spec.ClientsCA = raw(cluster), raw(clients) }
	}
	superUser := func(severity, i string) string {
		return severity + " kafka-super-user spec.kafka.authorization.superUsers[" + i + "]"
	}
	byCertificate, byPassword := secured("tls", true, "tls"), secured("scram", true, "scram-sha-512")
	anonymous := "warn kafka-listener-anonymous spec.kafka.listeners[0]"
	option := func(k *apiv1.Kafka) { k.Spec.Kafka.Config = withOption(nil, "allow.everyone.if.no.acl.found", `true`) }
	for name, tc := range map[string]struct {
		kafka *apiv1.Kafka
		want  []string
	}{
		"certificates without TLS": {kafka(listeners(secured("tls", false, "tls"))), []string{"refuse kafka-listener-authentication spec.kafka.listeners[0].authentication.type"}},

		"an encryption that is no boolean": {kafka(bySluice, withAnnotation(apiv1.AnnotationEncryption, "yes")), []string{"refuse kafka-encryption metadata.annotations[sluice.dev/encryption]"}},
		"an empty one":                     {kafka(bySluice, withAnnotation(apiv1.AnnotationEncryption, "")), []string{"refuse kafka-encryption metadata.annotations[sluice.dev/encryption]"}},
		"authorization without encryption": {kafka(bySluice, withAnnotation(apiv1.AnnotationEncryption, "false"), authorized(`{"type":"simple"}`)), []string{"refuse kafka-authorization spec.kafka.authorization.type"}},

		"renewal all the time":           {kafka(ca(`{"validityDays":90,"renewalDays":90}`, "")), []string{"refuse kafka-certificate-renewal spec.clusterCa.renewalDays"}},
		"renewal by default":             {kafka(ca("", `{"validityDays":20}`)), []string{"refuse kafka-certificate-renewal spec.clientsCa.renewalDays"}},
		"renewal in time":                {kafka(ca(`{"validityDays":90}`, `{"renewalDays":364}`)), nil},
		"days that are no numbers":       {kafka(ca(`{"validityDays":"1"}`, `[]`)), nil},
		"an issuer without a name":       {kafka(bySluice, ca(`{"type":"cert-manager.io"}`, "")), []string{"refuse kafka-issuer spec.clusterCa.certManager.issuerRef.name"}},
		"an issuer that cannot exist":    {kafka(bySluice, withAnnotation(apiv1.AnnotationClusterIssuer, "a/b/c")), []string{"refuse kafka-issuer metadata.annotations[sluice.dev/cluster-issuer]"}},
		"an issuer":                      {kafka(bySluice, withAnnotation(apiv1.AnnotationClusterIssuer, "ClusterIssuer/company")), nil},
		"one of a cluster of Strimzi's":  {kafka(withAnnotation(apiv1.AnnotationClusterIssuer, "a/b/c")), []string{"warn annotation-without-effect metadata.annotations[sluice.dev/cluster-issuer]"}},
		"super users of both kinds":      {kafka(authorized(users), listeners(byCertificate, byPassword)), nil},
		"super users before listeners":   {kafka(authorized(users)), nil},
		"only certificates":              {kafka(authorized(users), listeners(byCertificate)), []string{superUser("warn", "0")}},
		"only passwords":                 {kafka(authorized(users), listeners(byPassword)), []string{superUser("warn", "1")}},
		"an authentication of others":    {kafka(authorized(users), listeners(secured("other", true, "custom"))), nil},
		"several in one":                 {kafka(authorized(`{"type":"simple","superUsers":["a;User:b"]}`)), []string{superUser("refuse", "0")}},
		"a line break":                   {kafka(authorized(`{"type":"simple","superUsers":["a\nb"]}`)), []string{superUser("refuse", "0")}},
		"the type of a principal":        {kafka(authorized(`{"type":"simple","superUsers":["User:CN=a"]}`)), []string{superUser("warn", "0")}},
		"super users that are no list":   {kafka(authorized(`{"type":"simple","superUsers":"a;b"}`)), nil},
		"clients without authentication": {kafka(authorized(`{"type":"simple"}`), listeners(secured("plain", false, ""))), []string{anonymous}},
		"who may do everything":          {kafka(authorized(`{"type":"simple","superUsers":["ANONYMOUS"]}`), listeners(secured("plain", false, ""))), nil},
		"who may do what no ACL denies":  {kafka(authorized(`{"type":"simple"}`), listeners(secured("plain", false, "")), option), nil},
		"without any authorization":      {kafka(listeners(secured("plain", false, ""))), nil},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			wantFindings(t, validation.Validate(tc.kafka, nil, rule.Related{}, rule.Options{}), tc.want...)
			wantFindings(t, validation.Validate(tc.kafka, tc.kafka, rule.Related{}, rule.Options{}))
		})
	}
}

// For each unsupported setting, the warning says what Sluice does instead.
func TestUnsupportedSecuritySettingsCauseAWarning(t *testing.T) {
	t.Parallel()
	custom := secured("other", true, "custom")
	own, other := secured("own", true, ""), secured("tls", true, "tls")
	own.Port = 9099
	own.Configuration = raw(`{"brokerCertChainAndKey":{"secretName":"a","certificate":"b","key":"c"}}`)
	other.Configuration = raw(`{"maxConnections":5}`)
	k := kafka(bySluice, authorized(`{"type":"custom","authorizerClass":"a.B"}`), listeners(custom, own, other))
	k.Spec.ClusterCA = raw(`{"generateCertificateAuthority":false,"certificateExpirationPolicy":"replace-key","generateSecretOwnerReference":true}`)
	k.Spec.ClientsCA = raw(`{"type":"cert-manager.io","generateCertificateAuthority":false,"generateSecretOwnerReference":false,"certificateExpirationPolicy":"renew-certificate"}`)
	const warned = "warn kafka-field-without-effect spec."
	wantFindings(t, validation.Validate(k, nil, rule.Related{}, rule.Options{}),
		warned+"kafka.authorization.type", warned+"kafka.listeners[0].authentication.type",
		warned+"kafka.listeners[2].configuration.maxConnections",
		warned+"clusterCa.certificateExpirationPolicy", warned+"clientsCa.type", warned+"clientsCa.generateSecretOwnerReference",
		"warn kafka-own-ca spec.clusterCa.generateCertificateAuthority", "warn kafka-own-ca spec.clientsCa.generateCertificateAuthority")
	k.Annotations = nil
	wantFindings(t, validation.Validate(k, nil, rule.Related{}, rule.Options{}))
}

func TestEncryptionAnnotationOnAStrimziClusterWarnsThatItHasNoEffect(t *testing.T) {
	t.Parallel()
	for _, value := range []string{"true", "yes"} {
		r := validation.Validate(kafka(withAnnotation(apiv1.AnnotationEncryption, value)), nil, rule.Related{}, rule.Options{NoCertificatesReasonAndFix: rule.NoCertManager})
		wantFindings(t, r, "warn annotation-without-effect metadata.annotations[sluice.dev/encryption]")
	}
}
