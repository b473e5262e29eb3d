package validate

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"runtime"
	"slices"

	"golang.org/x/sync/errgroup"

	"github.com/sluice-kafka/sluice/internal/cluster/facts"
	"github.com/sluice-kafka/sluice/internal/topic/policy"
	"github.com/sluice-kafka/sluice/internal/validation"
	"github.com/sluice-kafka/sluice/internal/validation/fields"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

// Request describes what to validate.
type Request struct {
	// Files are the files to validate. A file that is listed twice is read once.
	Files []File
	// Old are the previous versions of the files. If Old is nil, manifests are checked as updates to the objects in Cluster, or
	// else as new objects.
	Old []File
	// OtherFiles and OldOtherFiles are the remaining files in the folders of Files and Old. They are not validated, and the report
	// only says which of them have changed, and which subfolders have manifests that were not read.
	OtherFiles, OldOtherFiles []File
	// Namespace is the default for objects without a namespace.
	Namespace string
	// Cluster is the live Kubernetes cluster, or nil if none is used.
	Cluster Cluster
	// Kafka is the running cluster to compare topics with; nil if there is none.
	Kafka *Kafka
	// Rules are the operator's settings that affect the rules.
	Rules rule.Options
	// Policies are the organization's own rules for topics.
	Policies policy.Set
	// ExternalClusters are the names of the clusters that have no Kafka resource.
	ExternalClusters []string
	// WarnOnly validates as the webhooks do in warn-only mode.
	WarnOnly bool
	// Progress, if set, is told the total number of steps, which is two per file, and then each completed step. It is called from
	// several goroutines.
	Progress Progress
}

// Progress receives progress updates from Run.
type Progress interface {
	Start(steps int)
	Step()
}

// Run reads and validates the files of a request. Mistakes in manifests are messages in the report, not errors. An error means
// that a file or the cluster could not be read. The report then covers the remaining files, and is nil only if nothing could be
// validated.
func Run(ctx context.Context, req Request) (*Report, error) {
	files, oldFiles := distinctFiles(req.Files), distinctFiles(req.Old)
	if req.Progress != nil {
		req.Progress.Start(2 * len(files))
	}
	// To save memory, KafkaTopics are reduced to stubs with few fields until they are validated. That is not done if a Kubernetes
	// cluster is used, because the comparison with the schema of its CRDs needs the complete objects.
	contents, readErr := readAll(ctx, files, req, req.Cluster == nil)
	oldContents, oldReadErr := readAll(ctx, oldFiles, Request{Namespace: req.Namespace}, false)
	if err := cmp.Or(interruptionError(ctx), oldReadErr); err != nil {
		return nil, err
	}
	var manifests []*manifest
	report := &Report{Skipped: map[string]int{}}
	factsInFiles := map[objectKey]facts.Cluster{}
	for i, c := range contents {
		if files[i].SkipMessage == nil {
			report.Files++
		}
		manifests = append(manifests, c.manifests...)
		maps.Copy(factsInFiles, c.facts)
		report.Messages = append(report.Messages, c.messages...)
		for category, n := range c.skipped {
			report.Skipped[category] += n
		}
	}
	incomplete, note := summarizePartlyChecked(contents)
	report.PartlyCheckedByReason, report.Messages = incomplete, slices.Concat(report.Messages, note, noteOldVersions(manifests),
		noteRemovedKinds(report.Skipped), noteOversizedOldFiles(oldContents), noteSkippedSubfolders(req))
	live, err := readCluster(ctx, req.Cluster, manifests)
	if err != nil {
		return nil, err
	}
	report.Messages = append(report.Messages, live.messages...)
	maps.Copy(live.facts, factsInFiles)
	pairWithOldVersions(manifests, oldContents, live, req.Old != nil)
	notes, err := readSchemasAndOldObjects(ctx, req.Cluster, manifests, req.Old != nil)
	if err != nil {
		return nil, err
	}
	report.Messages = append(report.Messages, notes...)
	if err := detectMissingCertManager(&req.Rules, req.Cluster, manifests); err != nil {
		return nil, err
	}
	s := newObjectSet(manifests, asRelatedObjects(manifests), live)
	s.policies.all = req.Policies
	// A revision is one version of the whole set of files: either before the change (--old) or after it.
	oldRevision, newRevision := buildRevisions(oldFiles, oldContents, files, contents)
	removals := findRemovals(oldRevision, newRevision)
	if s.liveKafka, notes, err = readKafka(ctx, req, slices.Concat(manifests, removals.removedTopics())); err != nil {
		return nil, err
	}
	report.Messages = slices.Concat(report.Messages, notes, s.policies.warnAboutSkippedPolicies(manifests),
		validateAll(ctx, contents, s, req), removals.messages(s, req))
	report.Messages = append(report.Messages,
		slices.Concat(s.policies.suggestExternalClusterFlag(), noteUncomparedFiles(ctx, oldRevision, newRevision, req))...)
	// Each message about a change that deletes records gets the number of these records, as counted in the running Kafka.
	s.liveKafka.addLostRecordCounts(ctx, report.Messages)
	if err := interruptionError(ctx); err != nil {
		return nil, err
	}
	missing, err := warnAboutMissingReferences(ctx, req.Cluster, manifests, s)
	report.Messages = append(report.Messages, missing...)
	report.Objects = slices.Grow(report.Objects, len(manifests))
	for _, m := range manifests {
		report.Objects = append(report.Objects, m.asObject())
	}
	report.sort(slices.Concat(oldFiles, files))
	return report, errors.Join(readErr, err)
}

