package topicplan

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/rebalance/replicationfactor"
)

func pending(target int64, message string) *apiv1.ReplicasChange {
	return &apiv1.ReplicasChange{TargetReplicas: target, State: ChangePending, Message: message}
}

func ongoing(target int64, message string) *apiv1.ReplicasChange {
	return &apiv1.ReplicasChange{TargetReplicas: target, State: ChangeOngoing, SessionID: "s", Message: message}
}

func progress(s replicationfactor.State) *replicationfactor.Progress {
	return &replicationfactor.Progress{State: s}
}

// observedReplicas is a topic whose reassignments in flight are known.
func observedReplicas(moving map[int32]int, replicas ...int16) *Observed {
	return &Observed{ID: "id", Partitions: int32(len(replicas)), Replicas: replicas, TargetReplicaCounts: moving, ReassignmentsKnown: true}
}

func TestDecideReplicasPlansTheNextStepOfAReplicationFactorChange(t *testing.T) {
	two, three := observedReplicas(nil, 2, 2), observedReplicas(nil, 3, 3)
	notAsked := &Observed{ID: "id", Partitions: 2, Replicas: []int16{2, 2}}
	for name, test := range map[string]struct {
		in        ReplicasInput
		want      *apiv1.ReplicasChange
		wantBegin bool
		wantAgain Recheck
	}{
		"a topic in step needs nothing":                   {in: ReplicasInput{Desired: 2, Observed: notAsked}},
		"a number that is not given is left to Kafka":     {in: ReplicasInput{Desired: BrokerDefault, Observed: notAsked}},
		"what differs is begun":                           {in: ReplicasInput{Desired: 3, Observed: two}, want: pending(3, ""), wantBegin: true, wantAgain: AfterBackoff},
		"one partition that differs is begun":             {in: ReplicasInput{Desired: 3, Observed: observedReplicas(nil, 3, 2)}, want: pending(3, ""), wantBegin: true, wantAgain: AfterBackoff},
		"what is in flight to the desired number is none": {in: ReplicasInput{Desired: 3, Observed: observedReplicas(map[int32]int{0: 3}, 4, 3)}},
		"what is in flight to another number is one":      {in: ReplicasInput{Desired: 3, Observed: observedReplicas(map[int32]int{0: 2}, 3, 3)}, want: pending(3, ""), wantBegin: true, wantAgain: AfterBackoff},
		"a move that adds before it removes is none":      {in: ReplicasInput{Desired: 2, Observed: observedReplicas(map[int32]int{0: 2, 1: 2}, 3, 4)}},
		"nothing is begun while what is in flight is not known": {
			in: ReplicasInput{Desired: 3, Observed: notAsked}, wantAgain: AfterBackoff,
		},
		"nor is a pending change given up": {
			in: ReplicasInput{Current: pending(2, "m"), Desired: 2, Observed: notAsked}, want: pending(2, "m"), wantAgain: AfterBackoff,
		},

		"pending: begun, and the last error stays until there is an answer": {in: ReplicasInput{Current: pending(3, "m"), Desired: 3, Observed: two}, want: pending(3, "m"), wantBegin: true, wantAgain: AfterBackoff},
		"pending: another number is begun, and the error was not its":       {in: ReplicasInput{Current: pending(4, "m"), Desired: 3, Observed: two}, want: pending(3, ""), wantBegin: true, wantAgain: AfterBackoff},
		"pending: the goal is met":                                          {in: ReplicasInput{Current: pending(3, ""), Desired: 3, Observed: three}},
		"pending: the spec is reverted":                                     {in: ReplicasInput{Current: pending(3, "m"), Desired: 2, Observed: two}},
		"pending: no number is desired any more":                            {in: ReplicasInput{Current: pending(3, "m"), Desired: BrokerDefault, Observed: two}},
		"pending: what is in flight fixes it":                               {in: ReplicasInput{Current: pending(3, "m"), Desired: 3, Observed: observedReplicas(map[int32]int{0: 3, 1: 3}, 3, 3)}, want: pending(3, ""), wantAgain: Soon},
		"ongoing without a session, as Strimzi leaves one that failed, is pending": {
			in:   ReplicasInput{Current: &apiv1.ReplicasChange{TargetReplicas: 3, State: ChangeOngoing, Message: "m"}, Desired: 3, Observed: two},
			want: pending(3, "m"), wantBegin: true, wantAgain: AfterBackoff,
		},
		"a state that is not known is pending": {
			in: ReplicasInput{Current: &apiv1.ReplicasChange{State: "x", SessionID: "s"}, Desired: 3, Observed: two}, want: pending(3, ""), wantBegin: true, wantAgain: AfterBackoff,
		},

		"ongoing: it runs": {
			in:   ReplicasInput{Current: ongoing(3, ""), Desired: 3, Observed: observedReplicas(map[int32]int{0: 3, 1: 3}, 3, 3), Progress: &replicationfactor.Progress{State: replicationfactor.Running, Message: "half"}},
			want: ongoing(3, "half"), wantAgain: Soon,
		},
		"ongoing: it runs and nothing moves yet":         {in: ReplicasInput{Current: ongoing(3, ""), Desired: 3, Observed: two, Progress: progress(replicationfactor.Running)}, want: ongoing(3, ""), wantAgain: Soon},
		"ongoing: another number waits":                  {in: ReplicasInput{Current: ongoing(3, ""), Desired: 4, Observed: two, Progress: progress(replicationfactor.Running)}, want: ongoing(3, ""), wantAgain: Soon},
		"ongoing: a reverted spec waits for the session": {in: ReplicasInput{Current: ongoing(3, ""), Desired: 2, Observed: two, Progress: progress(replicationfactor.Running)}, want: ongoing(3, ""), wantAgain: Soon},
		"ongoing: it waits": {
			in:   ReplicasInput{Current: ongoing(3, ""), Desired: 3, Observed: two, Progress: &replicationfactor.Progress{State: replicationfactor.Waiting, Message: "for a rebalance"}},
			want: ongoing(3, "for a rebalance"), wantAgain: Soon,
		},
		"ongoing: another number takes its place while it waits":             {in: ReplicasInput{Current: ongoing(3, "m"), Desired: 4, Observed: two, Progress: progress(replicationfactor.Waiting)}, want: pending(4, ""), wantBegin: true, wantAgain: AfterBackoff},
		"ongoing: the spec is reverted while it waits":                       {in: ReplicasInput{Current: ongoing(3, "m"), Desired: 2, Observed: two, Progress: progress(replicationfactor.Waiting)}},
		"ongoing: nothing differs, but the engine has not observed the goal": {in: ReplicasInput{Current: ongoing(3, "m"), Desired: 3, Observed: three, Progress: progress(replicationfactor.Running)}, want: ongoing(3, ""), wantAgain: Soon},
		"ongoing: nothing differs, but the engine cannot be asked":           {in: ReplicasInput{Current: ongoing(3, "m"), Desired: 3, Observed: three, Fault: "gone"}, want: ongoing(3, "gone"), wantAgain: AfterBackoff},
		"ongoing: the engine fails to tell":                                  {in: ReplicasInput{Current: ongoing(3, ""), Desired: 3, Observed: two, Fault: "gone"}, want: ongoing(3, "gone"), wantAgain: AfterBackoff},
		"ongoing: it may not be over while what is in flight is not known":   {in: ReplicasInput{Current: ongoing(2, ""), Desired: 2, Observed: notAsked, Progress: progress(replicationfactor.Running)}, want: ongoing(2, ""), wantAgain: Soon},
		"ongoing: nor where nobody knows the session":                        {in: ReplicasInput{Current: ongoing(2, "m"), Desired: 2, Observed: notAsked, Progress: progress(replicationfactor.Unknown)}, want: ongoing(2, "m"), wantAgain: AfterBackoff},
		"ongoing: the engine fails to tell for a moment":                     {in: ReplicasInput{Current: ongoing(3, "m"), Desired: 3, Observed: two}, want: ongoing(3, "m"), wantAgain: AfterBackoff},
		"ongoing: an unknown session is begun again":                         {in: ReplicasInput{Current: ongoing(3, "m"), Desired: 3, Observed: two, Progress: progress(replicationfactor.Unknown)}, want: pending(3, ""), wantBegin: true, wantAgain: AfterBackoff},
		"ongoing: an unknown session and all is in flight":                   {in: ReplicasInput{Current: ongoing(3, "m"), Desired: 3, Observed: observedReplicas(map[int32]int{1: 3}, 3, 3), Progress: progress(replicationfactor.Unknown)}, want: pending(3, ""), wantAgain: Soon},
		"ongoing: an unknown session and the spec is reverted":               {in: ReplicasInput{Current: ongoing(3, "m"), Desired: 2, Observed: two, Progress: progress(replicationfactor.Unknown)}},
		"ongoing: it is over":                                                {in: ReplicasInput{Current: ongoing(3, "m"), Desired: 3, Observed: three, Progress: progress(replicationfactor.Done)}},
		"ongoing: it is over and no number is desired":                       {in: ReplicasInput{Current: ongoing(3, "m"), Desired: BrokerDefault, Observed: observedReplicas(map[int32]int{0: 3}, 3, 3), Progress: progress(replicationfactor.Done)}},
		"ongoing: it is over and something differs":                          {in: ReplicasInput{Current: ongoing(3, "m"), Desired: 3, Observed: two, Progress: progress(replicationfactor.Done)}, want: pending(3, ""), wantAgain: AfterBackoff},
		"ongoing: it is over and another number is desired":                  {in: ReplicasInput{Current: ongoing(3, "m"), Desired: 4, Observed: three, Progress: progress(replicationfactor.Done)}, want: pending(4, ""), wantAgain: AfterBackoff},
		"ongoing: it failed": {
			in:   ReplicasInput{Current: ongoing(3, ""), Desired: 3, Observed: two, Progress: &replicationfactor.Progress{State: replicationfactor.Failed, Message: "no disk"}},
			want: pending(3, "no disk"), wantAgain: AfterBackoff,
		},
	} {
		t.Run(name, func(t *testing.T) {
			test.in.HasEngine = true
			was := test.in.Current.DeepCopy()
			got := DecideReplicas(test.in)
			if diff := cmp.Diff(test.want, got.Next); diff != "" {
				t.Errorf("status (-want +got): %s", diff)
			}
			if got.Start != test.wantBegin || got.Recheck != test.wantAgain || got.Problem != nil {
				t.Errorf("plan: %+v, want begin %v and the next check after %d", got, test.wantBegin, test.wantAgain)
			}
			if was != nil && got.Reason == "" {
				t.Error("no reason is given")
			}
			if diff := cmp.Diff(was, test.in.Current); diff != "" {
				t.Errorf("the status that was given changed: %s", diff)
			}
		})
	}
}

