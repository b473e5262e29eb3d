package served

import (
	"context"
	"fmt"
	"time"

	"github.com/go-logr/logr"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/utils/clock"
)

// pollInterval is how often Wait calls find.
const pollInterval = 30 * time.Second

// Wait blocks until the API server serves the kinds that a controller needs. It polls find, which returns an error while a
// kind is missing (see Find), and logs each new error. It returns false if ctx ends first.
func Wait(ctx context.Context, log logr.Logger, c clock.Clock, find func() error) bool {
	for lastLoggedReason := ""; ; {
		err := find()
		if err == nil {
			return true
		}
		if reason := err.Error(); reason != lastLoggedReason {
			lastLoggedReason = reason
			log.Info("Waiting until the API server serves all kinds that this controller needs", "reason", reason)
		}
		timer := c.NewTimer(pollInterval)
		select {
		case <-timer.C():
		case <-ctx.Done():
			timer.Stop()
			return false
		}
	}
}

// Find returns an error if the API server does not serve one of the kinds of a group.
func Find(mapper meta.RESTMapper, group string, kinds ...string) error {
	for _, kind := range kinds {
		if _, err := mapper.RESTMapping(schema.GroupKind{Group: group, Kind: kind}); err != nil {
			return fmt.Errorf("looking for %s: %w", kind, err)
		}
	}
	return nil
}

// CertManager is a kind that the API server serves if cert-manager is installed.
var CertManager = schema.GroupKind{Group: "cert-manager.io", Kind: "Certificate"}

// IsKindInstalled reports whether the API server serves a kind. It returns an error if the lookup itself fails.
func IsKindInstalled(mapper meta.RESTMapper, kind schema.GroupKind) (bool, error) {
	_, err := mapper.RESTMapping(kind)
	if meta.IsNoMatchError(err) {
		return false, nil
	}
	if err != nil {
		return false, fmt.Errorf("looking for the kind %s: %w", kind, err)
	}
	return true, nil
}
