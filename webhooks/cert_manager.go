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

// options returns the options for the rules about an object. cert-manager may be installed at any time, so
// the API server is asked whenever a Kafka needs it. If that fails, nothing is refused for it.
func (v validator) options(ctx context.Context, object validation.Object) rule.Options {
	opts := v.opts
	k, ok := object.(*apiv1.Kafka)
	if !ok || opts.NoCertificates != "" || !kafka.NeedsCertificates(k) {
		return opts
	}
	installed, err := served.Serves(v.mapper, served.CertManager)
	if err != nil {
		log.FromContext(ctx).Error(err, "Not checking whether cert-manager is installed", "namespace", k.Namespace, "kafka", k.Name)
	} else if !installed {
		opts.NoCertificates = rule.NoCertManager
	}
	return opts
}
