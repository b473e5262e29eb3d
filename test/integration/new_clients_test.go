package integration

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/sluice-kafka/sluice/internal/cli/status"
	"github.com/sluice-kafka/sluice/internal/cluster/health"
	testkafka "github.com/sluice-kafka/sluice/test/kafka"
	"github.com/sluice-kafka/sluice/test/kafka/kafkatest"
	"github.com/sluice-kafka/sluice/test/suite"
)

// clientCase is something that happens to a cluster beside Strimzi while the operator is connected to it.
type clientCase struct {
	// name names the Kafka, its TLS listener, its user and its topic.
	name string
	// mutual selects a client certificate instead of SCRAM, and plainForSluice gives Sluice another listener than the client.
	mutual, plainForSluice bool
	// onlyTopics leaves the cluster without a health report, and noGroups starts it with too few brokers for the offsets topic.
	onlyTopics, noGroups bool
	stage, repair        func(*clientScene)
	clientWorks          bool
	// cause is what `sluice status` must name, or empty if it must stay quiet. kind is the finding of `sluice check`, if any.
	cause string
	kind  health.Kind
	// blocksTopics is set if the metric behind SluiceTopicsNotApplied must fall.
	blocksTopics bool
}

func clientCases() []clientCase {
	renew := func(s *clientScene) { s.serve(s.authority, 24*time.Hour) }
	expire := func(s *clientScene) { s.serve(s.authority, 30*time.Second) }
	changePassword := func(s *clientScene) { s.setPasswordInKafka("changed") }
	updateSecret := func(s *clientScene) { s.setPasswordInSecret("changed") }
	rotate := func(s *clientScene) { changePassword(s); updateSecret(s) }
	const refused = "SASL_AUTHENTICATION_FAILED"
	return []clientCase{
		{name: "renewed-certificate", stage: renew, clientWorks: true},
		{name: "renewed-other-listener", stage: renew, mutual: true, plainForSluice: true, clientWorks: true},
		{name: "rotated-password", stage: rotate, clientWorks: true},
		{
			name: "overdue-certificate", stage: func(s *clientScene) { s.serve(s.authority, time.Hour) }, repair: renew,
			clientWorks: true, cause: `"CN=broker"`, kind: health.CertificatesExpiring,
		},
		{name: "expired-leaf", stage: expire, repair: renew, cause: "expired", blocksTopics: true},
		{name: "expired-other-listener", mutual: true, plainForSluice: true, stage: expire, repair: renew, cause: "expired"},
		{name: "expired-intermediate", repair: renew, cause: `"CN=intermediate" expired`, blocksTopics: true, stage: func(s *clientScene) {
			ca, err := s.authority.Intermediate(testkafka.Subject{Name: "intermediate", NotAfter: time.Now().Add(30 * time.Second)})
			succeeds(s.t, err)
			s.serve(ca, 24*time.Hour)
		}},
		{
			name: "expired-client", mutual: true, cause: `"CN=client" expired`, blocksTopics: true,
			stage: func(s *clientScene) { s.issueClientCertificate(90 * time.Second) }, repair: func(s *clientScene) { s.issueClientCertificate(time.Hour) },
		},
		{name: "changed-password", stage: changePassword, repair: updateSecret, cause: refused, blocksTopics: true},
		{name: "changed-password-only-topics", onlyTopics: true, stage: changePassword, repair: updateSecret, cause: refused, blocksTopics: true},
		{name: "wrong-secret-only-topics", onlyTopics: true, stage: updateSecret, repair: changePassword, cause: refused},
		{name: "new-ca-only-topics", onlyTopics: true, stage: (*clientScene).replaceCA, clientWorks: true},
		{name: "deleted-user", repair: rotate, cause: refused, blocksTopics: true, stage: func(s *clientScene) {
			s.alterUser([]kadm.DeleteSCRAM{{User: s.name, Mechanism: kadm.ScramSha512}}, nil)
		}},
		{
			name: "too-few-brokers", noGroups: true, stage: func(*clientScene) {}, cause: offsetsFactor, kind: health.OffsetsTopicNotCreatable,
			repair: func(s *clientScene) {
				succeeds(s.t, s.kafka.Configure(map[string]string{offsetsFactor: "1"}))
				succeeds(s.t, s.kafka.StopNode(s.t.Context(), 0))
				succeeds(s.t, s.kafka.StartNode(s.t.Context(), 0))
			},
		},
	}
}

const offsetsFactor = "offsets.topic.replication.factor"

