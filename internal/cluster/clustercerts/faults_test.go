package clustercerts_test

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/sluice-kafka/sluice/internal/cluster/brokerconfig"
	"github.com/sluice-kafka/sluice/test/suite"
)

// damages lists the ways in which a Secret can be damaged.
var damages = map[string]func(w *world, secret string){
	"deleted": func(w *world, secret string) { delete(w.secrets, secret); w.changed = true },
	"emptied": func(w *world, secret string) { w.change(secret, func(data map[string][]byte) { clear(data) }) },
	"garbled": func(w *world, secret string) {
		w.change(secret, func(data map[string][]byte) {
			for key := range data {
				data[key] = []byte("-----BEGIN CERTIFICATE-----\nno\n")
			}
		})
	},
	"with another key": func(w *world, secret string) {
		w.change(secret, func(data map[string][]byte) {
			if data[corev1.TLSPrivateKeyKey] != nil {
				data[corev1.TLSPrivateKeyKey] = encodeKey(newKey())
			}
		})
	},
}

// replaceKey is how an administrator replaces the key of a CA.
func (w *world) replaceKey(ca string) {
	damages["deleted"](w, ca+"-issued")
	damages["deleted"](w, ca)
}

// faults returns the faults that can be injected into a running cluster.
func faults() map[string]func(w *world) {
	all := map[string]func(w *world){
		"trust deleted": func(w *world) { w.trust, w.changed = nil, true },
		"trust emptied": func(w *world) {
			w.trust = w.trust.DeepCopy()
			clear(w.trust.Data)
			w.changed = true
		},
		"trust garbled": func(w *world) {
			w.trust = w.trust.DeepCopy()
			w.trust.Data[brokerconfig.ClusterCAFile] = "no"
			w.changed = true
		},
		"operator stops":     func(w *world) { w.operatorStops = w.now.Add(time.Duration(w.random.IntN(10)) * time.Minute) },
		"cert-manager stops": func(w *world) { w.certManager.stops = w.now.Add(time.Duration(w.random.IntN(10)) * time.Minute) },
	}
	for _, secret := range []string{
		"shop-cluster-ca", "shop-cluster-ca-issued", "shop-cluster-ca-cert", "shop-clients-ca", "shop-clients-ca-issued", "shop-clients-ca-cert",
		"shop-mixed-1-tls", "shop-cluster-operator-tls",
	} {
		for name, damage := range damages {
			all[secret+" "+name] = func(w *world) { damage(w, secret) }
		}
	}
	for _, certificate := range []string{"shop-cluster-ca", "shop-clients-ca", "shop-mixed-0", "shop-mixed-2", "shop-cluster-operator"} {
		all[certificate+" renewed"] = func(w *world) { w.renew(certificate) }
	}
	for i := range 3 {
		all[fmt.Sprintf("node %d unreachable", i)] = func(w *world) {
			w.members[i].unreachable = w.now.Add(time.Duration(w.random.IntN(10)) * time.Minute)
		}
		all[fmt.Sprintf("node %d restarted", i)] = func(w *world) { w.members[i].restart(w.random.IntN(2) == 0) }
	}
	return all
}

// After any single object is lost or damaged, the cluster recovers, and no node rejects another node in the meantime.
func TestCertificatesRecoverAfterAnySingleObjectIsLostOrDamaged(t *testing.T) {
	t.Parallel()
	for name, fault := range faults() {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t, 1)
			w.pass(20 * time.Minute)
			fault(w)
			w.checkConverged()
		})
	}
}

// This is like the previous test, but each fault strikes at a random time during the replacement of the CA.
func TestCertificatesRecoverFromEveryFaultDuringACAReplacement(t *testing.T) {
	t.Parallel()
	for i, name := range slices.Sorted(maps.Keys(faults())) {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			for round := range suite.Rounds(t, 1, 5) {
				w := newWorld(t, round*1000+uint64(i))
				w.pass(7 * time.Minute)
				w.replaceKey("shop-cluster-ca")
				w.pass(time.Duration(w.random.IntN(15*60)) * time.Second)
				w.logf("FAULT %s", name)
				faults()[name](w)
				w.checkConverged()
			}
		})
	}
}

// A random fault strikes every few minutes.
func TestCertificatesRecoverFromRandomSequencesOfFaults(t *testing.T) {
	t.Parallel()
	all := faults()
	names := slices.Sorted(maps.Keys(all))
	for seed := range suite.Rounds(t, 3, 15) {
		t.Run(strconv.FormatUint(seed, 10), func(t *testing.T) {
			t.Parallel()
			w := newWorld(t, seed)
			w.pass(10 * time.Minute)
			for range 30 {
				name := names[w.random.IntN(len(names))]
				if w.trust == nil && strings.HasPrefix(name, "trust") {
					continue
				}
				w.logf("FAULT %s", name)
				all[name](w)
				w.pass(time.Duration(w.random.IntN(600)) * time.Second)
			}
			w.pass(20 * time.Minute)
			w.checkConverged()
		})
	}
}

// Everything was switched off for longer than the CAs are valid.
func TestAClusterRecoversAfterAllCertificatesHaveExpired(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 5)
	w.pass(10 * time.Minute)
	w.now = w.now.AddDate(11, 0, 0)
	w.catchUp(20 * time.Minute)
	w.wantServedFor(parseAll([]byte(w.decision.ClientsTrust))[0], w.now)
	w.checkConverged()
}
