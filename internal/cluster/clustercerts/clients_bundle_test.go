package clustercerts_test

import (
	"slices"
	"testing"
	"time"

	certmanagerv1 "github.com/cert-manager/cert-manager/pkg/apis/certmanager/v1"

	"github.com/sluice-kafka/sluice/internal/cluster/brokerconfig"
	"github.com/sluice-kafka/sluice/internal/cluster/clustercerts"
)

// clientsIssuer is the desired Issuer of the clients CA; nil if there is none.
func (w *world) clientsIssuer() *certmanagerv1.Issuer {
	for _, o := range w.decision.Objects {
		if issuer, ok := o.(*certmanagerv1.Issuer); ok && issuer.Name == "shop-clients-ca" {
			return issuer
		}
	}
	return nil
}

func (w *world) wantUsersOf(want ...string) {
	w.t.Helper()
	var got []string
	for _, ca := range parseAll([]byte(w.trust.Data[brokerconfig.ClientsCAFile])) {
		got = append(got, ca.Subject.CommonName)
	}
	slices.Sort(got)
	if !slices.Equal(got, want) {
		w.t.Errorf("brokers accept the users of %v, want %v", got, want)
	}
}

func TestUserProvidedClientsCAIsTrustedWithoutItsKey(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		change  func(w *world)
		reasons []string
	}{
		"no Secret":     {func(w *world) { delete(w.secrets, "shop-clients-ca") }, nil},
		"a placeholder": {func(w *world) { w.secrets["shop-clients-ca"].Data["ca.key"] = []byte("none") }, nil},
		"another key":   {func(*world) {}, []string{"CertificateMissing"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t, 2)
			w.kafka.Spec.ClientsCA = declared()
			ca := w.below(w.below(nil, "root", newKey(), 20), "users", newKey(), 1)
			w.bring("shop-clients-ca", newKey(), ca.chain)
			tc.change(w)
			w.pass(10 * time.Minute)
			if w.members[0].isDown() || w.clientsIssuer() != nil {
				t.Fatalf("a node is down, or the CA has an Issuer: %v", w.decision.Warnings)
			}
			w.wantUsersOf("users")
			w.wantReasons(tc.reasons...)

			w.skip(355)
			w.wantReasons(append(tc.reasons, "CertificateNotRenewed")...)
			w.wantFirstExpiry(ca.NotAfter)

			delete(w.secrets, "shop-clients-ca")
			delete(w.secrets, "shop-clients-ca-cert")
			w.skip(1)
			w.wantUsersOf("users")
			w.wantReasons("CertificateMissing")
		})
	}
}

func TestBrokersTrustEachCAUntilItIsRemovedFromTheBundle(t *testing.T) {
	t.Parallel()
	for name, hasKey := range map[string]bool{"the next CA has a key": true, "the next CA has no key": false} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t, 3)
			w.kafka.Spec.ClientsCA = declared()
			old := w.below(nil, "old", newKey(), 5)
			next := w.below(w.below(nil, "root", newKey(), 20), "next", newKey(), 5)
			w.bring("shop-clients-ca", old.key, old.chain)
			w.pass(10 * time.Minute)
			issuer := w.clientsIssuer()
			publish := func(bundle []byte) {
				w.bring("shop-clients-ca", next.key, bundle)
				if !hasKey {
					delete(w.secrets, "shop-clients-ca")
				}
				w.pass(20 * time.Minute)
			}
			publish(slices.Concat(next.chain, old.chain))
			w.wantUsersOf("next", "old")
			publish(next.chain)
			w.wantUsersOf("next")
			w.wantReasons()

			in := w.input()
			in.Issuers = map[string]*certmanagerv1.Issuer{issuer.Name: issuer}
			if unused := names(clustercerts.Decide(in).Unused); (unused == "") != hasKey {
				t.Errorf("deletes %q", unused)
			}
		})
	}
}

func TestBrokersDoNotTrustTheRootIfAnIntermediateCAIsMissing(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 4)
	root := w.below(nil, "root", newKey(), 20)
	division := w.below(root, "division", newKey(), 10)
	division.chain = root.chain
	users := w.below(division, "users", newKey(), 5)
	w.bring("shop-clients-ca", users.key, users.chain)
	w.pass(5 * time.Minute)
	w.wantUsersOf("users")
	w.wantReasons("ClientsCAIgnored")
}

func TestBrokersKeepTrustingAnIntermediateCAIfItsSecretHasOnlyTheRoot(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 5)
	root := w.below(nil, "root", newKey(), 20)
	users := w.below(root, "users", newKey(), 5)
	w.bring("shop-clients-ca", users.key, users.chain)
	w.pass(5 * time.Minute)
	w.bring("shop-clients-ca", users.key, root.chain)
	w.pass(10 * time.Minute)
	w.wantUsersOf("users")
	w.wantReasons("CertificateMissing")
}
