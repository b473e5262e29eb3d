package proposal

import (
	"bytes"
	"slices"
	"strings"

	"github.com/go-json-experiment/json/jsontext"

	"github.com/sluice-kafka/sluice/internal/words/textfile"
)

// FileKind is the kind of a file, as guessed from its content even if the content has mistakes. If a user passes a file to
// the wrong flag, the sluice CLI uses the kind to name the right flag.
type FileKind int

// Kinds of files.
const (
	UnknownFile FileKind = iota
	SnapshotFile
	// UserPlanFile is a plan that ReadUserPlan accepts: the output of the CLI with -o json, or a reassignment in Kafka's format.
	UserPlanFile
	// StoredPlanFile is a proposal in the binary format of Encode, which the CLI saves so that it can resume a rebalance.
	StoredPlanFile
	// StreamFile is the output of -o jsonl.
	StreamFile
)

// Advice returns the message for a user who passed this kind of file to the wrong flag: what the file is, and what to do
// instead.
func (k FileKind) Advice() string {
	switch k {
	case SnapshotFile:
		return "it is a snapshot; give it with --from-snapshot"
	case UserPlanFile:
		return "it is a plan to review; give it with --execute"
	case StoredPlanFile:
		return "it is the plan of an interrupted rebalance; give it with --plan"
	case StreamFile:
		return "it is the output of -o jsonl; save a plan with -o json instead"
	default:
		return "it is not the plan of an interrupted rebalance; remove it, or name another file"
	}
}

// KindOf guesses the kind of a file from its content. Text may be in UTF-8 or UTF-16.
func KindOf(data []byte) FileKind {
	// A stored plan starts with a small format number, followed by gzip data, whose first byte is 0x1f.
	if len(data) > 1 && data[0] < '\t' && data[1] == 0x1f {
		return StoredPlanFile
	}
	text := textfile.ToUTF8(data)
	keys := topLevelKeys(text)
	hasAnyKey := func(names ...string) bool {
		return slices.ContainsFunc(keys, func(key string) bool { return slices.Contains(names, key) })
	}
	switch {
	case hasAnyKey("steps", "madeat", "operation"):
		return UserPlanFile
	case hasAnyKey("brokers") && hasAnyKey("clusterid"):
		return SnapshotFile
	case hasAnyKey("partitions"), len(keys) == 0 && bytes.Contains(text, []byte(proposedHeading)):
		return UserPlanFile
	case hasAnyKey("type") && hasAnyKey("plan", "outcome"):
		return StreamFile
	}
	return UnknownFile
}

// topLevelKeys returns the first keys of the JSON object at the start of the text, in lower case. At a syntax error, it returns
// the keys that it has read so far.
func topLevelKeys(text []byte) (keys []string) {
	const maxKeys = 20
	in := jsontext.NewDecoder(bytes.NewBuffer(text), jsontext.AllowDuplicateNames(true))
	if first, err := in.ReadToken(); err != nil || first.Kind() != '{' {
		return nil
	}
	for len(keys) < maxKeys && in.PeekKind() == '"' {
		key, err := in.ReadToken()
		if err != nil {
			break
		}
		keys = append(keys, strings.ToLower(key.String()))
		if in.SkipValue() != nil {
			break
		}
	}
	return keys
}