// The cases wait for the operator's real intervals, so they run side by side. Each has its own listener on a shared broker.
func TestStatusNamesTheCauseWheneverANewClientFails(t *testing.T) {
	suite.Declare(t, suite.Nightly, suite.Health)
	t.Parallel()
	authority, err := testkafka.NewAuthority("cluster-ca")
	succeeds(t, err)
	start := func(noGroups bool, factor string) *testkafka.Cluster {
		options := testkafka.Options{
			Authority: authority, Users: map[string]string{}, Heap: "512m",
			Config: map[string]string{offsetsFactor: factor, "group.initial.rebalance.delay.ms": "0", "num.network.threads": "1"},
		}
		for _, c := range clientCases() {
			if c.noGroups == noGroups {
				options.Listeners, options.Users[c.name] = append(options.Listeners, c.listener()), "first"
			}
		}
		return kafkatest.Start(t, options)
	}
	clusters := map[bool]*testkafka.Cluster{false: start(false, "1"), true: start(true, "3")}
	in, operator := startOperatorForClientScenes(t)
	var cases sync.WaitGroup
	for _, c := range clientCases() {
		cases.Go(func() {
			t.Run(c.name, func(t *testing.T) {
				(&clientScene{clientCase: c, t: t, in: in, operator: operator, kafka: clusters[c.noGroups], authority: authority}).play()
			})
		})
	}
	cases.Wait()
}

func (s *clientScene) play() {
	s.create()
	if !s.noGroups {
		s.await(patience, "a new client works", s.produceAndConsume)
		s.await(patience, "the status is quiet", s.isQuiet)
	}
	s.stage(s)
	if s.plainForSluice && s.clientWorks {
		defer s.loggedNoFailedAuthentication()
	}
	s.await(patience, "a new client notices the change", func(ctx context.Context) error {
		if err := s.produceAndConsume(ctx); (err == nil) != s.clientWorks {
			return fmt.Errorf("its result is %w", err)
		} else if err != nil {
			s.t.Log("the client fails:", err)
		}
		return nil
	})
	if s.cause == "" {
		s.holds(health.MaxAge, s.isQuiet)
	} else {
		s.noticeAndRepair()
	}
	s.await(patience, "a new client works in the end", s.produceAndConsume)
	s.await(patience, "the status and the metrics are quiet in the end", func(ctx context.Context) error {
		return errors.Join(s.isQuiet(ctx), s.hasMetrics(ctx, true, true))
	})
}

func (s *clientScene) noticeAndRepair() {
	s.await(health.MaxAge, "the status and the metrics name the cause", s.namesCause)
	s.t.Logf("\n%s", s.sluice("status", s.name, "-n", s.name, "--kubeconfig", s.in.Kubeconfig))
	if s.kind != "" && problem(s.check(), s.kind).Kind == "" {
		s.t.Errorf("sluice check does not report %s", s.kind)
	}
	s.repair(s)
}

// loggedNoFailedAuthentication checks that reading the certificate of a listener does not look like an attack on it.
func (s *clientScene) loggedNoFailedAuthentication() {
	path, err := s.kafka.Log(0)
	succeeds(s.t, err)
	log, err := os.ReadFile(path)
	succeeds(s.t, err)
	failures := 0
	for line := range strings.Lines(string(log)) {
		if strings.Contains(line, "Failed authentication") && strings.Contains(line, "channelId=") {
			if failures++; strings.Contains(line, "channelId="+s.address()+"-") {
				s.t.Error(line)
			}
		}
	}
	s.t.Logf("the broker has logged %d failed authentications on all listeners", failures)
}

func (s *clientScene) isQuiet(context.Context) error {
	r := s.status()
	problems := slices.DeleteFunc(r.Health.Problems, func(p status.Item) bool { return p.Reason == string(health.SingleReplica) })
	if (!s.onlyTopics && r.Health.State != health.Healthy) || len(problems)+len(r.Warnings) > 0 || r.Topics.Ready != 1 {
		return fmt.Errorf("%s with the problems %+v, the warnings %+v and the topics %+v", r.Health.State, problems, r.Warnings, r.Topics)
	}
	return nil
}

func (s *clientScene) namesCause(ctx context.Context) error {
	r := s.status()
	hasCause := func(item status.Item) bool { return strings.Contains(item.Message, s.cause) }
	if !s.onlyTopics && (!slices.ContainsFunc(r.Health.Problems, hasCause) || (r.Health.State == health.Healthy) != s.clientWorks) {
		return fmt.Errorf("the health is %+v", r.Health)
	}
	if (s.onlyTopics || s.blocksTopics) && !slices.ContainsFunc(r.Warnings, hasCause) {
		return fmt.Errorf("the topic's warnings are %+v", r.Warnings)
	}
	return s.hasMetrics(ctx, s.clientWorks, !s.blocksTopics)
}

func (s *clientScene) hasMetrics(ctx context.Context, isHealthy, isReachable bool) error {
	m, err := s.operator.Metrics(ctx)
	if err != nil {
		return err
	}
	healthy := m.Sum("sluice_health_state", "cluster="+s.name, "state=Healthy")
	reachable := m.Sum("sluice_topic_cluster_reachable", "cluster="+s.name+"/"+s.name)
	if (!s.onlyTopics && (healthy == 1) != isHealthy) || (reachable == 1) != isReachable {
		return fmt.Errorf("the metrics say healthy=%v and reachable=%v", healthy, reachable)
	}
	return nil
}
