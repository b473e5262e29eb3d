package releases

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/sluice-kafka/sluice/internal/cli/validate"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

const maxObjects = 4

// Outcome is what admission has done with one release.
type Outcome struct {
	// Edits name the changes of the release.
	Edits       []string
	RunBySluice bool
	// Orders is the number of orders in which the release was applied, and RefusedOrders of those in which that was refused.
	Orders, RefusedOrders int
	Refusals              []Refusal
}

// Refusal is one reason why a step was refused.
type Refusal struct {
	Rule, Message, Object string
	Order                 []string
	IsUndo                bool
}

// Play draws releases from a seed until `sluice validate --old` passes one. It applies that release in every order, and undoes
// it each time.
func Play(ctx context.Context, seed uint64) (Outcome, error) {
	random := rand.New(rand.NewPCG(seed, 0)) //nolint:gosec // it must be reproducible
	const draws = 100
	for range draws {
		r, isSensible := randomRelease(random)
		before, beforeErr := r.before.render()
		after, afterErr := r.after.render()
		if err := errors.Join(beforeErr, afterErr); err != nil {
			return Outcome{}, err
		}
		if changed := len(after.changedFrom(before)); !isSensible || changed == 0 || changed > maxObjects {
			continue
		}
		report, err := validate.Run(ctx, validate.Request{Files: after.asFiles(), Old: before.asFiles()})
		if err != nil {
			return Outcome{}, err
		}
		if report.Count(validate.Error) == 0 {
			return r.playEveryOrder(ctx, before, after)
		}
	}
	return Outcome{}, fmt.Errorf("validate has passed none of %d releases", draws)
}

func (m manifests) asFiles() []validate.File {
	text := strings.Join(slices.Sorted(maps.Values(m)), "---\n")
	return []validate.File{validate.OneFile("release.yaml", func() (io.ReadCloser, error) { return io.NopCloser(strings.NewReader(text)), nil })}
}

func (r release) playEveryOrder(ctx context.Context, before, after manifests) (Outcome, error) {
	outcome := Outcome{Edits: r.edits, RunBySluice: r.before.RunBySluice}
	running, runningErr := before.decode()
	old, oldErr := before.decode()
	desired, desiredErr := after.decode()
	if err := errors.Join(runningErr, oldErr, desiredErr); err != nil {
		return outcome, err
	}
	if err := running.markRunning(r.before); err != nil {
		return outcome, err
	}
	for _, order := range permutations(after.changedFrom(before)) {
		c, err := startCluster(ctx, r, running)
		if err != nil {
			return outcome, err
		}
		applied, err := outcome.applyInOrder(ctx, c, order, desired, false)
		if err != nil {
			return outcome, err
		}
		if outcome.Orders++; len(applied) < len(order) {
			outcome.RefusedOrders++
		}
		if _, err := outcome.applyInOrder(ctx, c, applied, old, true); err != nil {
			return outcome, err
		}
	}
	return outcome, nil
}

// applyInOrder continues after a refusal, as kubectl and Helm do.
func (o *Outcome) applyInOrder(ctx context.Context, c cluster, order []string, desired objects, isUndo bool) (applied []string, _ error) {
	for _, id := range order {
		err := c.apply(ctx, id, desired[id])
		if status, ok := errors.AsType[*apierrors.StatusError](err); ok && rule.IsRefusal(err) {
			for _, cause := range status.ErrStatus.Details.Causes {
				name := strings.TrimSuffix(cause.Message[strings.LastIndex(cause.Message, "[")+1:], "]")
				o.Refusals = append(o.Refusals, Refusal{Rule: name, Message: cause.Message, Object: id, Order: order, IsUndo: isUndo})
			}
			continue
		}
		if err == nil && c.quickOperator {
			err = c.acknowledge(ctx)
		}
		if err != nil {
			return nil, fmt.Errorf("applying %s: %w", id, err)
		}
		applied = append(applied, id)
	}
	return applied, nil
}

func permutations(ids []string) (all [][]string) {
	if len(ids) == 1 {
		return [][]string{ids}
	}
	for i, first := range ids {
		for _, rest := range permutations(slices.Concat(ids[:i], ids[i+1:])) {
			all = append(all, append([]string{first}, rest...))
		}
	}
	return all
}
