// Package paired searches for a story in which a guard of Sluice makes the outcome worse.
//
// A story applies and deletes whole files and Helm releases. It is played with all guards, again without the protection of the
// Kafka, and again without admission. Of the records that existed at the start, the guarded run must keep all that either of
// the other runs keeps, unless the loss has an Excuse. In the guarded run, protected topics must also lose nothing,
// harmless changes must arrive, and Sluice must release the resources of a deleted Kafka and keep their topics.
//
// The webhooks and the topic controller are the real ones. The API server, the brokers, Strimzi, kubectl and Helm are models.
package paired

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/sluice-kafka/sluice/test/sequences"
	"github.com/sluice-kafka/sluice/test/sequences/inprocess"
)

// Story is a cluster with records, and what a user does to it.
type Story struct {
	// Operator manages the topics beside the Kafka.
	Operator sequences.Operator
	// Entry leads to the Kafka. Without an entry, the team's file is in the namespace of the Kafka.
	Entry *inprocess.Entry
	// RunBySluice says that Sluice runs the brokers. Otherwise Strimzi does.
	RunBySluice bool
	// DeleteClaim says that the disks are deleted with the Kafka or the pool.
	DeleteClaim bool
	// Helm says which files are Helm releases. kubectl handles the others.
	Helm map[File]bool
	// Manifests are installed at the start. kubectl acts on the manifests of a file in this order.
	Manifests []Manifest
	// Unclaimed are the topics that have no resource at the start, with their own retention, if any.
	Unclaimed map[string]Retention
	Steps     []Step
}

// File is a file of manifests, or a Helm release.
type File string

// The cluster's file has the Kafka and its pool. Both files can have topics.
const (
	ClusterFile File = "cluster"
	TeamFile    File = "team"
)

// Action is what a step does.
type Action string

// Actions of a step. Tune changes a config that deletes nothing.
const (
	Apply       Action = "apply"
	DeleteFile  Action = "delete or uninstall"
	DeleteTopic Action = "delete one topic of"
	Tune        Action = "tune one topic of"
	Wait        Action = "wait and restart the operators"
)

// Step is one thing that a user does.
type Step struct {
	Action Action
	File   File
	// Topic is the subject of DeleteTopic and Tune.
	Topic string
	// Edits are made in the file before it is applied.
	Edits []Edit
	// OnFailure is what happens to a Helm release after a refusal.
	OnFailure Undo
	// Pause is the length of a Wait, or the time before a ManualRollback.
	Pause time.Duration
	Circumstances
}

// Undo is a way to take back a release that has failed. The zero value leaves the release as it is.
type Undo string

// The ways to take back a release.
const (
	Atomic         Undo = "--rollback-on-failure"
	CleanUp        Undo = "--cleanup-on-fail"
	ManualRollback Undo = "helm rollback"
)

// Circumstances are the timing and the faults that accompany a step.
type Circumstances struct {
	// Slow gives the operators time to act after each request. Otherwise the tool is faster than they are.
	Slow bool
	// Defaults says whether the brokers get the defaults of the Kafka before the next step.
	Defaults Rollout
	// Fault begins before the step, and ends FaultLasts after it.
	Fault      Fault
	FaultLasts time.Duration
}

// Rollout is how far a change of the Kafka gets. With the zero value, it reaches the brokers.
type Rollout string

// The ways in which defaults are late. In both, the Kafka is not ready at its generation.
const (
	Unobserved Rollout = "the cluster's operator has not seen the Kafka yet"
	Rolling    Rollout = "the brokers are still being restarted"
)

// Fault is something that does not work for a while.
type Fault string

// Faults of a step.
const (
	APIReadsFail     Fault = "uncached reads from the API server fail"
	KafkaUnreachable Fault = "Kafka is unreachable"
	ConfigReadsFail  Fault = "reads of topic configs fail"
	DefaultReadsFail Fault = "reads of broker configs fail"
	OffsetReadsFail  Fault = "reads of offsets fail"
	OperatorsDown    Fault = "the topic operators are down"
)

func (s Story) everProtectsKafka() bool {
	kafka, _ := manifests(s.Manifests).find(theKafka)
	return kafka.Policy == protect ||
		slices.ContainsFunc(s.Steps, func(step Step) bool { return slices.Contains(step.Edits, Edit{theKafka, SetPolicy, protect}) })
}

// String returns the step as a line of a report.
func (s Step) String() string {
	parts := []string{strings.TrimSpace(fmt.Sprint(s.Action, " ", s.File, " ", s.Topic))}
	add := func(applies bool, text ...any) {
		if applies {
			parts = append(parts, fmt.Sprint(text...))
		}
	}
	add(len(s.Edits) > 0, s.Edits)
	add(s.OnFailure != "", "on failure: ", s.OnFailure)
	add(s.Pause > 0, "pause of ", s.Pause)
	add(s.Slow, "slowly")
	add(s.Defaults != "", s.Defaults)
	add(s.Fault != "", s.Fault, " until ", s.FaultLasts, " afterward")
	return strings.Join(parts, "; ")
}

// String describes the start and the steps.
func (s Story) String() string {
	text := fmt.Sprintf("topics beside the Kafka: %s; run by Sluice: %v; deleteClaim: %v; Helm releases: %v\nentry: %+v\nmanifests: %v\ntopics without a resource: %v",
		s.Operator, s.RunBySluice, s.DeleteClaim, s.Helm, s.Entry, s.Manifests, s.Unclaimed)
	for i, step := range s.Steps {
		text += fmt.Sprintf("\n%d. %v", i+1, step)
	}
	return text
}
