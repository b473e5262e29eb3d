package moves

import (
	"maps"
	"testing"
	"time"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/facts"
)

func TestPolicyExplainsWhyTheKafkaResourceForbidsAReassignment(t *testing.T) {
	const alone, beside, ok = apiv1.AnnotationSluiceManaged, apiv1.AnnotationSluiceRebalance, NotBlocked
	annotate := func(name, value string) func(*Policy) {
		return func(p *Policy) { p.Kafka.Annotations[name] = value }
	}
	deployCruiseControl := func(p *Policy) { p.Kafka.Spec.CruiseControl = &apiv1.CruiseControlSpec{} }
	justCreated := func(p *Policy) {
		p.PodSets = nil
		p.Kafka.Status.ClusterID = ""
		p.Kafka.CreationTimestamp.Time = p.ObservedAt
	}
	for name, c := range map[string]struct {
		owner  string
		change func(*Policy)
		// The causes for a KafkaRebalance, a scaling or request, a replication factor, and the two annotations for leaders.
		rebalance, scaling, factor, leaders Cause
	}{
		"Sluice runs the cluster":               {alone, nil, ok, NotEnabled, ok, ok},
		"beside Strimzi":                        {beside, nil, NotEnabled, ok, ok, ok},
		"nothing is asked for":                  {beside, annotate(beside, "false"), NotEnabled, NotEnabled, ok, NotEnabled},
		"both annotations, and Strimzi runs it": {beside, annotate(alone, "true"), OtherOperator, OtherOperator, ok, OtherOperator},
		"Strimzi does not run it":               {beside, func(p *Policy) { p.PodSets = nil }, NotEnabled, OtherOperator, ok, ok},
		"Strimzi is creating it":                {beside, justCreated, NotEnabled, ClusterNotStarted, ok, ClusterNotStarted},
		"only the manifest is known":            {beside, func(p *Policy) { *p = PolicyOf(p.Kafka) }, NotEnabled, ok, ok, ok},
		"Strimzi deploys Cruise Control":        {beside, deployCruiseControl, NotEnabled, OtherEngine, OtherEngine, OtherEngine},
		"Sluice deploys no Cruise Control":      {alone, deployCruiseControl, ok, NotEnabled, ok, ok},
		"Sluice uses a Cruise Control":          {alone, annotate(apiv1.AnnotationCruiseControlURL, "http://cc"), ok, NotEnabled, ok, OtherEngine},
		"the Kafka is paused":                   {alone, annotate(apiv1.AnnotationPauseReconciliation, "true"), ReconciliationPaused, NotEnabled, ok, ReconciliationPaused},
		"moves are paused beside Strimzi":       {beside, annotate(apiv1.AnnotationPauseRebalance, "True"), NotEnabled, MovesPaused, MovesPaused, MovesPaused},
		"moves are paused without Strimzi":      {alone, annotate(apiv1.AnnotationPauseRebalance, "true"), ok, NotEnabled, ok, MovesPaused},
		"an invalid pause":                      {beside, annotate(apiv1.AnnotationPauseRebalance, "yes"), NotEnabled, InvalidAnnotation, InvalidAnnotation, InvalidAnnotation},
		"an invalid throttle":                   {beside, annotate(apiv1.AnnotationReplicationThrottle, "fast"), NotEnabled, InvalidAnnotation, ok, ok},
		"an invalid demotion":                   {beside, annotate(apiv1.AnnotationDemote, "one"), NotEnabled, ok, ok, InvalidAnnotation},
	} {
		t.Run(name, func(t *testing.T) {
			p := Policy{Kafka: &apiv1.Kafka{Status: apiv1.KafkaStatus{ClusterID: "id"}}, ObservedAt: time.Unix(1e9, 0)}
			p.Kafka.Annotations = map[string]string{c.owner: "true"}
			if c.owner == beside {
				p.PodSets = []string{"brokers"}
			}
			if c.change != nil {
				c.change(&p)
			}
			for mover, want := range map[Mover]Cause{
				KafkaRebalance: c.rebalance, Scaling: c.scaling, RequestedRebalance: c.scaling, ReplicationFactor: c.factor,
				AutoLeaderBalancing: c.leaders, Demotion: c.leaders,
			} {
				if got := p.Blocker(mover); got.Cause != want || got.Blocks() == (got.Message == "") {
					t.Errorf("mover %d: got %+v, want cause %d", mover, got, want)
				}
			}
		})
	}
}

func TestSluiceForgetsItsDrainingBrokersWhenStrimziTakesOverTheCluster(t *testing.T) {
	cm, err := facts.Encode("ns", "k", facts.Cluster{ObservedAt: time.Unix(1, 0), Brokers: []facts.Broker{{ID: 2, Draining: true}}})
	if err != nil {
		t.Fatal(err)
	}
	if closed, err := (Policy{Kafka: &apiv1.Kafka{}, BrokerStateConfigMap: cm}).BrokersClosedToReplicas(); len(closed) > 0 || err != nil {
		t.Errorf("closed brokers %v, error %v", closed, err)
	}
}

func TestCordonAnnotationBlocksNewReplicasBeforeAnyBrokerIsObserved(t *testing.T) {
	k := &apiv1.Kafka{}
	k.Annotations = map[string]string{apiv1.AnnotationSluiceManaged: "true", apiv1.AnnotationCordon: "1, 4-5"}
	closed, err := Policy{Kafka: k}.BrokersClosedToReplicas()
	if want := (ClosedBrokers{1: CordonedByAnnotation, 4: CordonedByAnnotation, 5: CordonedByAnnotation}); !maps.Equal(closed, want) || err != nil {
		t.Errorf("closed brokers %v, error %v; want %v", closed, err, want)
	}
}

func TestAutoRebalanceAnnotationDecidesWhetherSluiceEmptiesLeavingBrokers(t *testing.T) {
	for _, owner := range []string{apiv1.AnnotationSluiceManaged, apiv1.AnnotationSluiceRebalance} {
		for modes, want := range map[string]Cause{
			"": NotBlocked, "add-brokers, remove-brokers": NotBlocked, "add-brokers": ModeOff, "none": ModeOff, "off": InvalidAnnotation,
		} {
			k := &apiv1.Kafka{}
			k.Annotations = map[string]string{owner: "true"}
			if modes != "" {
				k.Annotations[apiv1.AnnotationAutoRebalance] = modes
			}
			if got := PolicyOf(k).ScaleDownBlocker(); got.Cause != want {
				t.Errorf("%v: got %+v, want cause %d", k.Annotations, got, want)
			}
		}
	}
	if got := PolicyOf(&apiv1.Kafka{}).ScaleDownBlocker(); got.Cause != NotEnabled {
		t.Errorf("without annotations: %+v", got)
	}
}
