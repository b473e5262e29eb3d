package cluster

import (
	"context"
	"errors"
	"fmt"

	certmanagerv1 "github.com/cert-manager/cert-manager/pkg/apis/certmanager/v1"
	ctrl "sigs.k8s.io/controller-runtime"

	"github.com/sluice-kafka/sluice/controllers/cluster/objects"
	"github.com/sluice-kafka/sluice/internal/cluster/clustercerts"
)

// requestCertificates writes the Issuers and Certificates from which cert-manager issues the cluster's certificates. It also
// writes the objects that publish the trusted CAs to Kafka nodes and clients.
func (r *reconciliation) requestCertificates(ctx context.Context) error {
	var errs []error
	for _, change := range r.changes.Certificates {
		// A failure for one certificate must not keep the other certificates from being renewed.
		errs = append(errs, objects.IgnoreNameTaken(r.objects.Change(ctx, change)))
	}
	for _, c := range r.plan.Certificates.Reissue {
		errs = append(errs, r.reissueCertificate(ctx, c))
	}
	return errors.Join(errs...)
}

// reissueCertificate asks cert-manager to issue a certificate again before its regular renewal.
func (r *reconciliation) reissueCertificate(ctx context.Context, c *certmanagerv1.Certificate) error {
	ctrl.LoggerFrom(ctx).Info("Requesting a new certificate because its CA expires or is being replaced", "certificate", c.Name)
	changed := clustercerts.WithReissueRequest(c, r.opts.Clock.Now())
	if err := r.objects.PatchStatus(ctx, changed, c); err != nil {
		return fmt.Errorf("requesting a new certificate for Certificate %s/%s: %w", c.Namespace, c.Name, err)
	}
	return nil
}
