package reconcile

import (
	"context"
	"sync"
	"time"

	"k8s.io/client-go/openapi"
	"k8s.io/utils/clock"
	ctrl "sigs.k8s.io/controller-runtime"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/kube/served"
	"github.com/sluice-kafka/sluice/internal/topic/batch"
	"github.com/sluice-kafka/sluice/internal/topic/topicplan"
)

// Names of the status fields that Strimzi's CRD does not have. Every CRD that Sluice can use has replicasChange: Sluice needs
// the API version v1, which Strimzi added in 0.49, and that field dates from 0.41 (Strimzi's CHANGELOG).
const (
	fieldPartitions = "partitions"
	fieldReplicas   = "replicas"
)

const (
	// SchemaInterval is how often the schema is read without a specific reason: the CRD may have
	// been replaced by one with more fields.
	SchemaInterval = 10 * time.Minute
	// schemaTimeout limits one read.
	schemaTimeout = 30 * time.Second
)

// StatusSchema knows which fields of a topic's status the API server keeps. The API server drops fields that the CRD does not
// have, and the installed CRD may be Strimzi's. If Sluice wrote such a field, the status would never match, and would be
// written again in every reconciliation.
type StatusSchema struct {
	// documents are the API server's OpenAPI v3 documents by path.
	documents openapi.ClientWithContext
	clock     clock.Clock
	recheck   chan struct{}
	// location is the URL of the last document read, which includes a hash of its content. It needs no lock, because only one
	// goroutine at a time calls Read.
	location string
	failures int

	mu     sync.Mutex
	fields topicplan.KeptFields
}

// NewStatusSchema returns a StatusSchema that assumes no optional fields until Read is called.
func NewStatusSchema(d openapi.ClientWithContext, c clock.Clock) *StatusSchema {
	return &StatusSchema{documents: d, clock: c, recheck: make(chan struct{}, 1)}
}

// Kept returns the optional status fields that the API server keeps.
func (s *StatusSchema) Kept() topicplan.KeptFields {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.fields
}

// Recheck makes Follow read the schema immediately, which is needed after the API server has dropped a field from a status
// write.
func (s *StatusSchema) Recheck() {
	select {
	case s.recheck <- struct{}{}:
	default: // a signal is already pending
	}
}

// Follow runs until ctx is done, and keeps s up to date with the installed CRD. It waits for initialDelay before the first read,
// and then reads the schema periodically and after each call of Recheck.
func (s *StatusSchema) Follow(ctx context.Context, initialDelay time.Duration) {
	pause := initialDelay
	for {
		timer := s.clock.NewTimer(pause)
		select {
		case <-ctx.Done():
			timer.Stop()
			return
		case <-s.recheck:
			timer.Stop()
		case <-timer.C():
		}
		pause = s.Read(ctx)
	}
}

// Read reads the schema and returns how long to wait before the next time. If it cannot be read,
// the last known schema stays.
func (s *StatusSchema) Read(ctx context.Context) time.Duration {
	ctx, cancel := context.WithTimeout(ctx, schemaTimeout)
	defer cancel()
	log := ctrl.LoggerFrom(ctx).WithValues("controller", "topic")
	fields, changed, err := s.read(ctx)
	if err != nil {
		pause := batch.Backoff(s.failures)
		s.failures++
		log.Error(err, "Failed to read the schema of KafkaTopics: trying again, and writing only the status fields that all schemas have until it is known",
			"pause", pause.String())
		return pause
	}
	s.failures = 0
	if changed {
		log.Info("Read the schema of KafkaTopics", "keepsStatusPartitions", fields.Partitions, "keepsStatusReplicas", fields.Replicas)
		s.mu.Lock()
		s.fields = fields
		s.mu.Unlock()
	}
	return SchemaInterval
}

// read returns the optional status fields in the schema. Its boolean result is false if the schema document is unchanged.
func (s *StatusSchema) read(ctx context.Context) (topicplan.KeptFields, bool, error) {
	// Download the OpenAPI document that the API server serves. The result is nil if the document still has the URL s.location,
	// which changes with its content.
	document, err := served.Read(ctx, s.documents, s.location)
	if err != nil || document == nil {
		return topicplan.KeptFields{}, false, err
	}
	var topic schemaNode
	if err := document.Decode(apiv1.KindKafkaTopic, &topic); err != nil {
		return topicplan.KeptFields{}, false, err
	}
	s.location = document.Location
	status, ok := topic.Properties["status"]
	if !ok {
		status = schemaNode{Preserve: topic.Preserve}
	}
	return topicplan.KeptFields{
		Partitions: status.keepsIntegerField(fieldPartitions),
		Replicas:   status.keepsIntegerField(fieldReplicas),
	}, true, nil
}

// schemaNode is the part of a schema that decides whether a field is kept: see "Field pruning" in
// Kubernetes' documentation of CustomResourceDefinitions.
type schemaNode struct {
	Type       string                `json:"type"`
	Properties map[string]schemaNode `json:"properties"`
	Preserve   bool                  `json:"x-kubernetes-preserve-unknown-fields"`
}

// keepsIntegerField reports whether the API server stores an integer that is written to the named field. It returns false if
// the schema gives the field another type, because the API server would then refuse the whole write.
func (n schemaNode) keepsIntegerField(field string) bool {
	if f, ok := n.Properties[field]; ok {
		return f.Type == "integer" || f.Type == "number" || f.Type == "" && f.Preserve
	}
	return n.Preserve
}
