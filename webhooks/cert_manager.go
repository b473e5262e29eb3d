package webhooks

import (
	"context"

	"sigs.k8s.io/controller-runtime/pkg/log"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/kube/served"
	"github.com/sluice-kafka/sluice/internal/validation"
	"github.com/sluice-kafka/sluice/internal/validation/kafka"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

// ruleOptionsFor returns the options with which the validation rules check an object. If the object is a Kafka that needs
// certificates, the options say whether cert-manager is missing. cert-manager may be installed at any time, so the API server
// is asked for each such request. If that query fails, the rules assume that cert-manager is installed.
func (v validator) ruleOptionsFor(ctx context.Context, object validation.Object) rule.Options {
	opts := v.opts
	k, ok := object.(*apiv1.Kafka)
	// NoCertificatesReasonAndFix is a text for error messages that says why Sluice cannot get certificates, and how to fix
	// that. If it is already set, certificates are turned off, so it does not matter whether cert-manager is installed.
	if !ok || opts.NoCertificatesReasonAndFix != "" || !kafka.NeedsCertificates(k) {
		return opts
	}
	// cert-manager is installed if the API server serves its kind Certificate.
	installed, err := served.IsKindInstalled(v.mapper, served.CertManager)
	if err != nil {
		log.FromContext(ctx).Error(err, "Not checking whether cert-manager is installed", "namespace", k.Namespace, "kafka", k.Name)
	} else if !installed {
		opts.NoCertificatesReasonAndFix = rule.NoCertManager
	}
	return opts
}
