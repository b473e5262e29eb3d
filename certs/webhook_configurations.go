package certs

import (
	"context"
	"errors"
	"fmt"
	"time"

	admissionv1 "k8s.io/api/admissionregistration/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// fieldOwner is the field manager of all writes.
const fieldOwner = client.FieldOwner("sluice")

// configuration is a webhook configuration.
type configuration struct {
	kind string
	// object is a ValidatingWebhookConfiguration or MutatingWebhookConfiguration.
	object client.Object
}

// clientConfigs returns the client configurations of all webhooks in object. They can be changed
// in place.
func clientConfigs(object client.Object) []*admissionv1.WebhookClientConfig {
	var out []*admissionv1.WebhookClientConfig
	switch o := object.(type) {
	case *admissionv1.ValidatingWebhookConfiguration:
		for i := range o.Webhooks {
			out = append(out, &o.Webhooks[i].ClientConfig)
		}
	case *admissionv1.MutatingWebhookConfiguration:
		for i := range o.Webhooks {
			out = append(out, &o.Webhooks[i].ClientConfig)
		}
	}
	return out
}

// readConfigurations reads the webhook configurations from the API server, not from a cache. A missing configuration is
// skipped. It is also logged once as an error, because its webhooks do not run.
func (r *reconciler) readConfigurations(ctx context.Context) ([]configuration, error) {
	named := []struct {
		kind, name string
		object     client.Object
	}{
		{"ValidatingWebhookConfiguration", r.ValidatingConfiguration, &admissionv1.ValidatingWebhookConfiguration{}},
		{"MutatingWebhookConfiguration", r.MutatingConfiguration, &admissionv1.MutatingWebhookConfiguration{}},
	}
	var out []configuration
	for _, w := range named {
		if w.name == "" {
			continue
		}
		err := r.reader.Get(ctx, client.ObjectKey{Name: w.name}, w.object)
		if apierrors.IsNotFound(err) {
			if !r.missing[w.kind] {
				r.logger(ctx).Error(err, "Failed to find a webhook configuration: its webhooks do not run. Install the chart again",
					"kind", w.kind, "name", w.name)
			}
			r.missing[w.kind] = true
			continue
		}
		delete(r.missing, w.kind)
		if err != nil {
			return nil, fmt.Errorf("reading the caBundle of %s %s: %w", w.kind, w.name, err)
		}
		out = append(out, configuration{kind: w.kind, object: w.object})
	}
	return out, nil
}

// publishedIn returns the CAs that are in the caBundle of any webhook, and the CAs that are in the caBundle of every
// webhook.
func publishedIn(configurations []configuration) (anywhere, everywhere bundle) {
	anywhere = bundle{}
	for _, c := range configurations {
		for _, cc := range clientConfigs(c.object) {
			cas, _ := parseBundle(cc.CABundle)
			anywhere.add(cas)
			here := bundleOf(cas...)
			if everywhere == nil {
				everywhere = here
				continue
			}
			for fp := range everywhere {
				if _, ok := here[fp]; !ok {
					delete(everywhere, fp)
				}
			}
		}
	}
	return anywhere, everywhere
}

// publish sets the CAs of all webhooks in the configurations. It writes only configurations
// that differ, and continues if one write fails.
//
// A replica that has read an older certificate cannot undo what another replica has published since. The caller reads the
// configurations before the Secret with the certificate, and the patch carries the resource version that was read, so the patch
// then fails with a conflict.
func (r *reconciler) publish(ctx context.Context, configurations []configuration, want bundle) error {
	var failures []error
	for _, c := range configurations {
		base, _ := c.object.DeepCopyObject().(client.Object)
		if !setBundle(c.object, want) {
			continue
		}
		patch := client.StrategicMergeFrom(base, client.MergeFromWithOptimisticLock{})
		if err := r.writer.Patch(ctx, c.object, patch, fieldOwner); err != nil {
			failures = append(failures, fmt.Errorf("patching the caBundle of %s %s: %w", c.kind, c.object.GetName(), err))
			continue
		}
		r.logger(ctx).Info("Published the CA bundle", "kind", c.kind, "name", c.object.GetName(), "cas", describeCAs(want))
	}
	return errors.Join(failures...)
}

// setBundle sets the caBundle of each webhook to want, unless it already has exactly these CAs and nothing else.
func setBundle(object client.Object, want bundle) (changed bool) {
	for _, cc := range clientConfigs(object) {
		cas, clean := parseBundle(cc.CABundle)
		if clean && len(cas) == len(want) && bundleOf(cas...).equal(want) {
			continue
		}
		cc.CABundle = want.encode()
		changed = true
	}
	return changed
}

// describeCAs returns the names of the CAs, for the log.
func describeCAs(b bundle) []string {
	cas, _ := parseBundle(b.encode())
	out := make([]string, 0, len(cas))
	for _, ca := range cas {
		out = append(out, fmt.Sprintf("%s until %s", ca.Subject.CommonName, ca.NotAfter.UTC().Format(time.RFC3339)))
	}
	return out
}
