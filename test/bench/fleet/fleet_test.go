package main

import (
	"io"
	"slices"
	"testing"
	"time"
)

func TestEveryClusterHasOneRoleAndAQuarterHang(t *testing.T) {
	for size := minClusters; size <= 500; size++ {
		clusters := make([]*fakeKafka, size)
		for i := range clusters {
			clusters[i] = &fakeKafka{}
		}
		r := assignRoles(clusters)
		all := slices.Concat(r.hanging, r.offline, r.firstDrained, r.secondDrained, r.undisturbed)
		if len(all) != size || slices.ContainsFunc(clusters, func(k *fakeKafka) bool { return !slices.Contains(all, k) }) {
			t.Errorf("%d clusters: the roles do not have each cluster once", size)
		}
		if len(r.hanging) != (size+2)/4 || len(r.offline) == 0 || len(r.undisturbed) == 0 || size >= 50 && len(r.offline) != sampleSize {
			t.Errorf("%d clusters: %d hang, %d are in a sample, and %d are undisturbed", size, len(r.hanging), len(r.offline), len(r.undisturbed))
		}
	}
}

func TestIntervalsSkipConfirmationsAndCountAnOverdueCheck(t *testing.T) {
	at := func(second int64) time.Time { return time.Unix(second, 0) }
	checks := []time.Time{at(0), at(31), at(36), at(66)}
	for end, want := range map[int64]times{
		70:  {31 * time.Second, 30 * time.Second},
		166: {31 * time.Second, 30 * time.Second, 100 * time.Second},
	} {
		if got := intervals(checks, at(end)); !slices.Equal(got, want) {
			t.Errorf("until second %d: got %v, want %v", end, []time.Duration(got), []time.Duration(want))
		}
	}
}

func TestBenchmarkFailsIfAGoalIsMissed(t *testing.T) {
	measured := func(size int) *fleet {
		usual := times{checkInterval, checkInterval, checkInterval}
		d := delays{firstCheck: usual, offlineReport: usual, brokerEmpty: usual, drainFinished: usual, betweenChecks: usual}
		cpu := time.Duration(size) * time.Millisecond
		return &fleet{
			size: size, memoryLimit: 512 << 20, withoutHanging: d, withHanging: d,
			cost: cost{startCPU: cpu, restCPU: cpu, requests: map[string]float64{"get configmaps": 4}},
		}
	}
	check := func(large *fleet) error {
		return checkGoals(io.Discard, options{parts: []string{partRest, partHanging}}, []*fleet{measured(50), large})
	}
	if err := check(measured(500)); err != nil {
		t.Fatalf("all goals are met, but: %v", err)
	}
	for name, spoil := range map[string]func(*fleet){
		"one report is slow": func(f *fleet) { f.withHanging.offlineReport = times{checkInterval, checkInterval, 2 * checkInterval} },
		"no drain ends":      func(f *fleet) { f.withHanging.brokerEmpty, f.withoutHanging.brokerEmpty = times{never}, times{never} },
		"checks are always rare": func(f *fleet) {
			f.withHanging.betweenChecks, f.withoutHanging.betweenChecks = times{time.Minute}, times{time.Minute}
		},
		"too much memory":          func(f *fleet) { f.withHanging.peakMemory = 513 << 20 },
		"too many requests":        func(f *fleet) { f.cost.requests["list pods"] = 2 },
		"the start grows too fast": func(f *fleet) { f.cost.startCPU *= 2 },
		"the rest grows too fast":  func(f *fleet) { f.cost.restCPU *= 2 },
	} {
		large := measured(500)
		spoil(large)
		if check(large) == nil {
			t.Errorf("%s, but the benchmark passes", name)
		}
	}
}
