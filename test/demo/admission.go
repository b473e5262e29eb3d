package main

import (
	"context"
	"strings"
)

// refusals applies manifests that each have a mistake. The API server's response must name the field and the fix.
func (d *demo) refusals(ctx context.Context) error {
	d.chapter("1. Mistakes are refused at kubectl apply, with the field and how to fix it")
	for _, m := range []struct{ file, path string }{
		{"bad/kafka-cordoned.yaml", "spec.kafka.config[cordoned.log.dirs]"},
		{"bad/pool-duplicate-volume.yaml", "spec.template.pod.templatedVolumes[1].name"},
		{"bad/topic-retention.yaml", "spec.config[retention.ms]"},
		{"bad/topic-name.yaml", "spec.topicName"},
	} {
		refusal, _, err := d.kubectl.apply(ctx, m.file)
		if err != nil {
			return err
		}
		if err := d.check(strings.Contains(refusal, m.path), "refused at %s", m.path); err != nil {
			return err
		}
	}
	return nil
}

// acceptsWithWarning applies a manifest that is valid, but probably not what its author meant.
func (d *demo) acceptsWithWarning(ctx context.Context) error {
	d.chapter("A probable mistake gets a warning")
	refusal, warned, err := d.kubectl.apply(ctx, "good/connect-unmounted.yaml")
	if err != nil {
		return err
	}
	ok := refusal == "" && len(warned) == 1 && strings.Contains(warned[0], "spec.template.pod.templatedVolumes[0]")
	return d.check(ok, "accepted with %s", counted(len(warned), "warning"))
}
