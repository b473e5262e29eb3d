package scaledown_test

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/sluice-kafka/sluice/internal/cluster/scaledown"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// step is one observation in a scenario: its time, what is observed, and what each held broker should be waiting for.
type step struct {
	at      time.Duration
	observe change
	want    awaits
	drain   []int32
}

type awaits map[int32]scaledown.Awaits

func nothing(*scaledown.Input) {}

// Sequences of observations of broker 3, the only one that is removed.
func TestBrokerIsNotRemovedUntilTwoChecksInARowFindItEmpty(t *testing.T) {
	t.Parallel()
	const s = time.Second
	confirm := awaits{3: scaledown.AwaitsConfirmation}
	drain := awaits{3: scaledown.AwaitsDrain}
	gone := awaits{}
	for name, story := range map[string][]step{
		"an empty broker is cordoned first, and then observed twice to be empty": {
			{at: 0, observe: nothing, want: awaits{3: scaledown.AwaitsCordon}},
			{at: 5 * s, observe: cordoned(3), want: confirm},
			{at: 6 * s, observe: cordoned(3), want: confirm},
			{at: 10 * s, observe: cordoned(3), want: confirm},
			{at: 11 * s, observe: cordoned(3), want: gone},
			{at: 12 * s, observe: cordoned(3), want: gone},
		},
		"the first observation with the cordon does not count, however late the next": {
			{at: 0, observe: cordoned(3), want: confirm},
			{at: 60 * s, observe: cordoned(3), want: confirm},
			{at: 65 * s, observe: cordoned(3), want: gone},
		},
		"the same observation twice is one observation": {
			{at: 0, observe: cordoned(3), want: confirm},
			{at: 0, observe: cordoned(3), want: confirm},
			{at: 5 * s, observe: cordoned(3), want: confirm},
			{at: 5 * s, observe: cordoned(3), want: confirm},
			{at: 10 * s, observe: cordoned(3), want: gone},
		},
		"a drained broker has been cordoned for long": {
			{at: 0, observe: both(cordoned(3), holds(3)), want: drain, drain: []int32{3}},
			{at: 60 * s, observe: both(cordoned(3), holds(3)), want: drain, drain: []int32{3}},
			{at: 65 * s, observe: cordoned(3), want: confirm},
			{at: 70 * s, observe: cordoned(3), want: gone},
		},
		"a log that the metadata does not show holds a broker": {
			{at: 0, observe: cordoned(3), want: confirm},
			{at: 5 * s, observe: logDirs(3, observed.LogDir{Path: "/a", Cordoned: true, Replicas: 1}), want: awaits{3: scaledown.AwaitsLogs}},
			{at: 60 * s, observe: logDirs(3, observed.LogDir{Path: "/a", Cordoned: true, Replicas: 1}), want: awaits{3: scaledown.AwaitsLogs}},
			{at: 65 * s, observe: cordoned(3), want: confirm},
			{at: 70 * s, observe: cordoned(3), want: gone},
		},
		"a replica between the observations restarts the wait": {
			{at: 0, observe: cordoned(3), want: confirm},
			{at: 1 * s, observe: cordoned(3), want: confirm},
			{at: 5 * s, observe: both(cordoned(3), holds(3)), want: drain, drain: []int32{3}},
			{at: 7 * s, observe: cordoned(3), want: confirm},
			{at: 11 * s, observe: cordoned(3), want: confirm},
			{at: 12 * s, observe: cordoned(3), want: gone},
		},
		"a replica invalidates evidence that was complete": {
			{at: 0, observe: cordoned(3), want: confirm},
			{at: 5 * s, observe: cordoned(3), want: confirm},
			{at: 10 * s, observe: cordoned(3), want: gone},
			{at: 15 * s, observe: both(cordoned(3), holds(3)), want: drain, drain: []int32{3}},
			{at: 20 * s, observe: cordoned(3), want: confirm},
		},
		"the target of a reassignment is not empty": {
			{at: 0, observe: cordoned(3), want: confirm},
			{at: 5 * s, observe: cordoned(3), want: confirm},
			{at: 10 * s, observe: both(cordoned(3), target(3)), want: drain, drain: []int32{3}},
		},
		"a cordon that is lost meanwhile restarts the wait, from the observation that shows it again": {
			{at: 0, observe: cordoned(3), want: confirm},
			{at: 5 * s, observe: cordoned(3), want: confirm},
			{at: 8 * s, observe: nothing, want: awaits{3: scaledown.AwaitsCordon}},
			{at: 11 * s, observe: cordoned(3), want: confirm},
			{at: 16 * s, observe: cordoned(3), want: confirm},
			{at: 21 * s, observe: cordoned(3), want: gone},
		},
		"an observation without partitions restarts the wait, although it shows the cordon": {
			{at: 0, observe: cordoned(3), want: confirm},
			{at: 5 * s, observe: cordoned(3), want: confirm},
			{at: 10 * s, observe: both(cordoned(3), unobservedPartitions), want: awaits{3: scaledown.AwaitsPartitions}},
			{at: 15 * s, observe: cordoned(3), want: confirm},
			{at: 20 * s, observe: cordoned(3), want: gone},
		},
		"an observation without an answer from the broker restarts the wait": {
			{at: 0, observe: cordoned(3), want: confirm},
			{at: 5 * s, observe: cordoned(3), want: confirm},
			{at: 10 * s, observe: silent(3), want: awaits{3: scaledown.AwaitsLogDirsResponse}},
			{at: 15 * s, observe: cordoned(3), want: confirm},
			{at: 20 * s, observe: cordoned(3), want: confirm},
			{at: 25 * s, observe: cordoned(3), want: gone},
		},
		"an observation without the registration restarts the wait": {
			{at: 0, observe: cordoned(3), want: confirm},
			{at: 5 * s, observe: cordoned(3), want: confirm},
			{at: 10 * s, observe: both(cordoned(3), unobservedRegistration), want: awaits{3: scaledown.AwaitsRegistration}},
			{at: 15 * s, observe: cordoned(3), want: confirm},
			{at: 20 * s, observe: cordoned(3), want: confirm},
			{at: 25 * s, observe: cordoned(3), want: gone},
		},
		"without partitions the last observed ones decide what must be drained": {
			{at: 0, observe: both(cordoned(3), holds(3)), want: drain, drain: []int32{3}},
			{at: 5 * s, observe: unobservedPartitions, want: awaits{3: scaledown.AwaitsPartitions}, drain: []int32{3}},
			{at: 10 * s, observe: unobservedPartitions, want: awaits{3: scaledown.AwaitsPartitions}, drain: []int32{3}},
			{at: 15 * s, observe: cordoned(3), want: confirm},
			{at: 20 * s, observe: unobservedPartitions, want: awaits{3: scaledown.AwaitsPartitions}},
		},
		"nothing was ever observed": {
			{at: 0, observe: both(unobservedPartitions, unobservedRegistration, unobservedFeatures, silent(3)), want: awaits{3: scaledown.AwaitsPartitions}},
			{at: 300 * s, observe: both(unobservedPartitions, unobservedRegistration, unobservedFeatures, silent(3)), want: awaits{3: scaledown.AwaitsPartitions}},
		},
		"a clock that jumps back restarts the wait": {
			{at: 0, observe: cordoned(3), want: confirm},
			{at: 5 * s, observe: cordoned(3), want: confirm},
			{at: -3600 * s, observe: cordoned(3), want: confirm},
			{at: -3599 * s, observe: cordoned(3), want: confirm},
			{at: 6 * s, observe: cordoned(3), want: gone},
		},
		"before 4.3 nothing is cordoned, and the observations are farther apart": {
			{at: 0, observe: both(oldVersion, unobservedFeatures), want: confirm},
			{at: 5 * s, observe: oldVersion, want: confirm},
			{at: 29 * s, observe: oldVersion, want: confirm},
			{at: 30 * s, observe: oldVersion, want: gone},
		},
		"below the level nothing is cordoned either": {
			{at: 0, observe: level(29), want: confirm},
			{at: 30 * s, observe: level(29), want: gone},
		},
		"where nothing can be cordoned, readiness says nothing of emptiness": {
			{at: 0, observe: both(level(29), unready(3)), want: confirm},
			{at: 30 * s, observe: both(level(29), silent(3), noPod(3)), want: gone},
		},
		"a level that rises meanwhile asks for the cordon": {
			{at: 0, observe: level(29), want: confirm},
			{at: 25 * s, observe: level(29), want: confirm},
			{at: 30 * s, observe: level(30), want: awaits{3: scaledown.AwaitsCordon}},
			{at: 35 * s, observe: cordoned(3), want: confirm},
			{at: 40 * s, observe: cordoned(3), want: confirm},
			{at: 45 * s, observe: cordoned(3), want: gone},
		},
		"a level that was not observed may be high enough": {
			{at: 0, observe: level(29), want: confirm},
			{at: 25 * s, observe: unobservedFeatures, want: awaits{3: scaledown.AwaitsFeatures}},
			{at: 30 * s, observe: level(29), want: confirm},
			{at: 60 * s, observe: level(29), want: gone},
		},
		"a broker that reports its cordon proves the level": {
			{at: 0, observe: both(unobservedFeatures, cordoned(3)), want: confirm},
			{at: 5 * s, observe: both(unobservedFeatures, cordoned(3)), want: confirm},
			{at: 10 * s, observe: both(unobservedFeatures, cordoned(3)), want: gone},
		},
		"a dead broker is observed twice to be empty while it is fenced": {
			{at: 0, observe: dead(3), want: confirm},
			{at: 5 * s, observe: dead(3), want: confirm},
			{at: 29 * s, observe: dead(3), want: confirm},
			{at: 30 * s, observe: dead(3), want: gone},
		},
		"a dead broker with replicas stays until they are elsewhere": {
			{at: 0, observe: both(dead(3), holds(3)), want: drain, drain: []int32{3}},
			{at: 60 * s, observe: both(dead(3), holds(3)), want: drain, drain: []int32{3}},
			{at: 65 * s, observe: dead(3), want: confirm},
			{at: 95 * s, observe: dead(3), want: gone},
		},
		"a fenced broker that comes back restarts the wait": {
			{at: 0, observe: dead(3), want: confirm},
			{at: 15 * s, observe: nothing, want: awaits{3: scaledown.AwaitsCordon}},
			{at: 20 * s, observe: dead(3), want: confirm},
			{at: 45 * s, observe: dead(3), want: confirm},
			{at: 50 * s, observe: dead(3), want: gone},
		},
		"a cordoned broker that dies restarts the wait": {
			{at: 0, observe: cordoned(3), want: confirm},
			{at: 5 * s, observe: cordoned(3), want: confirm},
			{at: 10 * s, observe: dead(3), want: confirm},
			{at: 40 * s, observe: dead(3), want: gone},
		},
		"a fenced broker counts as fenced though its pod is ready and reports a cordon": {
			{at: 0, observe: both(fenced(3), cordoned(3)), want: confirm},
			{at: 10 * s, observe: both(fenced(3), cordoned(3)), want: confirm},
			{at: 30 * s, observe: both(fenced(3), cordoned(3)), want: gone},
		},
		"a fenced broker whose pod is there and unready": {
			{at: 0, observe: both(fenced(3), unready(3), silent(3)), want: confirm},
			{at: 30 * s, observe: both(fenced(3), unready(3), silent(3)), want: gone},
		},
		"a broker without a pod that is not fenced yet is waited for": {
			{at: 0, observe: both(noPod(3), silent(3)), want: awaits{3: scaledown.AwaitsLogDirsResponse}},
			{at: 40 * s, observe: both(noPod(3), silent(3)), want: awaits{3: scaledown.AwaitsLogDirsResponse}},
			{at: 45 * s, observe: dead(3), want: confirm},
			{at: 75 * s, observe: dead(3), want: gone},
		},
		"a broker whose pod is not ready answers and is cordoned": {
			{at: 0, observe: both(unready(3), cordoned(3)), want: confirm},
			{at: 5 * s, observe: both(unready(3), cordoned(3)), want: confirm},
			{at: 10 * s, observe: both(unready(3), cordoned(3)), want: gone},
		},
		"a broker that is not registered and holds nothing": {
			{at: 0, observe: both(unregistered(3), noPod(3), silent(3)), want: confirm},
			{at: 30 * s, observe: both(unregistered(3), noPod(3), silent(3)), want: gone},
		},
		"a broker that is not registered may hold replicas nevertheless": {
			{at: 0, observe: both(unregistered(3), silent(3), holds(3)), want: drain, drain: []int32{3}},
		},
		"a broker that registers meanwhile has to be cordoned": {
			{at: 0, observe: both(unregistered(3), silent(3)), want: confirm},
			{at: 30 * s, observe: nothing, want: awaits{3: scaledown.AwaitsCordon}},
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			tell(t, story, removing(3))
		})
	}
}

