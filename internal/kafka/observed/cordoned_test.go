package observed_test

import (
	"errors"
	"testing"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

func TestBrokerCountsAsCordonedWhenAllItsUsableLogDirsAreCordoned(t *testing.T) {
	t.Parallel()
	type dirs = []observed.LogDir
	cordoned, open, offline := observed.LogDir{Cordoned: true}, observed.LogDir{}, observed.LogDir{Offline: true}
	synonym := func(source observed.ConfigSource, value string) observed.ConfigSynonym {
		return observed.ConfigSynonym{Name: observed.CordonedLogDirs, Value: value, Source: source}
	}
	entry := func(synonyms ...observed.ConfigSynonym) observed.Value[observed.Config] {
		return observed.Known(observed.Config{observed.CordonedLogDirs: {Value: synonyms[0].Value, Synonyms: synonyms}})
	}
	dynamic, static := synonym(observed.SourceBroker, "*"), synonym(observed.SourceStatic, "*")
	for name, tc := range map[string]struct {
		dirs       observed.Value[[]observed.LogDir]
		config     observed.Value[observed.Config]
		level      int16
		yes, known bool
	}{
		"all directories are":                          {dirs: observed.Known(dirs{cordoned, cordoned}), level: 30, yes: true, known: true},
		"one is":                                       {dirs: observed.Known(dirs{cordoned, open}), level: 30, known: true},
		"one is not, and is offline":                   {dirs: observed.Known(dirs{offline, cordoned}), level: 30, yes: true, known: true},
		"no directory is online":                       {dirs: observed.Known(dirs{offline}), level: 30},
		"the broker did not answer":                    {dirs: observed.Unknown[[]observed.LogDir](errors.New("away")), config: entry(static), level: 30},
		"set, and not reported yet":                    {dirs: observed.Known(dirs{open}), config: entry(dynamic), level: 30, known: true},
		"read from the file, and not reported":         {dirs: observed.Known(dirs{open}), config: entry(static), level: 30, yes: true, known: true},
		"set and read from the file, and not reported": {dirs: observed.Known(dirs{open}), config: entry(dynamic, static), level: 30, yes: true, known: true},
		"read from the file and overridden":            {dirs: observed.Known(dirs{open}), config: entry(synonym(observed.SourceBroker, ""), static), level: 30, known: true},
		"a part of it read from the file":              {dirs: observed.Known(dirs{open}), config: entry(synonym(observed.SourceStatic, "/a")), level: 30, known: true},
		"read from the file below the level":           {dirs: observed.Known(dirs{open}), config: entry(static), level: 29, known: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := observed.Cluster{
				Features: observed.Known(observed.Features{MetadataLevel: tc.level}),
				LogDirs:  map[int32]observed.Value[[]observed.LogDir]{7: tc.dirs},
				Configs:  map[int32]observed.Value[observed.Config]{7: tc.config},
			}
			if yes, known := c.Cordoned(7); yes != tc.yes || known != tc.known {
				t.Errorf("%t, %t", yes, known)
			}
		})
	}
}
