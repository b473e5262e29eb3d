package proposal

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
	"github.com/sluice-kafka/sluice/internal/words"
	"github.com/sluice-kafka/sluice/internal/words/textfile"
)

// Bounds of a given plan. Its proposal has to stay within those of Decode.
const (
	maxGivenBytes   = 128 << 20
	maxEntries      = 200_000
	maxEntryBytes   = 32 << 10
	maxTrafficBytes = 512 << 10
	maxReplicas     = 100
)

// Given is a plan from a file: one that Sluice printed as JSON, or an assignment in Kafka's format.
type Given struct {
	// Targets in the order of the file.
	Targets []Target
	// Reviewed is the plan that Sluice printed, with a step for each target; nil for Kafka's format.
	Reviewed *Proposal
	// Generated reports that the targets are the second half of what kafka-reassign-partitions --generate
	// printed.
	Generated bool
}

// Operation is what the plan is for.
func (g *Given) Operation() placement.Operation {
	if g.Reviewed != nil {
		return g.Reviewed.Operation
	}
	return placement.Operation{Mode: placement.Assigned}
}

// The headings that kafka-reassign-partitions prints. --generate prints both, --execute only the first.
const (
	currentHeading  = "Current partition replica assignment"
	proposedHeading = "Proposed partition reassignment configuration"
)

// LooksGiven reports whether a file is meant for ReadGiven, even if it has mistakes.
func LooksGiven(data []byte) bool {
	text := bytes.TrimSpace(textfile.Plain(data))
	return bytes.HasPrefix(text, []byte("{")) || bytes.Contains(text, []byte(proposedHeading))
}

// ReadGiven reads a plan, and refuses one that is wrong whatever the cluster is like.
func ReadGiven(r io.Reader) (*Given, error) {
	text, err := readText(r, maxGivenBytes)
	if err != nil {
		return nil, err
	}
	g := &Given{}
	if text, g.Generated, err = findJSON(text); err != nil {
		return nil, err
	}
	var kind struct{ Steps, Partitions json.RawMessage }
	if err := json.Unmarshal(text, &kind); err != nil {
		return nil, explainJSON(err, text)
	}
	switch {
	case kind.Steps != nil:
		err = g.readReviewed(text)
	case kind.Partitions != nil:
		err = g.readAssignment(text)
	default:
		err = errors.New(`it has neither "steps" nor "partitions"; ` + theFormats)
	}
	if err != nil {
		return nil, err
	}
	return g, nil
}

const theFormats = "give the output of --dry-run -o json, or the JSON of a reassignment in Kafka's format"

// readText reads a file in any encoding, up to a limit.
func readText(r io.Reader, limit int64) ([]byte, error) {
	data, err := io.ReadAll(io.LimitReader(r, limit+1))
	if err != nil {
		return nil, err
	}
	if int64(len(data)) > limit {
		return nil, fmt.Errorf("it is larger than the limit of %d MiB", limit>>20)
	}
	return textfile.Plain(data), nil
}

// findJSON returns the part of a file that has the plan. Lines keep their numbers.
func findJSON(text []byte) (plan []byte, generated bool, err error) {
	start := bytes.TrimSpace(text)
	before, after, generated := bytes.Cut(text, []byte(proposedHeading))
	switch {
	case len(start) == 0:
		return nil, false, errors.New("it is empty; " + theFormats)
	case generated && !bytes.Contains(after, []byte(proposedHeading)):
		return append(bytes.Repeat([]byte("\n"), bytes.Count(before, []byte("\n"))), after...), true, nil
	case start[0] == '{':
		return text, false, nil
	case bytes.Contains(text, []byte(currentHeading)):
		return nil, false, errors.New("it is the output of kafka-reassign-partitions, without exactly one proposed assignment; keep only the JSON that you want to run")
	case start[0] < '\t':
		return nil, false, errors.New("it is not text; if it is the plan of an interrupted rebalance, give it with --plan")
	}
	return nil, false, errors.New("it is not a JSON object; " + theFormats)
}

// explainJSON says what is wrong in the terms of the file, not in those of Go.
func explainJSON(err error, text []byte) error {
	var syntax *json.SyntaxError
	var value *json.UnmarshalTypeError
	switch {
	case errors.As(err, &syntax):
		read := text[:min(syntax.Offset, int64(len(text)))]
		if len(read) > 0 && json.Valid(read[:len(read)-1]) {
			return fmt.Errorf("line %d: more follows the JSON object; keep only one plan", 1+bytes.Count(read, []byte("\n")))
		}
		return fmt.Errorf("line %d is not valid JSON: %w", 1+bytes.Count(read, []byte("\n")), err)
	case errors.As(err, &value) && value.Field != "":
		field := value.Field[strings.LastIndex(value.Field, ".")+1:]
		return fmt.Errorf("%s has a value of the wrong type or size (%s)", words.Quote(field), words.Printable(words.CutEnd(value.Value, 40)))
	case errors.As(err, &value):
		return errors.New("it is not a JSON object")
	}
	return errors.New(words.Printable(words.CutEnd(strings.TrimPrefix(err.Error(), "json: "), 200)))
}