// tell runs the steps of a scenario, passing the memory from one decision to the next as the controller does.
func tell(t *testing.T, story []step, always ...change) {
	t.Helper()
	var memory scaledown.Evidence
	for i, step := range story {
		in := input(always...)
		in.Observed.At = start.Add(step.at)
		in.PreviousEvidence = memory
		step.observe(&in)
		d := scaledown.Decide(in)
		if diff := cmp.Diff(step.want, awaited(d)); diff != "" {
			t.Fatalf("step %d: held (-want +got):\n%s", i, diff)
		}
		if diff := cmp.Diff(step.drain, d.Drain, cmpopts.EquateEmpty()); diff != "" {
			t.Fatalf("step %d: drain (-want +got):\n%s", i, diff)
		}
		memory = d.Memory
	}
}

func awaited(d scaledown.Decision) awaits {
	of := awaits{}
	for _, h := range d.Held {
		of[h.ID] = h.Awaits
	}
	return of
}

// Scenarios in which several brokers are removed.
func TestScaleDownOfSeveralBrokersWaitsUntilAllAreEmpty(t *testing.T) {
	t.Parallel()
	const s = time.Second
	confirm, drain, cordon := scaledown.AwaitsConfirmation, scaledown.AwaitsDrain, scaledown.AwaitsCordon
	c := cordoned(3, 4)
	for name, story := range map[string][]step{
		"one empty long before the other": {
			{at: 0, observe: holds(4), want: awaits{3: cordon, 4: drain}, drain: []int32{3, 4}},
			{at: 5 * s, observe: both(c, holds(4)), want: awaits{3: confirm, 4: drain}, drain: []int32{3, 4}},
			{at: 10 * s, observe: both(c, holds(4)), want: awaits{3: confirm, 4: drain}, drain: []int32{3, 4}},
			{at: 15 * s, observe: both(c, holds(4)), want: awaits{4: drain}, drain: []int32{3, 4}},
			{at: 20 * s, observe: c, want: awaits{4: confirm}},
			{at: 25 * s, observe: c, want: awaits{}},
		},
		"a broker that stays after all and goes later restarts the wait": {
			{at: 0, observe: c, want: awaits{3: confirm, 4: confirm}},
			{at: 5 * s, observe: c, want: awaits{3: confirm, 4: confirm}},
			{at: 8 * s, observe: both(c, removing(4)), want: awaits{4: confirm}},
			{at: 10 * s, observe: c, want: awaits{3: confirm}},
			{at: 15 * s, observe: c, want: awaits{3: confirm}},
			{at: 20 * s, observe: c, want: awaits{}},
		},
		"another broker goes mid-way": {
			{at: 0, observe: both(c, removing(4)), want: awaits{4: confirm}},
			{at: 5 * s, observe: both(c, removing(4)), want: awaits{4: confirm}},
			{at: 10 * s, observe: both(c, removing(2, 4)), want: awaits{2: drain}, drain: []int32{2, 4}},
		},
		"a node that loses its role is guarded like one that goes": {
			{at: 0, observe: both(c, removing(4), losingRole(3)), want: awaits{3: confirm, 4: confirm}},
			{at: 5 * s, observe: both(c, removing(4), losingRole(3)), want: awaits{3: confirm, 4: confirm}},
			{at: 10 * s, observe: both(c, removing(4), losingRole(3), holds(3)), want: awaits{3: drain}, drain: []int32{3, 4}},
		},
		"what leaves already blocks nobody, and is drained when a replica is created on it late": {
			{at: 0, observe: both(c, removing(3), leaving(4)), want: awaits{3: confirm}},
			{at: 5 * s, observe: both(c, removing(3), leaving(4)), want: awaits{3: confirm}},
			{at: 10 * s, observe: both(c, removing(3), leaving(4), holds(4)), want: awaits{}, drain: []int32{3, 4}},
			{at: 15 * s, observe: both(c, removing(3, 4)), want: awaits{4: confirm}},
			{at: 20 * s, observe: both(c, removing(3, 4)), want: awaits{}},
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			tell(t, story)
		})
	}
}

