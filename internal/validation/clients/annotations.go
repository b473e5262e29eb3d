package clients

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

// Annotations with which users ask Strimzi to act on connectors.
const (
	annotationUseConnectors   = "strimzi.io/use-connector-resources"
	annotationOffsets         = "strimzi.io/connector-offsets"
	annotationMirrorConnector = "strimzi.io/mirrormaker-connector"
)

var connectorAnnotation = rule.Rule[input]{
	Name:    "connector-annotation",
	Summary: "An annotation that restarts a connector or manages its offsets has an invalid value, or a setting that it depends on is missing.",
	Kinds:   slices.Concat(connectorKind, connectKind, mirrorMakerKind),
	Check:   func(in input) []rule.Finding { return append(checkAnnotationFormats(in), checkOffsets(in)...) },
}

// restartArguments matches the comma-separated options of a connector restart.
const restartArguments = `\s*(includeTasks|onlyFailed)\s*(,\s*(includeTasks|onlyFailed)\s*)*`

// annotationFormats has a regular expression for each annotation, which matches the values that Strimzi understands
// (KafkaConnectAssemblyOperator and KafkaMirrorMaker2AssemblyOperator). The description says the same in words, for the
// warning.
var annotationFormats = []struct {
	kinds       []string
	annotation  string
	form        *regexp.Regexp
	description string
}{
	{connectKind, annotationUseConnectors, regexp.MustCompile(`(?i)^(true|false)$`), "true or false"},
	{connectorKind, "strimzi.io/restart", regexp.MustCompile(`(?i)^(\s*(true|false|)\s*|` + restartArguments + `)$`),
		`"true", "includeTasks", "onlyFailed" or "includeTasks,onlyFailed"`},
	{connectorKind, "strimzi.io/restart-task", regexp.MustCompile(`^[-+]?\d+$`), "the number of a task"},
	{mirrorMakerKind, "strimzi.io/restart-connector", regexp.MustCompile(`(?i)^[^:]+->[^:]+(:` + restartArguments + `)?$`),
		"a connector such as a->b.MirrorSourceConnector, optionally with :includeTasks,onlyFailed"},
	{mirrorMakerKind, "strimzi.io/restart-connector-task", regexp.MustCompile(`^.+:\d+\s*$`),
		"a connector and a task, such as a->b.MirrorSourceConnector:0"},
	{slices.Concat(connectorKind, mirrorMakerKind), annotationOffsets, regexp.MustCompile(`^(list|alter|reset|none)$`),
		"list, alter or reset"},
}

func checkAnnotationFormats(in input) []rule.Finding {
	var found []rule.Finding
	for _, f := range annotationFormats {
		if value, exists := in.meta.Annotations[f.annotation]; exists && slices.Contains(f.kinds, in.kind) && !f.form.MatchString(value) {
			found = append(found, in.warnAboutAnnotation(f.annotation, "Strimzi does not understand it: write "+f.description)...)
		}
	}
	return found
}

// warnAboutAnnotation returns a warning about an annotation. Path is shown to the user. DedupKey is the key that matches the
// warning with the same warning for the old object, so that an update does not repeat it.
func (in input) warnAboutAnnotation(annotation, message string) []rule.Finding {
	return []rule.Finding{{Path: rule.AnnotationPath(annotation), DedupKey: annotation, Value: cmp.Or(in.meta.Annotations[annotation], `""`), Message: message}}
}

// checkOffsets warns if Strimzi could not list, alter or reset a connector's offsets as the annotations ask, because a second
// annotation or a field of the spec is missing (AbstractConnectOperator in Strimzi). It does not refuse, because the user may
// change the annotations and the spec in separate updates.
func checkOffsets(in input) []rule.Finding {
	action, hasAction := in.meta.Annotations[annotationOffsets]
	name, hasName := in.meta.Annotations[annotationMirrorConnector]
	switch {
	case in.kind == apiv1.KindKafkaConnect || !hasAction && !hasName:
		return nil
	case in.kind == apiv1.KindKafkaConnector:
		name = "" // only the connectors of a MirrorMaker 2 have a name in in.connectors()
	case !hasName:
		return in.warnAboutAnnotation(annotationOffsets,
			"it does nothing alone: name the connector in the annotation "+annotationMirrorConnector)
	case !hasAction:
		return in.warnAboutAnnotation(annotationMirrorConnector,
			"it does nothing alone: say what to do in the annotation "+annotationOffsets)
	}
	for _, c := range in.connectors() {
		if c.name != name {
			continue
		}
		if missing := c.missingSettingsFor(action); len(missing) > 0 {
			return in.warnAboutAnnotation(annotationOffsets,
				"Strimzi cannot "+action+" the offsets: set "+strings.Join(missing, " and "))
		}
	}
	return nil
}

// missingSettingsFor returns what the user still has to set in the connector's spec before Strimzi can carry out an action on its
// offsets.
func (c connectorSpec) missingSettingsFor(action string) []string {
	var missing []string
	if field := action + "Offsets"; (action == "list" || action == "alter") && !c.Has(field) {
		missing = append(missing, c.Get(field).Path.String())
	}
	if state := c.Get("state"); (action == "alter" || action == "reset") && state.Text() != "stopped" {
		missing = append(missing, state.Path.String()+" to stopped")
	}
	return missing
}
