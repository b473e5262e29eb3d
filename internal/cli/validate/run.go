package validate

import (
	"context"
	"errors"
	"maps"
	"runtime"
	"slices"

	"golang.org/x/sync/errgroup"

	"github.com/sluice-kafka/sluice/internal/cluster/facts"
	"github.com/sluice-kafka/sluice/internal/validation"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

// Request is what to validate.
type Request struct {
	// Files of the manifests. Two of one name are read once.
	Files []File
	// Old are the files of which the manifests are updates; nil where all of them
	// are new, or the cluster knows better.
	Old []File
	// Namespace of objects that name none.
	Namespace string
	// Cluster is the live one; nil where nothing is known of one.
	Cluster Cluster
	// Rules are the operator's choices.
	Rules rule.Options
	// ExternalClusters are the names of the clusters that have no Kafka resource.
	ExternalClusters []string
	// WarnOnly validates as the webhooks do in warn-only mode.
	WarnOnly bool
	// Progress receives the number of steps, of which each file takes two, and
	// every completed step. It is called from several goroutines.
	Progress Progress
}

// Progress is shown while a run goes on.
type Progress interface {
	Start(steps int)
	Step()
}

// Run reads, validates and reports. An error means that something could not be
// read; the report then covers the rest, and is nil only where nothing could be
// validated.
func Run(ctx context.Context, req Request) (*Report, error) {
	files := distinct(req.Files)
	if req.Progress != nil {
		req.Progress.Start(2 * len(files))
	}
	contents, unread := readAll(ctx, files, req)
	olds, oldUnread := readAll(ctx, distinct(req.Old), Request{Namespace: req.Namespace})
	if err := errors.Join(ctx.Err(), oldUnread); err != nil {
		return nil, err
	}
	var manifests []*manifest
	report := &Report{Files: len(files), Skipped: map[string]int{}}
	published := map[key]facts.Cluster{}
	for _, c := range contents {
		manifests = append(manifests, c.manifests...)
		maps.Copy(published, c.facts)
		report.Messages = append(report.Messages, c.messages...)
		for what, n := range c.skipped {
			report.Skipped[what] += n
		}
	}
	report.Messages = append(report.Messages, noteOldVersions(manifests)...)
	live, err := readCluster(ctx, req.Cluster, manifests)
	if err != nil {
		return nil, err
	}
	report.Messages = append(report.Messages, live.messages...)
	maps.Copy(live.facts, published)
	pair(manifests, olds, live, req.Old != nil)
	notes, err := askCluster(ctx, req.Cluster, manifests, req.Old != nil)
	if err != nil {
		return nil, err
	}
	report.Messages = append(report.Messages, notes...)
	if err := addCertManager(&req.Rules, req.Cluster, manifests); err != nil {
		return nil, err
	}
	s := newSet(manifests, live)
	report.Messages = append(report.Messages, validateAll(ctx, contents, s, req)...)
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	missing, err := missingReferences(ctx, req.Cluster, manifests, s)
	report.Messages = append(report.Messages, missing...)
	for _, m := range manifests {
		report.Objects = append(report.Objects, m.asObject())
	}
	report.sort(files)
	return report, errors.Join(unread, err)
}

// distinct leaves out what was given twice.
func distinct(files []File) []File {
	seen := map[string]bool{}
	return slices.DeleteFunc(slices.Clone(files), func(f File) bool {
		again := seen[f.Name]
		seen[f.Name] = true
		return again
	})
}

// readAll reads files side by side. One that cannot be read does not stand in
// the way of the others.
func readAll(ctx context.Context, files []File, req Request) ([]content, error) {
	contents, errs := make([]content, len(files)), make([]error, len(files))
	each(ctx, len(files), func(i int) {
		data, err := files[i].read()
		if err != nil {
			errs[i] = err
		} else {
			contents[i] = read(files[i], data, req.Namespace)
		}
		advance(req.Progress)
	})
	return contents, errors.Join(errs...)
}

func advance(p Progress) {
	if p != nil {
		p.Step()
	}
}

// validateAll keeps the order of the manifests.
func validateAll(ctx context.Context, contents []content, s *set, req Request) []Message {
	said, left := make([][]Message, len(contents)), make([][]*lookup, len(contents))
	each(ctx, len(contents), func(i int) {
		for _, m := range contents[i].manifests {
			messages, l := validateOne(m, s, req)
			said[i], left[i] = append(said[i], messages...), append(left[i], l)
		}
		advance(req.Progress)
	})
	u := unsettled{}
	for _, l := range slices.Concat(left...) {
		u.add(l)
	}
	return append(slices.Concat(said...), u.notes(s)...)
}

// each calls do for 0 to n−1 on all processors until ctx is done.
func each(ctx context.Context, n int, do func(i int)) {
	var g errgroup.Group
	g.SetLimit(runtime.GOMAXPROCS(0))
	for i := range n {
		if ctx.Err() != nil {
			break
		}
		g.Go(func() error {
			do(i)
			return nil
		})
	}
	_ = g.Wait() // do returns no error
}

// validateOne says everything that there is to say of one manifest; left is what the
// rules could not know.
func validateOne(m *manifest, s *set, req Request) (messages []Message, left *lookup) {
	l := &lookup{set: s, from: m, external: req.ExternalClusters}
	unknown := m.unknownFields()
	if m.object == nil {
		unknown = slices.DeleteFunc(unknown, m.insideWrongType)
		return m.messages(slices.Concat(m.faults, unknown)), l
	}
	if m.oldUnsettled {
		messages = append(messages, m.note("several objects have this name, so it is unclear which one this updates, and it was checked as a new one: "+
			"pass the old one under the same file name"))
	}
	// Files that could not be read are reported already, so there is no error.
	related, _ := validation.FindRelated(context.Background(), l, m.object, m.old)
	result := validation.Validate(m.object, m.old, related, req.Rules).WithUnknownFields(unknown)
	if req.WarnOnly {
		result, _ = validation.WarnOnly(result)
	}
	return append(messages, m.messages(slices.Concat(m.faults, result.Refusals, result.Warnings))...), l
}
