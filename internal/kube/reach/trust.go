package reach

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	authorizationv1 "k8s.io/api/authorization/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/cache"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/adminlistener"
	"github.com/sluice-kafka/sluice/internal/kafka"
	"github.com/sluice-kafka/sluice/internal/kafka/security"
)

const (
	// storeInterval is how often the ConfigMap with an unchanged CA is checked, and restored if somebody has removed it.
	storeInterval = 15 * time.Minute
	// forgetAfter is how long the CAs of a Kafka stay in memory after their last use.
	forgetAfter = time.Hour
)

// Finder finds routes. It remembers the CA of each Kafka that Strimzi runs, because Strimzi removes the CA from the status
// when a reconciliation fails or is paused. The ConfigMap <kafka>-sluice-ca keeps that CA across restarts of the operator.
type Finder struct {
	live   client.Reader
	writer client.Writer
	// mayStore is set if the operator may write ConfigMaps in the namespaces of the Kafkas.
	mayStore bool
	// known has a knownCAs for the name of each Kafka.
	known *cache.Expiring
}

// NewFinder returns a Finder. live must read from the API server. With a nil writer, the Finder does not read Strimzi's Secret,
// because it cannot ask whether that is allowed.
func NewFinder(live client.Reader, writer client.Writer, mayStore bool) *Finder {
	return &Finder{live: live, writer: writer, mayStore: mayStore, known: cache.NewExpiring()}
}

// knownCAs are the CAs, in PEM format, that may have signed the certificates of a listener.
type knownCAs struct {
	uid      types.UID
	listener string
	// fromStatus is the last CA that the Kafka's status had, and storedAt is when the ConfigMap was last made to match it.
	fromStatus string
	storedAt   time.Time
	// fromSecret has the CAs in Strimzi's Secret. While Strimzi replaces the CA key, brokers use the new CA before the status
	// has it.
	fromSecret string
	// areInsufficient is set after a TLS handshake has failed.
	areInsufficient bool
}

func (f *Finder) knownCAsOf(name types.NamespacedName) knownCAs {
	stored, _ := f.known.Get(name)
	known, _ := stored.(knownCAs)
	return known
}

// NoteFailure takes the error of a connection to a Kafka. After a failed TLS handshake, the next Find looks for more CAs.
func (f *Finder) NoteFailure(name types.NamespacedName, err error) {
	if !errors.Is(err, kafka.ErrTLS) {
		return
	}
	known := f.knownCAsOf(name)
	known.areInsufficient = true
	f.known.Set(name, known, forgetAfter)
}

// trustedCAs returns the CAs with which to verify the brokers behind a listener. Once the status names a new CA, the earlier
// ones are no longer trusted.
func (f *Finder) trustedCAs(ctx context.Context, s Settings, listener adminlistener.Listener) ([]byte, error) {
	known := f.knownCAsOf(*s.Kafka)
	current := strings.Join(listener.Certificates, "\n")
	if known.uid != s.UID || known.listener != listener.Name || !listener.IsDerived && current != known.fromStatus {
		known = knownCAs{uid: s.UID, listener: listener.Name, fromStatus: current}
	}
	var readErr error
	if listener.IsDerived && known.fromStatus == "" {
		known.fromStatus, readErr = f.readStoredCA(ctx, s, listener.Name)
	}
	if f.mayStore && known.fromStatus != "" && time.Since(known.storedAt) >= storeInterval {
		if err := f.storeCA(ctx, s, listener.Name, known.fromStatus); err != nil {
			ctrl.LoggerFrom(ctx).Error(err, "Failed to store the CA of a Kafka", "configMap", caConfigMap(s).String())
		} else {
			known.storedAt = time.Now()
		}
	}
	secret := types.NamespacedName{Namespace: s.Kafka.Namespace, Name: s.Kafka.Name + "-cluster-ca-cert"}
	if listener.IsDerived || known.areInsufficient {
		if cas := f.readStrimziCAs(ctx, secret); cas != "" {
			known.fromSecret = cas
		}
		known.areInsufficient = false
	}
	f.known.Set(*s.Kafka, known, forgetAfter)
	switch {
	case !listener.IsDerived || known.fromStatus != "" || known.fromSecret != "":
		return []byte(known.fromStatus + known.fromSecret), nil
	case readErr != nil:
		return nil, readErr
	}
	return nil, &BlockedError{Reason: ReasonAwaitKafka, Temporary: true, Message: fmt.Sprintf(
		"status.listeners lacks the listener %s, and Sluice has not seen its CA before: fix what keeps Strimzi from reconciling the Kafka, "+
			"or add {namespace: %s, name: %s} to the chart's value topics.credentials.secrets", listener.Name, secret.Namespace, secret.Name)}
}