// ErrInterrupted means that the validation was canceled, for example by Ctrl-C.
var ErrInterrupted error = interruption{}

type interruption struct{}

func (interruption) Error() string { return "interrupted before all manifests were checked" }
func (interruption) Unwrap() error { return context.Canceled }

func interruptionError(ctx context.Context) error {
	if errors.Is(ctx.Err(), context.Canceled) {
		return ErrInterrupted
	}
	return ctx.Err()
}

// distinctFiles removes the files whose name has occurred earlier in the list.
func distinctFiles(files []File) []File {
	seen := map[string]bool{}
	return slices.DeleteFunc(slices.Clone(files), func(f File) bool {
		isDuplicate := seen[f.Name]
		seen[f.Name] = true
		return isDuplicate
	})
}

// readAll reads files concurrently. A file that cannot be read does not keep the other files from being read.
func readAll(ctx context.Context, files []File, req Request, shouldReduceTopics bool) ([]fileContent, error) {
	contents, errs := make([]fileContent, len(files)), make([]error, len(files))
	forEachParallel(ctx, len(files), func(i int) {
		contents[i], errs[i] = readFile(ctx, files[i], req.Namespace, shouldReduceTopics)
		advanceProgress(req.Progress)
	})
	markPatchesAndPatchedFields(files, contents)
	// The Kubernetes test tools kuttl and Chainsaw describe an expected state with manifests that lack most fields.
	markTestAssertions(files, contents)
	return contents, errors.Join(errs...)
}

func advanceProgress(p Progress) {
	if p != nil {
		p.Step()
	}
}

// validateAll validates all files concurrently, and returns the messages in the order of the manifests.
func validateAll(ctx context.Context, contents []fileContent, s *objectSet, req Request) []Message {
	messagesByFile, ambiguousLookups := make([][]Message, len(contents)), make([][]*relatedLookup, len(contents))
	forEachParallel(ctx, len(contents), func(i int) {
		messagesByFile[i], ambiguousLookups[i] = validateFile(ctx, contents[i].manifests, s, req)
		advanceProgress(req.Progress)
	})
	ambiguous := ambiguities{}
	for _, l := range slices.Concat(ambiguousLookups...) {
		ambiguous.add(l)
	}
	return append(slices.Concat(messagesByFile...), ambiguous.notes(s)...)
}

