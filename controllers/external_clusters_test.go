package controllers

import (
	"strings"
	"testing"

	"github.com/sluice-kafka/sluice/internal/operator/options"
)

func TestTopicSettingsOfAnExternalClusterApplyOnlyToThatCluster(t *testing.T) {
	opts := options.Default()
	opts.Topics.ExternalClusters = []options.ExternalCluster{
		{Name: "plain"},
		{Name: "service", AlterableConfig: "retention.ms", SkipClusterConfigReview: true, DistinctCluster: true},
	}
	got, err := externalClusters(opts)
	if err != nil {
		t.Fatal(err)
	}
	if plain := got[0]; plain.Alterable != nil || plain.SkipReview || plain.Distinct {
		t.Errorf("an entry without settings has %+v", plain)
	}
	service := got[1]
	if a := service.Alterable; !a.Allows("retention.ms") || a.Allows("segment.bytes") || !strings.Contains(a.Setting(), "alterableConfig of the entry service") {
		t.Errorf("may alter %s, by %s", a, a.Setting())
	}
	if !service.SkipReview || !service.Distinct {
		t.Errorf("skips the review: %t, is distinct: %t", service.SkipReview, service.Distinct)
	}
}