func caConfigMap(s Settings) types.NamespacedName {
	return types.NamespacedName{Namespace: s.Kafka.Namespace, Name: s.Kafka.Name + "-sluice-ca"}
}

// ownsConfigMap reports whether the Kafka of s controls a ConfigMap.
func (s Settings) ownsConfigMap(cm *corev1.ConfigMap) bool {
	owner := metav1.GetControllerOf(cm)
	return owner != nil && owner.UID == s.UID
}

// readStoredCA returns the stored CA of a listener, or "" if there is no valid one.
func (f *Finder) readStoredCA(ctx context.Context, s Settings, listener string) (string, error) {
	cm := &corev1.ConfigMap{}
	if err := f.live.Get(ctx, caConfigMap(s), cm); client.IgnoreNotFound(err) != nil {
		return "", fmt.Errorf("reading the last CA of Kafka %s: %w", s.Name, err)
	}
	if ca := cm.Data[listener+".crt"]; s.ownsConfigMap(cm) && areCertificates(ca) {
		return ca, nil
	}
	return "", nil
}

// storeCA writes the CA of a listener to the Kafka's ConfigMap, unless it is there already. It adopts a ConfigMap that a restore
// from a backup has left without an owner.
func (f *Finder) storeCA(ctx context.Context, s Settings, listener, ca string) error {
	name, stored := caConfigMap(s), &corev1.ConfigMap{}
	next := &corev1.ConfigMap{Data: map[string]string{listener + ".crt": ca}, ObjectMeta: metav1.ObjectMeta{
		Namespace: name.Namespace, Name: name.Name, Labels: map[string]string{apiv1.LabelCluster: s.Kafka.Name},
		OwnerReferences: []metav1.OwnerReference{{APIVersion: apiv1.GroupVersion.String(), Kind: apiv1.KindKafka, Name: s.Kafka.Name, UID: s.UID, Controller: new(true)}},
	}}
	switch err := f.live.Get(ctx, name, stored); {
	case apierrors.IsNotFound(err):
		return client.IgnoreAlreadyExists(f.writer.Create(ctx, next, client.FieldOwner(apiv1.FieldManager)))
	case err != nil, s.ownsConfigMap(stored) && maps.Equal(stored.Data, next.Data):
		return err
	case !s.ownsConfigMap(stored) && (len(stored.OwnerReferences) > 0 || stored.Labels[apiv1.LabelCluster] != s.Kafka.Name):
		return fmt.Errorf("ConfigMap %s is not Sluice's: rename or delete it", name)
	}
	changed := stored.DeepCopy()
	changed.Data, changed.OwnerReferences = next.Data, next.OwnerReferences
	return f.writer.Patch(ctx, changed, client.MergeFrom(stored), client.FieldOwner(apiv1.FieldManager))
}

// readStrimziCAs returns the certificates in the Secret in which Strimzi publishes the cluster CA, each after a line break, or ""
// if it cannot be read. Most installations may not read that Secret. It asks first, so that no refused request is audited.
func (f *Finder) readStrimziCAs(ctx context.Context, name types.NamespacedName) string {
	review := &authorizationv1.SelfSubjectAccessReview{Spec: authorizationv1.SelfSubjectAccessReviewSpec{
		ResourceAttributes: &authorizationv1.ResourceAttributes{Verb: "get", Resource: "secrets", Namespace: name.Namespace, Name: name.Name},
	}}
	secret := &corev1.Secret{}
	if f.writer == nil || f.writer.Create(ctx, review) != nil || !review.Status.Allowed || f.live.Get(ctx, name, secret) != nil {
		return ""
	}
	// The Secret has the current CA as ca.crt, and one that is being replaced as ca-<date>.crt.
	var cas strings.Builder
	for _, key := range slices.Sorted(maps.Keys(secret.Data)) {
		if ca := string(secret.Data[key]); strings.HasSuffix(key, ".crt") && areCertificates(ca) {
			cas.WriteString("\n" + ca)
		}
	}
	return cas.String()
}

func areCertificates(pem string) bool {
	_, err := security.Certificates([]byte(pem))
	return err == nil
}