// validateFile validates the manifests of one file. It returns their messages, and the lookups that found several definitions of
// a related object, such as a topic's Kafka, and could not choose between them.
func validateFile(ctx context.Context, manifests []*manifest, s *objectSet, req Request) ([]Message, []*relatedLookup) {
	batches := inBatches(manifests)
	messagesByBatch, ambiguousLookups := make([][]Message, len(batches)), make([][]*relatedLookup, len(batches))
	forEachParallel(ctx, len(batches), func(i int) {
		for j, m := range batches[i] {
			messages, l := validateOne(m, s, req)
			if messagesByBatch[i] = append(messagesByBatch[i], messages...); len(l.ambiguousKeys) > 0 && !m.mayLackFields() {
				ambiguousLookups[i] = append(ambiguousLookups[i], l)
			}
			if j+1 == len(batches[i]) || batches[i][j+1].doc != m.doc {
				m.doc.tree = nil
			}
		}
	})
	return slices.Concat(messagesByBatch...), slices.Concat(ambiguousLookups...)
}

// inBatches splits manifests into batches that are validated in parallel. The manifests of one YAML document, such as the items
// of a list, stay in the same batch, because a document is not safe for concurrent use.
func inBatches(manifests []*manifest) (batches [][]*manifest) {
	for len(manifests) > 0 {
		n := min(batchSize, len(manifests))
		for n < len(manifests) && manifests[n].doc == manifests[n-1].doc {
			n++
		}
		batches, manifests = append(batches, manifests[:n]), manifests[n:]
	}
	return batches
}

// forEachParallel calls do for 0 to n−1 in parallel on all CPUs. It starts no more calls once ctx is done.
func forEachParallel(ctx context.Context, n int, do func(i int)) {
	if n == 1 && ctx.Err() == nil {
		do(0)
		return
	}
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

// validateOne returns all messages for one manifest. usedLookup is the object that searched for the manifest's related
// objects, such as a topic's Kafka. Its field ambiguousKeys names the related objects that have several definitions.
func validateOne(m *manifest, s *objectSet, req Request) (messages []Message, usedLookup *relatedLookup) {
	l := &relatedLookup{set: s, subject: m, externalClusters: req.ExternalClusters}
	// For a KafkaTopic, m.object may be a stub with few fields, to save memory. object is always complete.
	object := m.restoreObject()
	defer m.releaseRestoredObject()
	schemaFindings := m.schemaFindings(l)
	if m.object == nil {
		schemaFindings = slices.DeleteFunc(schemaFindings, m.repeatsWrongTypeFinding)
		return m.messages(m.dropUnreliableFindings(slices.Concat(m.loadFindings, schemaFindings))), l
	}
	if m.oldIsAmbiguous {
		messages = append(messages, m.note("several old manifests define this object, so its previous version is unclear, and it was checked as a new object: "+
			"give the previous version in --old the same file name as this manifest"))
	}
	if m.oldUnreadable {
		messages = append(messages, m.note("the old manifest is invalid, so it is unknown whether this change deletes records: pass --kube-context with --cluster, or --bootstrap-server, to compare the new manifest with the topic in Kafka"))
	}
	// The error can be ignored, because relatedLookup works in memory and never fails. Unreadable files have been reported
	// already.
	related, _ := validation.FindRelated(context.Background(), l, object, m.old)
	related.OutsideOfAdmission = true
	req.Rules.FindNewer = func() map[string]bool { return fields.FindNewer(m.schemaCheck.object, m.schemaCheck.installedSchema) }
	result := validation.Validate(object, m.old, related, req.Rules).WithSchemaFindings(schemaFindings)
	if m.file != "" {
		result = allowEmptyConfigs(result).With(checkGitOpsAnnotations(m, object, related))
	}
	if req.WarnOnly {
		result, _ = validation.WarnOnly(result)
	} else {
		// A topic that passes the policies here may still be refused by the admission webhook if its cluster is external (has no
		// Kafka resource). Record such a topic, so that suggestExternalClusterFlag can add a note to the report.
		s.policies.recordIfRefusedAsExternal(m, object, related, req.Rules, result)
	}
	return append(messages, m.messages(m.dropUnreliableFindings(slices.Concat(m.loadFindings, result.Refusals, result.Warnings)))...), l
}