// decodeStrictly refuses unknown fields: one that is mistyped would silently change the plan.
func decodeStrictly(text []byte, into any) error {
	in := json.NewDecoder(bytes.NewReader(text))
	in.DisallowUnknownFields()
	if err := in.Decode(into); err != nil {
		return explainJSON(err, text)
	}
	return nil
}

// decodeList reads a list entry by entry, so that its memory is bounded and an error names the entry.
func decodeList[T any](field string, list json.RawMessage) (out []T, err error) {
	in := json.NewDecoder(bytes.NewReader(list))
	if first, _ := in.Token(); first == nil { // missing, or null
		return nil, nil
	} else if first != json.Delim('[') {
		return nil, fmt.Errorf("%q is not a list", field)
	}
	for in.More() {
		if len(out) == maxEntries {
			return nil, fmt.Errorf("%q has more than %d entries; split the plan", field, maxEntries)
		}
		var raw json.RawMessage
		var entry T
		if err = in.Decode(&raw); len(raw) > maxEntryBytes {
			err = fmt.Errorf("it is larger than the limit of %d KiB", maxEntryBytes>>10)
		} else if err == nil {
			err = decodeStrictly(raw, &entry)
		}
		if err != nil {
			return nil, fmt.Errorf("entry %d of %q: %w", len(out)+1, field, err)
		}
		out = append(out, entry)
	}
	return out, nil
}

func (g *Given) readAssignment(text []byte) error {
	// Kafka takes a file without a version, too.
	file := struct {
		Version    int             `json:"version"`
		Partitions json.RawMessage `json:"partitions"`
	}{Version: 1}
	if err := json.Unmarshal(text, &file); err != nil {
		return explainJSON(err, text)
	}
	if file.Version != 1 {
		return fmt.Errorf(`"version" is %d; Kafka's format has version 1`, file.Version)
	}
	entries, err := decodeList[kafkaEntry]("partitions", file.Partitions)
	if err != nil {
		return err
	}
	if len(entries) == 0 {
		return errors.New(`"partitions" is empty; name at least one`)
	}
	for i := range entries {
		t, err := entries[i].target()
		if g.Targets = append(g.Targets, t); err != nil {
			return fmt.Errorf("%s: %w", g.entry(i), err)
		}
	}
	return g.checkTargets()
}

func (g *Given) readReviewed(text []byte) error {
	// The lists hide those of the proposal. Its throttles are those of the day of the review.
	var file struct {
		Proposal
		Steps     json.RawMessage `json:"steps"`
		LeftOut   json.RawMessage `json:"leftOut"`
		Unmet     json.RawMessage `json:"unmet"`
		Brokers   json.RawMessage `json:"brokers"`
		Throttles json.RawMessage `json:"throttles"`
		Traffic   json.RawMessage `json:"traffic"`
	}
	if err := decodeStrictly(text, &file); err != nil {
		return err
	}
	p := file.Proposal
	var errs [5]error
	p.Steps, errs[0] = decodeSteps(file.Steps)
	p.LeftOut, errs[1] = decodeList[placement.LeftOut]("leftOut", file.LeftOut)
	p.Unmet, errs[2] = decodeList[placement.Unmet]("unmet", file.Unmet)
	p.Brokers, errs[3] = decodeList[Broker]("brokers", file.Brokers)
	p.Traffic, errs[4] = decodeTraffic(file.Traffic, p.Brokers)
	if err := errors.Join(errors.Join(errs[:]...), checkOperation(p.Operation)); err != nil {
		return err
	}
	for i := range p.LeftOut {
		p.LeftOut[i].Topic, p.LeftOut[i].Why = words.Printable(p.LeftOut[i].Topic), words.Printable(p.LeftOut[i].Why)
	}
	for i := range p.Unmet {
		p.Unmet[i].Why = words.Printable(p.Unmet[i].Why)
	}
	g.Reviewed, g.Targets = &p, p.Targets()
	return g.checkTargets()
}

// decodeTraffic returns nil for a plan without traffic.
func decodeTraffic(text json.RawMessage, brokers []Broker) (t *Traffic, err error) {
	if text == nil {
		return nil, nil
	}
	if len(text) > maxTrafficBytes {
		return nil, fmt.Errorf(`"traffic" is larger than the limit of %d KiB`, maxTrafficBytes>>10)
	}
	for i := range brokers {
		for _, kind := range trafficKinds {
			if max(*kind.of(&brokers[i].Before.Traffic), *kind.of(&brokers[i].After.Traffic)) > maxEntries*maxRate {
				return nil, fmt.Errorf(`entry %d of "brokers": no broker has that much "traffic"%s`, i+1, planAgain)
			}
		}
	}
	err = decodeStrictly(text, &t)
	return t, err
}