func TestBrokersBeingRemovedAreCordonedAndDrainedIfAnyHasReplicas(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		in         scaledown.Input
		wantCordon []int32
		wantHeld   []int32
		wantDrain  []int32
		wantAgain  time.Duration
	}{
		"nothing goes":                      {in: input(removing(), holds(3))},
		"all that goes is cordoned":         {in: input(losingRole(1), leaving(0)), wantCordon: []int32{0, 1, 3, 4}, wantHeld: []int32{1, 3, 4}, wantDrain: []int32{0, 1, 3, 4}, wantAgain: 5 * time.Second},
		"an ID given twice is one":          {in: input(removing(4, 3, 3), leaving(3)), wantCordon: []int32{3, 4}, wantHeld: []int32{3, 4}, wantAgain: 5 * time.Second},
		"the guard is lifted":               {in: input(skip, holds(3), losingRole(1), leaving(2))},
		"only what leaves is left":          {in: input(removing(), leaving(3)), wantCordon: []int32{3}, wantAgain: 5 * time.Second},
		"checks at the configured interval": {in: input(func(in *scaledown.Input) { in.Interval = time.Second }), wantCordon: []int32{3, 4}, wantHeld: []int32{3, 4}, wantAgain: time.Second},
		"a moving replica is to drain":      {in: input(target(4)), wantCordon: []int32{3, 4}, wantHeld: []int32{3, 4}, wantDrain: []int32{3, 4}, wantAgain: 5 * time.Second},
		"unseen partitions drain no one":    {in: input(holds(3), unobservedPartitions), wantCordon: []int32{3, 4}, wantHeld: []int32{3, 4}, wantAgain: 5 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			d := scaledown.Decide(tc.in)
			var held []int32
			for _, h := range d.Held {
				held = append(held, h.ID)
			}
			got := []any{d.Cordon, held, d.Drain, d.RequeueAfter}
			want := []any{tc.wantCordon, tc.wantHeld, tc.wantDrain, tc.wantAgain}
			if diff := cmp.Diff(want, got, cmpopts.EquateEmpty()); diff != "" {
				t.Errorf("cordon, held, drain, requeue (-want +got):\n%s", diff)
			}
		})
	}
}

