package main

import (
	"context"
	"errors"
	"slices"

	"github.com/sluice-kafka/sluice/test/suite"
)

// job is one test on real parts, one search, or all unit tests.
type job struct {
	traits []suite.Trait
	run    func() error
}

func (j *job) has(trait suite.Trait) bool { return slices.Contains(j.traits, trait) }

// rank orders the jobs so that short ones fill the gaps at the end.
func (j *job) rank() int {
	order := []suite.Trait{suite.Alone, suite.StartsFirst, suite.Heavy}
	if i := slices.IndexFunc(order, j.has); i >= 0 {
		return i
	}
	return len(order)
}

func (j *job) fitsBeside(running []*job, limit int) bool {
	heavy := 0
	for _, other := range running {
		if j.has(suite.Alone) || other.has(suite.Alone) {
			return false
		}
		if other.has(suite.Heavy) {
			heavy++
		}
	}
	return len(running) < limit && (!j.has(suite.Heavy) || heavy < max(limit/2, 1))
}

// schedule runs up to limit jobs at a time. After ctx has ended, it starts no more, and waits for those that run.
func schedule(ctx context.Context, waiting []*job, limit int) (err error) {
	slices.SortStableFunc(waiting, func(a, b *job) int { return a.rank() - b.rank() })
	type ending struct {
		job *job
		err error
	}
	endings := make(chan ending)
	var running []*job
	for {
		next := slices.IndexFunc(waiting, func(j *job) bool { return j.fitsBeside(running, limit) })
		switch {
		case next >= 0 && ctx.Err() == nil:
			j := waiting[next]
			waiting, running = slices.Delete(waiting, next, next+1), append(running, j)
			go func() { endings <- ending{j, j.run()} }()
		case len(running) == 0:
			return err
		default:
			ended := <-endings
			running = slices.DeleteFunc(running, func(j *job) bool { return j == ended.job })
			err = errors.Join(err, ended.err)
		}
	}
}