// decodeSteps refuses a replica that is null, which would mean broker 0.
func decodeSteps(list json.RawMessage) ([]Step, error) {
	entries, err := decodeList[struct {
		Step
		To []*int32 `json:"to"`
	}]("steps", list)
	steps := make([]Step, len(entries))
	for i, entry := range entries {
		if slices.Contains(entry.To, nil) {
			return nil, fmt.Errorf(`entry %d of "steps": %w`, i+1, errNullReplica)
		}
		steps[i] = entry.Step
		for _, id := range entry.To {
			steps[i].To = append(steps[i].To, *id)
		}
	}
	return steps, err
}

// checkOperation refuses what the command does not print. A removal of nothing would always be complete.
func checkOperation(op placement.Operation) error {
	var whole bool
	switch op.Mode {
	case placement.AddBrokers, placement.RemoveBrokers, placement.DemoteBrokers, placement.PromoteBrokers:
		whole = len(op.Brokers) > 0
	case placement.RemoveDisks:
		whole = len(op.Disks) > 0
	case placement.MoveTopics:
		whole = len(op.Scope.Topics) > 0 && len(op.Scope.Brokers) > 0
	case placement.Leaders:
		whole = len(op.Brokers) == 0
	case placement.Full, placement.Relieve, placement.Assigned:
		whole = true
	default:
	}
	if title := Title(op); !whole || op.DiskLimit < 0 || op.DiskLimit > 1 || words.Printable(title) != title {
		return errors.New(`"operation" is not one that this version of Sluice prints; create the plan again`)
	}
	return nil
}

func (g *Given) checkTargets() error {
	var found problems
	first := make(map[observed.TopicPartition]int, len(g.Targets))
	for i := range g.Targets {
		t := &g.Targets[i]
		key := observed.TopicPartition{Topic: t.Topic, Partition: t.Partition}
		if earlier, twice := first[key]; twice {
			found.add("%s: entry %d has the same partition; remove one of them", g.entry(i), earlier+1)
			continue
		}
		first[key] = i
		if why := t.mistake(); why != "" {
			found.add("%s: %s", g.entry(i), why)
		}
	}
	return found.err()
}

func (t *Target) mistake() string {
	switch {
	case t.Topic == "":
		return `"topic" is missing or empty; add its name`
	case len(t.Replicas) == 0:
		return "it has no replicas; name at least one broker"
	case len(t.Replicas) > maxReplicas:
		return fmt.Sprintf("it has %d replicas, and the limit is %d", len(t.Replicas), maxReplicas)
	}
	for i, id := range t.Replicas {
		if slices.Contains(t.Replicas[:i], id) {
			return fmt.Sprintf("broker %d is named twice; a broker holds one replica of a partition", id)
		}
	}
	for _, id := range slices.Sorted(maps.Keys(t.LogDirs)) {
		if t.LogDirs[id] == "" || !slices.Contains(t.Replicas, id) {
			return fmt.Sprintf("the log directory of broker %d is empty, or is not that of a replica", id)
		}
	}
	return ""
}

// entry names a target as the user finds it in the file.
func (g *Given) entry(i int) string {
	t := &g.Targets[i]
	name := words.Printable(words.CutMiddle(t.Topic, 250))
	if t.Partition >= 0 {
		name += fmt.Sprintf("-%d", t.Partition)
	}
	return fmt.Sprintf("entry %d (%s)", i+1, name)
}

// Origin says where the plan comes from.
func (g *Given) Origin() string {
	switch {
	case g.Reviewed != nil:
		return "the plan of " + g.Reviewed.MadeAt.Format(time.RFC3339)
	case g.Generated:
		return "the proposed assignment, not the current one,"
	}
	return "the assignment"
}

// problems keeps the first reasons to refuse a plan, and counts the others.
type problems struct {
	named []string
	more  int
}

// maxProblems bounds those that are named.
const maxProblems = 10

func (p *problems) add(format string, args ...any) {
	if len(p.named) == maxProblems {
		p.more++
		return
	}
	p.named = append(p.named, fmt.Sprintf(format, args...))
}

func (p *problems) err() error {
	switch {
	case len(p.named) == 0:
		return nil
	case len(p.named) == 1:
		return errors.New(p.named[0])
	}
	text := fmt.Sprintf("%d problems:\n  %s", len(p.named)+p.more, strings.Join(p.named, "\n  "))
	if p.more > 0 {
		text += fmt.Sprintf("\n  and %d more", p.more)
	}
	return errors.New(text)
}
