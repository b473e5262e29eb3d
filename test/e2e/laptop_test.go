package e2e

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cli/check"
	"github.com/sluice-kafka/sluice/internal/cli/top"
	"github.com/sluice-kafka/sluice/test/harness"
	"github.com/sluice-kafka/sluice/test/laptop"
	"github.com/sluice-kafka/sluice/test/suite"
)

// openLaptop returns the computer of a user who may read the Secret, and who passes the flags to every command.
func (c *cluster) openLaptop(secret string, flags ...string) *laptop.Laptop {
	c.t.Helper()
	sluice, err := harness.Binary(c.t.Context())
	if err != nil {
		c.t.Fatal(err)
	}
	return laptop.Open(c.t, laptop.Options{
		Admin: c.plane.Config, Kafka: types.NamespacedName{Namespace: namespace, Name: name}, Client: c.options(),
		Secret: secret, Flags: flags, Programs: map[string]string{"sluice": sluice, "kubectl": kubectl(c.t, c.plane).Path},
	})
}

// brokenTunnelLeavesTheBrokerUnknown breaks the tunnels of broker 0, whose pod is the first that a command finds.
func (c *cluster) brokenTunnelLeavesTheBrokerUnknown() {
	t, user := c.t, c.openLaptop("")
	pod := types.NamespacedName{Namespace: namespace, Name: podOf("brokers", 0)}
	if err := c.nodes.BreakTunnels(t.Context(), pod); err != nil {
		t.Fatal(err)
	}
	gate := user.Start(t, "check", "--without-brokers", "1", "-o", "json")
	ownGate := user.Start(t, "check", "--without-brokers", "0", "-o", "json")
	full := user.Start(t, "check", laptop.DiskLimit, "-o", "json")
	traffic := user.Start(t, "top", "--window", "5s", "-o", "json")
	for _, command := range []*laptop.Process{gate, ownGate, full} {
		var report check.Result
		command.Wait(t).ExitsWith(t, 3).Decode(t, &report)
		isUnknown := slices.ContainsFunc(report.Unknown, func(p check.Problem) bool { return slices.Equal(p.Brokers, []int32{0}) })
		if len(report.Broken) > 0 || !isUnknown {
			t.Errorf("broken is %+v and unknown is %+v, want broker 0 to be unknown", report.Broken, report.Unknown)
		}
	}
	var report struct{ Brokers []top.Broker }
	traffic.Wait(t).ExitsWith(t, 0).Decode(t, &report)
	if !slices.ContainsFunc(report.Brokers, func(b top.Broker) bool { return b.ID == 0 && !b.Down && len(b.Marks) > 0 }) {
		t.Errorf("top shows the brokers %+v, want broker 0 to be uncertain and not down", report.Brokers)
	}

	if err := c.nodes.RepairTunnels(t.Context(), pod); err != nil {
		t.Fatal(err)
	}
	user.Run(t, "check", "--without-brokers", "1").ExitsWith(t, 0)
}

// TestDrainByNameSurvivesAnAPIServerRestartAndAReplacedPod uses a client certificate from cert-manager, with which it first runs all
// other commands.
func TestDrainByNameSurvivesAnAPIServerRestartAndAReplacedPod(t *testing.T) {
	suite.Declare(t, suite.Nightly, suite.Rebalance)
	c := startCluster(t, clusterOptions{brokers: 4, encrypted: true, kafka: func(k *apiv1.Kafka) {
		fromYAML(`
listeners: [{name: tls, port: 9093, type: internal, tls: true, authentication: {type: tls}}]
authorization: {type: simple, superUsers: [CN=admin]}
`, &k.Spec.Kafka)
	}})
	c.access.certificate = c.issue(namespace, "admin", name+"-clients-ca", subject{name: "admin"})
	c.connectAsUser()
	user := c.openLaptop("admin", "--secret", "admin")
	user.RunsAllCommands(t)
	user.RunsPrintedKafkaTools(t)

	c.createTopic("orders", 12, 3)
	// Only broker 0 can receive these 210 MB, which takes over three minutes at the lowest throttle.
	c.createTopic("bulk", 7, 3)
	c.putOn("bulk", slices.Repeat([][]int32{{3, 1, 2}}, 7)...)
	for range 3 {
		c.fill("bulk", 7, 10_000_000)
	}
	records := c.startLingeringLoad(time.Second, "orders")
	drain := user.Start(t, "rebalance", "--remove-brokers", "3", "--throttle", "1MB", laptop.DiskLimit, "--yes")
	isDraining := func(ctx context.Context) error {
		if drain.HasExited() {
			t.Fatal("the command has ended before all disruptions were over")
		}
		return c.isCopiedThrottled(ctx, "bulk", 3)
	}
	c.await(time.Minute, isDraining)
	c.restartAPIServer()
	c.await(time.Minute, isDraining)
	c.deleteAndAwaitPod(podOf("brokers", 0))
	c.await(time.Minute, isDraining)

	drain.Wait(t).ExitsWith(t, 0)
	c.holdsNothingOf("", 3)
	c.nothingIsThrottled()
	records.stopAndVerify()
}

// TestDrainByNameYieldsToAScaleDown has the operator remove broker 3, while the command moves replicas to that broker.
func TestDrainByNameYieldsToAScaleDown(t *testing.T) {
	suite.Declare(t, suite.Nightly, suite.Rebalance)
	c := startCluster(t, clusterOptions{brokers: 4})
	// The operator has to move the first partition, and the command the others.
	c.createTopic("bulk", 7, 3)
	c.putOn("bulk", append([][]int32{{3, 0, 1}}, slices.Repeat([][]int32{{0, 1, 2}}, 6)...)...)
	c.fill("bulk", 7, 30_000_000)
	user := c.openLaptop("")
	drain := user.Start(t, "rebalance", "--remove-brokers", "2", "--throttle", "1MB", laptop.DiskLimit, "--yes")
	c.await(time.Minute, func(ctx context.Context) error { return c.isCopiedThrottled(ctx, "bulk", 2) })
	c.scale("brokers", 3)
	advice := drain.Wait(t).ExitsWith(t, 1).Stderr
	c.await(2*time.Minute, c.nodeIDsAre("brokers", 0, 1, 2))
	c.await(time.Minute, c.registered(0, 1, 2))
	c.await(time.Minute, c.isReady)
	// The operator restores the rates that it has found, which may be the command's.
	user.RemovesRatesAsAdvised(t, advice)
	c.nothingIsThrottled()
}

// restartAPIServer also restarts the operator, which would exit when it loses its lease.
func (c *cluster) restartAPIServer() {
	c.t.Helper()
	for _, step := range []func() error{c.operator.Stop, c.plane.StopAPIServer, c.plane.StartAPIServer} {
		if err := step(); err != nil {
			c.t.Fatal(err)
		}
	}
	c.startOperator()
}

// deleteAndAwaitPod returns when a new pod with the same name is ready.
func (c *cluster) deleteAndAwaitPod(pod string) {
	c.t.Helper()
	old := c.mustPods()[pod]
	if err := c.client.Delete(c.t.Context(), old); err != nil {
		c.t.Fatal(err)
	}
	c.await(slow, func(context.Context) error {
		now, err := getPod(c.t, c.client, client.ObjectKeyFromObject(old))
		if err == nil && (now.UID == old.UID || !isReady(now)) {
			err = fmt.Errorf("pod %s is not back: %+v", pod, now.Status)
		}
		return err
	})
}
