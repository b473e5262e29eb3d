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

// requestCertificates creates the objects from which cert-manager issues the cluster's certificates, and the objects that
// hold the CAs that nodes and clients trust.
func (r *reconciliation) requestCertificates(ctx context.Context) error {
	var failed []error
	for _, change := range r.changes.Certificates {
		// A failure for one certificate must not keep the other certificates from being renewed.
		failed = append(failed, objects.IgnoreNameTaken(r.objects.Change(ctx, change)))
	}
	for _, c := range r.plan.Certificates.Reissue {
		failed = append(failed, r.reissue(ctx, c))
	}
	return errors.Join(failed...)
}

// reissue asks cert-manager to issue a certificate again before its regular renewal.
func (r *reconciliation) reissue(ctx context.Context, c *certmanagerv1.Certificate) error {
	ctrl.LoggerFrom(ctx).Info("Requesting a new certificate because its CA expires or is being replaced", "certificate", c.Name)
	changed := clustercerts.WithReissueRequest(c, r.opts.Clock.Now())
	if err := r.objects.PatchStatus(ctx, changed, c); err != nil {
		return fmt.Errorf("requesting a new certificate for Certificate %s/%s: %w", c.Namespace, c.Name, err)
	}
	return nil
}