func TestScaleDownIsRequeuedToVerifyThatABrokerStaysEmpty(t *testing.T) {
	t.Parallel()
	in := input(cordoned(3), removing(3))
	for _, tc := range []struct{ at, want time.Duration }{
		{0, 5 * time.Second}, {2 * time.Second, 5 * time.Second}, {6 * time.Second, time.Second}, {7 * time.Second, 5 * time.Second},
	} {
		in.Observed.At = start.Add(tc.at)
		d := scaledown.Decide(in)
		if d.RequeueAfter != tc.want {
			t.Errorf("at %v: observations again after %v, want %v", tc.at, d.RequeueAfter, tc.want)
		}
		in.PreviousEvidence = d.Memory
	}
}

func TestIntervalForConfirmingThatABrokerIsEmptyIsConfigurable(t *testing.T) {
	t.Parallel()
	short := func(in *scaledown.Input) { in.Interval, in.UncordonedInterval = time.Second, 3*time.Second }
	confirm := awaits{3: scaledown.AwaitsConfirmation}
	tell(t, []step{
		{at: 0, observe: cordoned(3), want: confirm},
		{at: 1 * time.Second, observe: cordoned(3), want: confirm},
		{at: 2 * time.Second, observe: cordoned(3), want: awaits{}},
		{at: 3 * time.Second, observe: dead(3), want: confirm},
		{at: 5 * time.Second, observe: dead(3), want: confirm},
		{at: 6 * time.Second, observe: dead(3), want: awaits{}},
	}, short, removing(3))
}
