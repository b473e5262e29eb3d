// Package kafkaannotations parses the rebalance annotations of a Kafka resource. In a cluster that Strimzi runs, users set
// them to request, approve, throttle and pause a rebalance. The annotation that demotes brokers applies to any cluster. Both
// the admission rules and the controllers use this package.
package kafkaannotations

import (
	"fmt"
	"regexp"
	"strings"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/rebalance/executor"
	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
	"github.com/sluice-kafka/sluice/internal/words"
)

// Names are the annotations that Parse reads.
var Names = []string{
	apiv1.AnnotationRebalanceRequest, apiv1.AnnotationRebalanceApprove, apiv1.AnnotationReplicationThrottle, apiv1.AnnotationPauseRebalance,
}

// Values are the parsed annotations. The field of a missing, empty or invalid annotation is zero.
type Values struct {
	// Request is the text of the annotation that requests a rebalance, even if it is invalid. Operation is what it asks for.
	Request   string
	Operation placement.Operation
	// Approved is the ID of the proposal that the user has approved.
	Approved string
	// Throttle is the replication throttle, in bytes per second for each broker.
	Throttle int64
	Paused   bool
}

// Problem describes an annotation with an invalid value.
type Problem struct {
	Annotation string
	// Message says what is wrong, and how to fix it.
	Message string
}

// String returns the message, prefixed with the name of the annotation.
func (p Problem) String() string { return fmt.Sprintf("annotation %s: %s", p.Annotation, p.Message) }

// Parse reads the annotations of a Kafka.
func Parse(annotations map[string]string) (v Values, problems []Problem) {
	for _, name := range Names {
		if text := annotations[name]; text != "" {
			if err := v.parseAnnotation(name, text); err != nil {
				problems = append(problems, Problem{Annotation: name, Message: err.Error()})
			}
		}
	}
	return v, problems
}

var proposalIDPattern = regexp.MustCompile(`^p-[0-9a-f]{16}$`)

func (v *Values) parseAnnotation(name, text string) (err error) {
	switch name {
	case apiv1.AnnotationRebalanceRequest:
		v.Request = words.CutEnd(text, maxRequestLength)
		v.Operation, err = parseRequest(text)
	case apiv1.AnnotationRebalanceApprove:
		if !proposalIDPattern.MatchString(text) {
			return fmt.Errorf("%.30q is not the ID of a proposal: copy proposalId from the ConfigMap <kafka>-sluice-rebalance", text)
		}
		v.Approved = text
	case apiv1.AnnotationReplicationThrottle:
		if v.Throttle, err = executor.ParseRate(text); err != nil {
			return fmt.Errorf("%.30q is not a throttle: %w", text, err)
		}
	case apiv1.AnnotationPauseRebalance:
		v.Paused = strings.EqualFold(text, "true")
		if !v.Paused && !strings.EqualFold(text, "false") {
			return fmt.Errorf(`%.30q is neither "true" nor "false": write one of them`, text)
		}
	}
	return err
}

// maxRequestLength limits the length of a rebalance request, because status messages quote it.
const maxRequestLength = 100

// parseRequest parses a rebalance request, which is one of these:
//   - "full" balances all brokers.
//   - "leaders" balances only the leaders, and copies no data.
//   - "relieve" moves just enough replicas to bring the fullest disks below the disk usage limit.
//   - "relieve:70%" does the same with a limit of 70%.
//
// Any text after an @ is ignored. Users change that text to request the same rebalance again.
func parseRequest(text string) (placement.Operation, error) {
	if len(text) > maxRequestLength {
		return placement.Operation{}, fmt.Errorf("%d bytes are too many: write %d at most", len(text), maxRequestLength)
	}
	request, _, _ := strings.Cut(text, "@")
	switch mode, limit, hasLimit := strings.Cut(request, ":"); {
	case request == "full":
		return placement.Operation{Mode: placement.Full}, nil
	case request == "leaders":
		return placement.Operation{Mode: placement.BalanceLeaders}, nil
	case request == "relieve":
		return placement.Operation{Mode: placement.RelieveDisks}, nil
	case mode == "relieve" && hasLimit:
		diskLimit, err := placement.ParsePercent(limit)
		if err != nil {
			return placement.Operation{}, err
		}
		return placement.Operation{Mode: placement.RelieveDisks, DiskLimit: diskLimit}, nil
	}
	return placement.Operation{}, fmt.Errorf("%.30q is not a request: write full, leaders, relieve or relieve:70%%; to ask again, add any text after an @, as in full@2", text)
}