func TestReplicationFactorChangeWithoutARebalanceEngineIsNotSupported(t *testing.T) {
	for name, test := range map[string]struct {
		in   ReplicasInput
		want []string
	}{
		"what differs is not supported": {
			in:   ReplicasInput{Desired: 3, Observed: observedReplicas(nil, 2, 2, 3, 2, 1), NoEngineMessage: "the moon is full"},
			want: []string{"is 2 instead of 3 on partitions 0-1, 3-4", "the moon is full"},
		},
		"what another operator began is forgotten": {
			in: ReplicasInput{Current: ongoing(3, "m"), Desired: 3, Observed: observedReplicas(nil, 2, 3)}, want: []string{"partitions 0,"},
		},
		"what somebody else moves is supported":           {in: ReplicasInput{Desired: 3, Observed: observedReplicas(map[int32]int{0: 3}, 4)}},
		"what is in step is":                              {in: ReplicasInput{Current: pending(3, ""), Desired: 3, Observed: &Observed{Replicas: []int16{3}}}},
		"what is in flight is not known: nothing is said": {in: ReplicasInput{Desired: 3, Observed: &Observed{Replicas: []int16{2}}}},
	} {
		t.Run(name, func(t *testing.T) {
			got := DecideReplicas(test.in)
			if got.Start || got.Next != nil || (got.Problem != nil) != (test.want != nil) {
				t.Fatalf("plan: %+v", got)
			}
			for _, part := range test.want {
				if got.Problem.Reason != apiv1.ReasonNotSupported || !strings.Contains(got.Problem.Message, part) {
					t.Errorf("problem %+v lacks %q", got.Problem, part)
				}
			}
		})
	}
}

