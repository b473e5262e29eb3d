package e2e

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"testing"
	"time"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerconfig"
	"github.com/sluice-kafka/sluice/test/suite"
)

// TestPlaintextClusterIsMigratedToTLSUnderLoad starts with a cluster that was created without cert-manager, and then installs
// cert-manager.
func TestPlaintextClusterIsMigratedToTLSUnderLoad(t *testing.T) {
	suite.Declare(t, suite.Nightly, suite.TLS, suite.StartsFirst)
	c := startCluster(t, clusterOptions{brokers: 3, controllers: 3})
	if stages := c.encryption(t.Context()); !slices.Equal(stages, []string{brokerconfig.Plain.String()}) {
		t.Fatalf("without cert-manager the nodes are %v", stages)
	}
	c.await(time.Minute, c.warns("PlainListeners"))
	if err := c.plane.StartCertManager(t.Context(), os.Stderr); err != nil {
		t.Fatal(err)
	}
	before := c.running()
	c.reconcileOnce()
	c.notRestarted(before) // nobody has asked for it

	c.scene("under load", underLoad("orders", func(c *cluster) {
		c.annotateKafka(apiv1.AnnotationEncryption, "true")
		c.await(20*time.Minute, func(ctx context.Context) error {
			if stages := c.encryption(ctx); !slices.Equal(stages, []string{brokerconfig.Encrypted.String()}) {
				k, err := c.get(ctx)
				return errors.Join(err, fmt.Errorf("the nodes are %v: %+v", stages, k.Status.Conditions))
			}
			return c.isReady(ctx)
		})
	}))
	c.await(time.Minute, c.doesNotWarn("PlainListeners"))
	c.scene("strangers cannot connect to the nodes", (*cluster).refusesStrangers)
}

// encryption returns the distinct encryption stages of all pods.
func (c *cluster) encryption(ctx context.Context) []string {
	pods, err := c.pods(ctx)
	if err != nil {
		return []string{err.Error()}
	}
	stages := map[string]bool{}
	for _, pod := range pods {
		stages[brokerconfig.EncryptionOf(pod).String()] = true
	}
	return slices.Sorted(maps.Keys(stages))
}
