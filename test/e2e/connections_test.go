package e2e

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"maps"
	"net"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"k8s.io/apimachinery/pkg/types"

	"github.com/sluice-kafka/sluice/internal/cluster/brokerconfig"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerpod"
)

// connections opens connections continuously, none of which may fail.
type connections struct {
	t      *testing.T
	ctx    context.Context
	cancel context.CancelFunc
	done   sync.WaitGroup

	mu sync.Mutex
	// opened counts them, and shown are the serial numbers of the certificates that each address showed.
	opened   map[string]int
	shown    map[string]map[string]bool
	failures []error
}

// watchCertificates connects to all listeners of all nodes again and again: to the internal listeners as the operator, and to the
// other listeners as the given user.
func (c *cluster) watchCertificates(user access) *connections {
	c.t.Helper()
	all := &connections{t: c.t, opened: map[string]int{}, shown: map[string]map[string]bool{}}
	all.ctx, all.cancel = context.WithCancel(c.t.Context())
	c.t.Cleanup(all.stop)
	operator := access{Reader: c.client, tls: true, certificate: types.NamespacedName{Namespace: namespace, Name: brokerpod.OperatorCertificate(name)}}
	targets := map[string]access{}
	for _, address := range c.internalAddresses() {
		targets[address] = operator
	}
	for id := range int32(3) {
		host := brokerconfig.PodHost(name, namespace, podOf("brokers", id))
		targets[net.JoinHostPort(host, "9093")] = c.access
		targets[net.JoinHostPort(host, "9094")] = user
	}
	for address, a := range targets {
		all.repeat(func(ctx context.Context) error {
			certificate, err := a.call(ctx, address)
			if err == nil {
				all.saw(address, certificate)
			}
			return err
		})
	}
	return all
}

func (c *connections) saw(address string, certificate *x509.Certificate) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.opened[address]++
	if c.shown[address] == nil {
		c.shown[address] = map[string]bool{}
	}
	c.shown[address][certificate.SerialNumber.String()] = true
}

// refused remembers a connection that failed.
func (c *connections) refused(err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.failures = append(c.failures, fmt.Errorf("%s: %w", time.Now().Format(time.TimeOnly), err))
}

// repeat runs a check every second. The check must never fail.
func (c *connections) repeat(try func(context.Context) error) {
	c.done.Go(func() {
		ticker := time.NewTicker(time.Second)
		defer ticker.Stop()
		for {
			select {
			case <-c.ctx.Done():
				return
			case <-ticker.C:
			}
			if err := try(c.ctx); err != nil && c.ctx.Err() == nil {
				c.refused(err)
			}
		}
	})
}

func (c *connections) stop() {
	c.cancel()
	c.done.Wait()
}

// stopAndVerify fails if a connection failed, or if a listener showed fewer new certificates.
func (c *connections) stopAndVerify(renewals int) {
	c.t.Helper()
	c.stop()
	for _, address := range slices.Sorted(maps.Keys(c.opened)) {
		renewed := len(c.shown[address]) - 1
		c.t.Logf("%s: %d connections, %d new certificates", address, c.opened[address], renewed)
		if renewed < renewals {
			c.t.Errorf("%s showed %d new certificates, want at least %d", address, renewed, renewals)
		}
	}
	if len(c.failures) > 0 {
		c.t.Errorf("%d connections failed, the first: %v", len(c.failures), errors.Join(c.failures[:min(5, len(c.failures))]...))
	}
}

// roundTrip writes a record with a new client and reads one with another.
func roundTrip(ctx context.Context, a access, topic string) error {
	ctx, cancel := context.WithTimeout(ctx, patience*30*time.Second)
	defer cancel()
	producer, err := kgo.NewClient(a.options(kgo.DefaultProduceTopic(topic))...)
	if err != nil {
		return err
	}
	defer producer.Close()
	if err := producer.ProduceSync(ctx, &kgo.Record{Value: []byte("written")}).FirstErr(); err != nil {
		return fmt.Errorf("writing: %w", err)
	}
	consumer, err := kgo.NewClient(a.options(kgo.ConsumeTopics(topic), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()))...)
	if err != nil {
		return err
	}
	defer consumer.Close()
	if fetches := consumer.PollRecords(ctx, 1); fetches.NumRecords() == 0 {
		return fmt.Errorf("reading: %w", fetches.Err())
	}
	return nil
}
