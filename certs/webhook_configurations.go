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

// This file reads and patches the caBundle of the operator's webhook configurations, with which API servers verify the webhook
// certificate. To "publish" a CA is to add it to the caBundle of every webhook.

// fieldOwner is the field manager of all writes.
const fieldOwner = client.FieldOwner("sluice")

// webhookConfiguration is a validating or a mutating webhook configuration, with its kind for messages.
type webhookConfiguration struct {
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
func (r *reconciler) readConfigurations(ctx context.Context) ([]webhookConfiguration, error) {
	expected := []struct {
		kind, name string
		object     client.Object
	}{
		{"ValidatingWebhookConfiguration", r.ValidatingConfiguration, &admissionv1.ValidatingWebhookConfiguration{}},
		{"MutatingWebhookConfiguration", r.MutatingConfiguration, &admissionv1.MutatingWebhookConfiguration{}},
	}
	var out []webhookConfiguration
	for _, w := range expected {
		if w.name == "" {
			continue
		}
		err := r.reader.Get(ctx, client.ObjectKey{Name: w.name}, w.object)
		if apierrors.IsNotFound(err) {
			if !r.missingKinds[w.kind] {
				r.logger(ctx).Error(err, "Failed to find a webhook configuration: its webhooks do not run. Install the chart again",
					"kind", w.kind, "name", w.name)
			}
			r.missingKinds[w.kind] = true
			continue
		}
		delete(r.missingKinds, w.kind)
		if err != nil {
			return nil, fmt.Errorf("reading the caBundle of %s %s: %w", w.kind, w.name, err)
		}
		out = append(out, webhookConfiguration{kind: w.kind, object: w.object})
	}
	return out, nil
}

// publishedCAs returns the CAs that are in the caBundle of any webhook, and the CAs that are in the caBundle of every
// webhook.
func publishedCAs(configurations []webhookConfiguration) (inAnyBundle, inEveryBundle caSet) {
	inAnyBundle = caSet{}
	for _, c := range configurations {
		for _, cc := range clientConfigs(c.object) {
			cas, _ := parseBundle(cc.CABundle)
			inAnyBundle.add(cas)
			webhookCAs := newCASet(cas...)
			if inEveryBundle == nil {
				inEveryBundle = webhookCAs
				continue
			}
			for fp := range inEveryBundle {
				if _, ok := webhookCAs[fp]; !ok {
					delete(inEveryBundle, fp)
				}
			}
		}
	}
	return inAnyBundle, inEveryBundle
}

// publishBundle sets the caBundle of all webhooks in the configurations to want. It patches only the configurations that
// differ, and continues if one patch fails.
//
// Each patch carries the resource version that was read, and the caller reads the configurations before it reads the
// certificate. So if another replica of the operator has published the CA of a newer certificate in the meantime, the patch
// fails with a conflict instead of removing that CA.
func (r *reconciler) publishBundle(ctx context.Context, configurations []webhookConfiguration, want caSet) error {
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
func setBundle(object client.Object, want caSet) (changed bool) {
	for _, cc := range clientConfigs(object) {
		cas, allValid := parseBundle(cc.CABundle)
		if allValid && len(cas) == len(want) && newCASet(cas...).equal(want) {
			continue
		}
		cc.CABundle = want.encode()
		changed = true
	}
	return changed
}

// describeCAs returns the names of the CAs, for the log.
func describeCAs(b caSet) []string {
	cas, _ := parseBundle(b.encode())
	out := make([]string, 0, len(cas))
	for _, ca := range cas {
		out = append(out, fmt.Sprintf("%s until %s", ca.Subject.CommonName, ca.NotAfter.UTC().Format(time.RFC3339)))
	}
	return out
}
