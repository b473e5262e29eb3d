package reach

import (
	"errors"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/kafka"
)

func (e *env) wantToAwaitTheCA() {
	e.t.Helper()
	err := e.call()
	if blocked, ok := errors.AsType[*BlockedError](err); !ok || blocked.Reason != ReasonAwaitKafka || !strings.Contains(blocked.Message, strimziSecret) {
		e.t.Fatalf("got %v", err)
	}
}

func TestClusterIsReachedWithoutListenersInTheStatusAlsoAfterARestart(t *testing.T) {
	e := newEnv(t)
	e.must(e.call())
	e.replaceCA()
	e.reconcileStatus()
	e.must(e.call())
	e.failStatus()
	e.must(e.call())
	e.restart()
	e.must(e.call())
}

func TestStrimziSecretSuppliesACAThatWasNeverSeenOnlyWithPermission(t *testing.T) {
	e := newEnv(t)
	e.failStatus()
	e.setSecret(strimziSecret, map[string]string{"ca.crt": e.ca, "ca.password": "not a certificate"})
	e.wantToAwaitTheCA()
	e.mayReadCASecret = true
	e.must(e.call())
}

func TestCAInTheCredentialsNeedsNoStatus(t *testing.T) {
	e := newEnv(t)
	e.failStatus()
	e.setSecret("login", map[string]string{"sasl.mechanism": "SCRAM-SHA-512", "username": "sluice", "password": "right", "broker-ca.crt": e.ca})
	e.must(e.call())
}

func TestNewCAInStrimziSecretIsTrustedBeforeTheStatusHasItAndTheOldOneNotAfterward(t *testing.T) {
	e := newEnv(t)
	e.mayReadCASecret = true
	e.must(e.call())
	old := e.ca
	e.replaceCA()
	e.setSecret(strimziSecret, map[string]string{"ca.crt": e.ca, "ca-2027-01-01T00-00-00Z.crt": old})
	if err := e.call(); !errors.Is(err, kafka.ErrTLS) {
		t.Fatalf("with the old CA: %v", err)
	}
	e.must(e.call())
	e.clock.Step(routeLifetime)
	e.dropConnections()
	e.must(e.call())
	e.reconcileStatus()
	if trusted := string(e.borrow().route.Security.TLS.CA); trusted != e.ca {
		t.Errorf("trusted after the replacement:\n%s", trusted)
	}
}

func TestCAOfADeletedKafkaIsNotTrustedForItsSuccessor(t *testing.T) {
	e := newEnv(t)
	e.must(e.call())
	k := &apiv1.Kafka{}
	e.must(e.store.Get(t.Context(), shop, k))
	e.must(e.store.Delete(t.Context(), k))
	k.UID, k.ResourceVersion, k.Status.Listeners = "second", "", nil
	e.must(e.store.Create(t.Context(), k))
	e.wantToAwaitTheCA()
}

func TestForeignConfigMapIsNeitherChangedNorTrusted(t *testing.T) {
	e := newEnv(t)
	foreign := &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Namespace: shop.Namespace, Name: "shop-sluice-ca"}, Data: map[string]string{"scram.crt": e.ca, "mine": "yes"}}
	e.must(e.store.Create(t.Context(), foreign))
	e.must(e.call())
	e.failStatus()
	e.must(e.call())
	e.restart()
	e.wantToAwaitTheCA()
	stored := &corev1.ConfigMap{}
	e.must(e.store.Get(t.Context(), caConfigMap(Settings{Kafka: &shop}), stored))
	if stored.ResourceVersion != foreign.ResourceVersion {
		t.Errorf("changed to %+v", stored)
	}
}
