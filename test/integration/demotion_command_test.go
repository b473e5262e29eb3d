package integration

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/test/kafka/kafkatest"
)

// commandDemotes demotes broker 2, first in vain because it is cordoned, and promotes it again.
func (r *moved) commandDemotes(t *testing.T) {
	c := r.commandLine(t)
	c.limits = nil
	c.topic(t, "led", slices.Repeat([][]int32{{0, 1, 2}, {1, 2, 0}, {2, 0, 1}}, 2)...)
	c.leads(t, 2)

	r.cordon(t, "*")
	// The controller learns of a cordon with the next heartbeat. The requested assignment is the partition's current assignment.
	kafkatest.Eventually(t, func(ctx context.Context) error { return c.takesList(ctx, false) })
	c.ends(t, 1, "uncordon broker 2, demote, then cordon again", "--demote-brokers", "2")
	r.cordon(t, "")
	kafkatest.Eventually(t, func(ctx context.Context) error { return c.takesList(ctx, true) })

	c.ends(t, 0, "The demoted brokers lead no partition", "--demote-brokers", "2")
	r.settled(t, "led", func(p observed.Partition) bool { return p.Leader != 2 && slices.Index(p.Replicas, 2) == 2 })
	c.ends(t, 0, "Demoted after this plan: broker 2.", "--disk-limit", "99%")
	c.leads(t, 0)

	c.ends(t, 0, "no longer demoted", "--promote-brokers", "2")
	c.leads(t, 2)
	if out, _ := c.run(t, nil, "--leaders-only", "--dry-run"); strings.Contains(out, "Demoted") {
		t.Error("the demotion has not ended")
	}
	c.atRest(t, "led")
}

// commandDemotesBesideACopy runs two commands in one folder. The copy would take over a minute.
func (r *moved) commandDemotesBesideACopy(t *testing.T) {
	c := r.commandLine(t)
	c.topic(t, "beside", slices.Repeat([][]int32{{0, 1, 2}, {1, 2, 0}, {2, 0, 1}}, 2)...)
	c.topic(t, "copied", []int32{0})
	c.moved.fill(t, "copied", 1, 96<<20)
	c.leads(t, 2)
	plan := c.save(t, "copy.json", `{"version":1,"partitions":[{"topic":"copied","partition":0,"replicas":[1]}]}`)
	leaders := *c
	leaders.limits = nil
	c.run(t, func(copying *os.Process) error {
		c.waitForCopies(t)
		c.waitForThrottle(t, "copied", 0)
		began := time.Now()
		leaders.ends(t, 0, "", "--demote-brokers", "2")
		t.Logf("the demotion took %s", time.Since(began))
		c.leads(t, 0)
		leaders.ends(t, 0, "", "--promote-brokers", "2")
		c.leads(t, 2)
		c.waitForThrottle(t, "copied", 0)
		if n := c.inFlight(t); n != 1 {
			t.Errorf("%d copies are in flight", n)
		}
		return copying.Kill()
	}, "--execute", plan, "--throttle", "1MB", "--yes")
	c.ends(t, 0, "Continuing the rebalance", "--execute", plan, "--throttle", "100MB")
	c.atRest(t, "beside", "copied")
}

func (c *commandLine) ends(t *testing.T, want int, text string, args ...string) {
	t.Helper()
	if out, code := c.run(t, nil, append(args, "--yes")...); code != want || !strings.Contains(strings.Join(strings.Fields(out), " "), text) {
		t.Fatalf("exit code %d, want %d and %q", code, want, text)
	}
}

// takesList checks whether Kafka accepts an assignment that names broker 2 and adds no replica.
func (c *commandLine) takesList(ctx context.Context, want bool) error {
	refused, err := c.Reassign(ctx, map[string]map[int32][]int32{"led": {2: {2, 0, 1}}})
	if why := refused["led"][2]; (why == nil) != want {
		return errors.Join(err, why, fmt.Errorf("want the list to be taken: %t", want))
	}
	return err
}

// leads waits until broker 2 leads the given number of partitions.
func (c *commandLine) leads(t *testing.T, want int) {
	t.Helper()
	kafkatest.Eventually(t, func(context.Context) error {
		if led := slices.DeleteFunc(c.partitions(t), func(p observed.Partition) bool { return p.Leader != 2 }); len(led) != want {
			return fmt.Errorf("broker 2 leads %d partitions, want %d", len(led), want)
		}
		return nil
	})
}