func TestStatusShowsWhetherAReplicationFactorChangeCouldBeStarted(t *testing.T) {
	plan := DecideReplicas(ReplicasInput{Current: pending(3, "old"), Desired: 3, Observed: observedReplicas(nil, 2), HasEngine: true})
	if begun := plan.Started("s", "most"); begun.Start || begun.Recheck != Soon || !cmp.Equal(begun.Next, ongoing(3, "most")) {
		t.Errorf("begun: %+v", begun)
	}
	if not := plan.NotStarted("new"); not.Start || not.Recheck != AfterBackoff || !cmp.Equal(not.Next, pending(3, "new")) {
		t.Errorf("not begun: %+v", not)
	}
	if not := plan.NotStarted(""); !cmp.Equal(not.Next, pending(3, "old")) {
		t.Errorf("not begun, for a moment: %+v", not)
	}
}

// TestReplicationFactorChangeAlwaysFinishesAfterRandomFaults drives the decisions with an engine and a Kafka that do
// as they like for a while, with operators that die, and then behave.
func TestReplicationFactorChangeAlwaysFinishesAfterRandomFaults(t *testing.T) {
	for seed := range uint64(2000) {
		r := rand.New(rand.NewPCG(seed, 1))
		m := model{r: r, replicas: []int16{2, 2, 2}, desired: 3}
		for range 40 {
			m.look(false)
		}
		looks := 0
		for ; m.status != nil || !m.met(); looks++ {
			if looks > 20 {
				t.Fatalf("seed %d: after %d quiet checks the status is %+v, the topic %v, desired %d", seed, looks, m.status, m.replicas, m.desired)
			}
			m.look(true)
		}
		if begun := m.begun; m.look(true) || m.begun != begun {
			t.Fatalf("seed %d: a topic in step was not left alone", seed)
		}
	}
}

