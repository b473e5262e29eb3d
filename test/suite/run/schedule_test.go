package main

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sluice-kafka/sluice/test/suite"
)

func TestJobsShareTheMachineAsTheirTraitsSay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		traits := []suite.Trait{"", "", suite.Heavy, suite.Heavy, suite.Heavy, suite.Alone, suite.StartsFirst}
		start, startMinutes := time.Now(), make([]float64, len(traits))
		var jobs []*job
		for i, trait := range traits {
			jobs = append(jobs, &job{[]suite.Trait{trait}, func() error {
				startMinutes[i] = time.Since(start).Minutes()
				<-time.After(time.Minute)
				return nil
			}})
		}
		must(t, schedule(t.Context(), jobs, 4))
		if want := []float64{1, 2, 1, 1, 2, 0, 1}; !slices.Equal(startMinutes, want) {
			t.Errorf("the jobs started in the minutes %v, want %v", startMinutes, want)
		}
	})
}
