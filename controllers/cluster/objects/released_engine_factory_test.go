package objects

import (
	"bytes"
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/sluice-kafka/sluice/controllers/cluster/plan"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerconfig"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerpod"
	"github.com/sluice-kafka/sluice/test/stored"
)

const engineFactoryFile = brokerconfig.SSLEngineFactoryClassName + ".class"

// withTodaysEngineFactory makes the change that the test below demands of an upgrade, so that other tests can refuse any further one.
func withTodaysEngineFactory(s *plan.State) {
	if s.Trust != nil {
		s.Trust.BinaryData[engineFactoryFile] = brokerpod.EngineFactoryClass
	}
}

// The class shares its ConfigMap with the CAs that the nodes trust, and with the timers of a CA's replacement.
func TestSluiceUpgradeReplacesTheSSLEngineFactoryWithoutRestartsOrChangesOfTrust(t *testing.T) {
	t.Parallel()
	for _, from := range []struct {
		release stored.Release
		file    string
	}{
		{stored.Second, "cluster.jsonl"}, {stored.Third, "cluster.jsonl"},
		{stored.Fourth, "cluster.jsonl"}, {stored.Fourth, "external-tls-cluster.jsonl"},
	} {
		t.Run(fmt.Sprintf("%s/%s", from.release, from.file), func(t *testing.T) {
			s := readReleased(t, from.release, from.file)
			released := s.Trust.DeepCopy()
			p, changes := decideReleased(t, s)
			if p.NeedsRestart(s) || len(p.Certificates.Reissue) > 0 {
				t.Errorf("%d certificates are reissued, and these nodes restart: %+v", len(p.Certificates.Reissue), p.NodesToRoll(s, time.Time{}))
			}
			var applied *corev1.ConfigMap
			for _, c := range slices.Concat(changes.Certificates, changes.Kept) {
				if configMap, ok := c.Object.(*corev1.ConfigMap); ok && c.Verb == plan.Apply && configMap.Name == released.Name {
					applied = configMap
				}
			}
			if applied == nil || !bytes.Equal(applied.BinaryData[engineFactoryFile], brokerpod.EngineFactoryClass) {
				t.Fatal("the nodes do not get the current class")
			}
			if !maps.Equal(applied.Data, released.Data) {
				t.Errorf("the files are %q, want %q", applied.Data, released.Data)
			}
			if !maps.Equal(applied.Annotations, released.Annotations) {
				t.Errorf("the annotations are %q, want %q", applied.Annotations, released.Annotations)
			}
		})
	}
}