// model is a topic, its resource and an engine.
type model struct {
	r        *rand.Rand
	status   *apiv1.ReplicasChange
	desired  int16
	replicas []int16
	// target of the session that runs; 0 if none does.
	target  int16
	session string
	begun   int
}

func (m *model) met() bool {
	for _, n := range m.replicas {
		if n != m.desired {
			return false
		}
	}
	return true
}

// look simulates random events followed by one reconciliation, and reports whether the status changed.
func (m *model) look(quiet bool) bool {
	if !quiet {
		switch m.r.IntN(8) {
		case 0:
			m.desired = int16(1 + m.r.IntN(4))
		case 1:
			m.target, m.session = 0, "lost" // the engine was restarted
		case 2:
			m.replicas[m.r.IntN(3)] = int16(1 + m.r.IntN(4)) // somebody else
		}
	}
	if m.target != 0 {
		i := m.r.IntN(3)
		m.replicas[i] = m.target
		if quiet {
			m.replicas = []int16{m.target, m.target, m.target}
			m.target = 0
		}
	}
	in := ReplicasInput{Current: m.status, Desired: m.desired, Observed: observedReplicas(nil, m.replicas...), HasEngine: true}
	if s := ReplicasChangeSessionID(m.status); s != "" && (quiet || m.r.IntN(4) > 0) {
		p := replicationfactor.Progress{State: replicationfactor.Unknown}
		switch {
		case s == m.session && m.target != 0:
			p.State = replicationfactor.Running
		case s == m.session:
			p.State = replicationfactor.Done
		}
		in.Progress = &p
	}
	plan := DecideReplicas(in)
	if plan.Start {
		m.begun++
		if quiet || m.r.IntN(3) > 0 {
			m.target, m.session = int16(plan.Next.TargetReplicas), fmt.Sprint("s", m.begun)
			plan = plan.Started(m.session, "")
		} else {
			plan = plan.NotStarted("busy")
		}
	}
	if !quiet && m.r.IntN(6) == 0 {
		return false // the operator dies before it writes the status
	}
	changed := !sameChange(m.status, plan.Next)
	m.status = plan.Next
	return changed
}
