package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/sluice-kafka/sluice/test/harness"
)

const (
	policiesPhase = "policies"
	policyCount   = 50
	// teamPolicy takes a number, and the topics that it applies to.
	teamPolicy = `
  - name: policy-%d
    match: {namespaces: ["*"], topics: [%q]}
    except: [legacy]
    topicName: '({namespace}|team-\d+)\..+'
    partitions: {max: 48}
    replicas: {min: 3}
    config: {retention.ms: {min: 1h, max: 30d}, min.insync.replicas: {min: 2}, cleanup.policy: [delete, compact]}
    budget: {partitions: 1000000}`
)

// compareWithoutPolicies calls more replicas of the operator in turns, of which none is the leader. The topics of the
// benchmark belong to 50 teams.
func (b *bench) compareWithoutPolicies(ctx context.Context) error {
	reviews, err := b.reviews(ctx)
	if err != nil {
		return err
	}
	oneEach, allForAll := []byte("policies:"), []byte("policies:")
	for i := range policyCount {
		oneEach, allForAll = fmt.Appendf(oneEach, teamPolicy, i, fmt.Sprintf("team-%d.*", i)), fmt.Appendf(allForAll, teamPolicy, i, "team-*")
	}
	var replicas []endpoint
	for _, file := range [][]byte{[]byte("policies: []"), oneEach, allForAll} {
		port, portErr := harness.FreePort()
		e, err := b.endpoint(ctx, "kafkatopics.sluice.dev")
		if err := errors.Join(portErr, err); err != nil {
			return err
		}
		replica, err := b.startWithPolicies(ctx, file, port)
		if err != nil {
			return err
		}
		defer replica.Kill()
		e.url = strings.Replace(e.url, fmt.Sprint(":", b.installed.WebhookPort), fmt.Sprint(":", port), 1)
		replicas = append(replicas, e)
	}
	fmt.Fprintf(b.out, "\nMedian latency with %d policies and without any, beside %d topics; the goal for the ratio is 1.2:\n", policyCount, b.topics)
	for _, r := range slices.DeleteFunc(reviews, func(r review) bool { return r.webhook != "kafkatopics" }) {
		for i, matching := range []string{"one policy matches", "all policies match"} {
			c := comparison{name: r.name + ", " + matching}
			if err := c.measure(ctx, b.calls, replicas[i+1].call, replicas[0].call, r.body); err != nil {
				return err
			}
			fmt.Fprintf(b.out, "%s: %s and %s, ratio %.2f\n", c.name, ms(quantile(c.ours, 0.5).Seconds()), ms(quantile(c.bare, 0.5).Seconds()), c.ratio(0.5))
		}
	}
	return nil
}

func (b *bench) startWithPolicies(ctx context.Context, policies []byte, port int) (*harness.Operator, error) {
	file := filepath.Join(b.plane.Dir, "policies.yaml")
	if err := os.WriteFile(file, policies, 0o600); err != nil {
		return nil, err
	}
	return b.installed.StartOperator(ctx, "--policies="+file, fmt.Sprint("--webhook-port=", port))
}
