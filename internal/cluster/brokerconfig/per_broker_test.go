package brokerconfig_test

import (
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
	"k8s.io/utils/ptr"

	"github.com/sluice-kafka/sluice/internal/cluster/brokerconfig"
	"github.com/sluice-kafka/sluice/internal/kafka/configdef"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

type ops = []brokerconfig.Op

func TestDiffBrokerSetsAndDeletesPerBrokerConfigs(t *testing.T) {
	t.Parallel()
	const suites = "ssl.cipher.suites"
	for name, tc := range map[string]struct {
		file     brokerconfig.File
		live     observed.Config
		features *observed.Value[observed.Features]
		want     ops
	}{
		"converged": {
			file: file(suites, "a, b"), live: live(suites, inFile(suites, "a,b"), inKafka(suites, "")),
		},
		"a desired option that the process has not read": {
			file: file(suites, "a"), live: live(suites, inKafka(suites, "")), want: ops{set(suites, "a")},
		},
		"a desired option that is set otherwise": {
			file: file(suites, "a"), live: live(suites, onBroker(suites, "b"), inKafka(suites, "")), want: ops{set(suites, "a")},
		},
		"an option that is no longer desired": {
			file: file(), live: live(suites, onBroker(suites, "b"), inKafka(suites, "")), want: ops{del(suites)},
		},
		"an option that is not desired, and in the file": {
			file: file(), live: live(suites, inFile(suites, "b"), inKafka(suites, "")), want: ops{set(suites, "")},
		},
		"Kafka's default over the file is what there can be": {
			file: file(), live: live(suites, onBroker(suites, ""), inFile(suites, "b"), inKafka(suites, "")),
		},
		"another value over the file": {
			file: file(), live: live(suites, onBroker(suites, "c"), inFile(suites, "b"), inKafka(suites, "")), want: ops{set(suites, "")},
		},
		"an option without a default leaves the file alone": {
			file: file(), live: live("ssl.secure.random.implementation", inFile("ssl.secure.random.implementation", "b")),
		},
		"an override of an option without a default": {
			file: file(), live: live("ssl.secure.random.implementation", onBroker("ssl.secure.random.implementation", "a"), inFile("ssl.secure.random.implementation", "b")),
			want: ops{del("ssl.secure.random.implementation")},
		},
		"a stray value of an option for all": {
			file: file("log.retention.ms", "5"), live: live("log.retention.ms", onBroker("log.retention.ms", "5"), inFile("log.retention.ms", "5")),
			want: ops{del("log.retention.ms")},
		},
		"a stray value of a listener's option for all": {
			file: file(), live: live(plain+"max.connections", onBroker(plain+"max.connections", "5"), inKafka("max.connections", "9")),
			want: ops{del(plain + "max.connections")},
		},
		"a value for all is not this broker's": {
			file: file(), live: live("log.retention.ms", onAll("log.retention.ms", "5")),
		},
		"a synonym's value is not this option's": {
			file: file(), live: live("log.retention.ms", onBroker("log.retention.hours", "5")),
		},
		"min.insync.replicas of a broker": {
			file: file(), live: live("min.insync.replicas", onBroker("min.insync.replicas", "5")), want: ops{del("min.insync.replicas")},
		},
		"min.insync.replicas of a broker with ELR": {
			file: file(), live: live("min.insync.replicas", onBroker("min.insync.replicas", "5")), features: ptr.To(features(30, true)),
		},
		"a throttle": {
			file: file("leader.replication.throttled.rate", "1"),
			live: live("leader.replication.throttled.rate", onBroker("leader.replication.throttled.rate", "5")),
		},
		"the throttle of a move between directories": {
			file: file(), live: live("replica.alter.log.dirs.io.max.bytes.per.second", onBroker("replica.alter.log.dirs.io.max.bytes.per.second", "5")),
		},
		"a secret": {
			file: file(), live: observed.Config{plain + "sasl.jaas.config": {Sensitive: true, Synonyms: []observed.ConfigSynonym{onBroker(plain+"sasl.jaas.config", "")}}},
		},
		"an option that Kafka does not know is a secret to it": {
			file: file("my.own", "a"), live: observed.Config{"my.own": {Sensitive: true, Synonyms: []observed.ConfigSynonym{onBroker("my.own", "")}}},
		},
		"a static option in another value waits for the restart": {
			file: file("num.partitions", "5"), live: live("num.partitions", inFile("num.partitions", "1")),
		},
		"a placeholder cannot be compared": {
			file: file(suites, "${env:SUITES}"), live: live(suites, inFile(suites, "a")),
		},
		"a value over a placeholder": {
			file: file(suites, "${env:SUITES}"), live: live(suites, onBroker(suites, "a")), want: ops{del(suites)},
		},
		"the operator's own option set by somebody": {
			file: file(), live: live("listeners", onBroker("listeners", "X://:1"), inFile("listeners", file().Configs["listeners"])),
			want: ops{del("listeners")},
		},
		"the operator's own option waits for the restart": {
			file: file(), live: live("listeners", onBroker("listeners", "X://:1"), inFile("listeners", "X://:2")),
		},
		"the operator's own option set as it is": {
			file: file(), live: live("listeners", onBroker("listeners", file().Configs["listeners"]), inFile("listeners", "X://:2")),
		},
		"an option of a listener that is nobody's": {
			file: file(), live: live("listener.name.x.ssl.protocol", onBroker("listener.name.x.ssl.protocol", "TLSv1.2")),
			want: ops{del("listener.name.x.ssl.protocol")},
		},
		"a stray pool of threads comes back in steps": {
			file: file(), live: live("num.io.threads", onBroker("num.io.threads", "40"), inKafka("num.io.threads", "8")),
			want: ops{set("num.io.threads", "20")},
		},
		"the last of them": {
			file: file(), live: live("num.io.threads", onBroker("num.io.threads", "16"), inKafka("num.io.threads", "8")),
			want: ops{del("num.io.threads")},
		},
		"several in order": {
			file: file("ssl.protocol", "TLSv1.2", suites, "a"), live: live("compression.type", onBroker("compression.type", "zstd")),
			want: ops{del("compression.type"), set(suites, "a"), set("ssl.protocol", "TLSv1.2")},
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			liveConfig := observe(tc.live)
			if tc.features != nil {
				liveConfig.Features = *tc.features
			}
			got := brokerconfig.DiffBroker(tc.file, liveConfig)
			if diff := cmp.Diff(tc.want, plainOps(t, got.Options)); diff != "" || got.Cordon != nil || got.Unobserved != nil {
				t.Errorf("%+v\n-want +got:\n%s", got, diff)
			}
		})
	}
}

func TestDynamicDefaultsAreUpdatedToMatchTheConfigFile(t *testing.T) {
	t.Parallel()
	const (
		retention = "log.retention.ms"
		ratio     = "log.cleaner.min.cleanable.ratio"
		isr       = "min.insync.replicas"
		limit     = plain + "max.connections"
		threads   = "num.io.threads"
	)
	hours := inKafka("log.retention.hours", "168")
	for name, tc := range map[string]struct {
		file     brokerconfig.File
		all      map[string]string
		live     observed.Config
		features *observed.Value[observed.Features]
		want     ops
	}{
		"the file is enough": {
			file: file(retention, "5"), live: live(retention, inFile(retention, "5"), hours),
		},
		"Kafka's default is enough": {
			file: file(ratio, "0.50"), live: live(ratio, inKafka(ratio, "0.5")),
		},
		"an option comes": {
			file: file(retention, "5"), live: live(retention, hours), want: ops{set(retention, "5")},
		},
		"an option comes that the broker reports nothing of": {
			file: file(limit, "5"), live: observed.Config{}, want: ops{set(limit, "5")},
		},
		"a broker's own value does not count": {
			file: file(ratio, "0.3"), live: live(ratio, onBroker(ratio, "0.3"), inKafka(ratio, "0.5")), want: ops{set(ratio, "0.3")},
		},
		"it is set": {
			file: file(ratio, "0.30"), all: map[string]string{ratio: "0.3"}, live: live(ratio, onAll(ratio, "0.3")),
		},
		"it is set and not yet in effect": {
			file: file(ratio, "0.30"), all: map[string]string{ratio: "0.3"}, live: live(ratio, inKafka(ratio, "0.5")),
		},
		"it is set otherwise": {
			file: file(ratio, "0.30"), all: map[string]string{ratio: "0.4"}, live: live(ratio, onAll(ratio, "0.4")), want: ops{set(ratio, "0.30")},
		},
		"it is not desired": {
			file: file(), all: map[string]string{ratio: "0.4"}, live: live(ratio, onAll(ratio, "0.4")), want: ops{del(ratio)},
		},
		"it is not desired, and a process read it": {
			file: file(), all: map[string]string{ratio: "0.4"}, live: live(ratio, onAll(ratio, "0.4"), inFile(ratio, "0.3")), want: ops{set(ratio, "0.5")},
		},
		"it is not desired, never set, and a process read it": {
			file: file(), live: live(ratio, inFile(ratio, "0.3")), want: ops{set(ratio, "0.5")},
		},
		"it is not desired, and the process read the default": {
			file: file(), live: live(ratio, inFile(ratio, "0.50")),
		},
		"Kafka's default over the file is what there can be": {
			file: file(), all: map[string]string{ratio: "0.5"}, live: live(ratio, onAll(ratio, "0.5"), inFile(ratio, "0.3")),
		},
		"the override goes after the restart": {
			file: file(), all: map[string]string{ratio: "0.5"}, live: live(ratio, onAll(ratio, "0.5")), want: ops{del(ratio)},
		},
		"a list in another form": {
			file: file("log.cleanup.policy", `["compact","delete"]`), all: map[string]string{"log.cleanup.policy": "compact, delete"}, live: observed.Config{},
		},
		"a boolean in another form": {
			file: file("unclean.leader.election.enable", "TRUE"), live: live("unclean.leader.election.enable", inFile("unclean.leader.election.enable", "true")),
		},
		"retention falls back to hours": {
			file: file("log.retention.hours", "2"), live: live(retention, inFile(retention, "5"), hours), want: ops{set(retention, "7200000")},
		},
		"retention falls back to minutes first": {
			file: file("log.retention.hours", "2", "log.retention.minutes", "1"), live: live(retention, inFile(retention, "5"), hours), want: ops{set(retention, "60000")},
		},
		"retention for ever": {
			file: file("log.retention.hours", "-1"), live: live(retention, inFile(retention, "5"), hours), want: ops{set(retention, "-1")},
		},
		"retention falls back to Kafka's": {
			file: file(), live: live(retention, inFile(retention, "5"), hours), want: ops{set(retention, "604800000")},
		},
		"retention in hours alone needs nothing": {
			file: file("log.retention.hours", "2"), live: observed.Config{
				retention: {Synonyms: nil}, "log.retention.hours": entry("log.retention.hours", inFile("log.retention.hours", "2"), hours),
			},
		},
		"a listener's option falls back to that of all": {
			file: file("max.connections", "77"), all: map[string]string{"max.connections": "77"},
			live: live(limit, inFile(limit, "5"), inKafka("max.connections", "9")), want: ops{set(limit, "77")},
		},
		"a listener's option goes": {
			file: file(), all: map[string]string{limit: "5"}, live: live(limit, onAll(limit, "5"), inKafka("max.connections", "9")), want: ops{del(limit)},
		},
		"an option that no listener has is not what it is for all": {
			file: file(), live: live(plain+"num.io.threads", inFile(plain+"num.io.threads", "5")),
		},
		"min.insync.replicas goes": {
			file: file(), all: map[string]string{isr: "2"}, live: live(isr, onAll(isr, "2")), want: ops{del(isr)},
		},
		"min.insync.replicas goes with ELR": {
			file: file(), all: map[string]string{isr: "2"}, live: live(isr, onAll(isr, "2")), features: ptr.To(features(30, true)), want: ops{set(isr, "1")},
		},
		"min.insync.replicas that ELR needs": {
			file: file(), all: map[string]string{isr: "1"}, live: live(isr, onAll(isr, "1")), features: ptr.To(features(30, true)),
		},
		"min.insync.replicas while it is not known whether there is ELR": {
			file: file(), all: map[string]string{isr: "2"}, live: live(isr, onAll(isr, "2")), features: ptr.To(observed.Unknown[observed.Features](errAway)),
		},
		"min.insync.replicas comes with ELR": {
			file: file(isr, "2"), all: map[string]string{isr: "1"}, live: live(isr, onAll(isr, "1")), features: ptr.To(features(30, true)), want: ops{set(isr, "2")},
		},
		"a throttle": {
			file: file(), all: map[string]string{"follower.replication.throttled.rate": "5"}, live: observed.Config{},
		},
		"a placeholder is left to the file": {
			file: file(ratio, "${env:RATIO}"), live: live(ratio, inFile(ratio, "0.3")),
		},
		"a value over a placeholder": {
			file: file(ratio, "${env:RATIO}"), all: map[string]string{ratio: "0.1"}, live: live(ratio, onAll(ratio, "0.1")), want: ops{del(ratio)},
		},
		"an option that the version does not know": {
			file: file(), all: map[string]string{"my.own": "5"}, live: observed.Config{},
		},
		"a pool of threads grows in steps": {
			file: file(threads, "40"), live: live(threads, inFile(threads, "8")), want: ops{set(threads, "16")},
		},
		"the next step": {
			file: file(threads, "40"), all: map[string]string{threads: "16"}, live: live(threads, onAll(threads, "16")), want: ops{set(threads, "32")},
		},
		"a step that is not in effect yet": {
			file: file(threads, "40"), all: map[string]string{threads: "16"}, live: live(threads, inFile(threads, "8")),
		},
		"the last step": {
			file: file(threads, "40"), all: map[string]string{threads: "32"}, live: live(threads, onAll(threads, "32")), want: ops{set(threads, "40")},
		},
		"a pool of threads shrinks in steps": {
			file: file(), all: map[string]string{threads: "40"}, live: live(threads, onAll(threads, "40")), want: ops{set(threads, "20")},
		},
		"and is back": {
			file: file(), all: map[string]string{threads: "10"}, live: live(threads, onAll(threads, "10")), want: ops{del(threads)},
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			liveConfig := observe(tc.live)
			all := observed.Config{}
			for option, value := range tc.all {
				all[option] = entry(option, onAll(option, value))
			}
			liveConfig.Default = observed.Known(all)
			if tc.features != nil {
				liveConfig.Features = *tc.features
			}
			got := brokerconfig.DiffClusterWide([]brokerconfig.File{tc.file}, liveConfig)
			if diff := cmp.Diff(tc.want, plainOps(t, got.Ops)); diff != "" || got.ObserveErr != nil {
				t.Errorf("%v\n-want +got:\n%s", got.ObserveErr, diff)
			}
		})
	}
}

// A broker that cannot be observed may have read any value from its file.
func TestRemovedConfigIsOverriddenIfAnUnreachableBrokerMayHaveItsOldValue(t *testing.T) {
	t.Parallel()
	const ratio = "log.cleaner.min.cleanable.ratio"
	other := func(pairs ...string) brokerconfig.File {
		in := input(pairs...)
		in.Node = node(4, "disks", "broker")
		return brokerconfig.Render(in)
	}
	for name, tc := range map[string]struct {
		desired []string
		all     string
		want    ops
	}{
		"an override is made the default": {all: "0.4", want: ops{set(ratio, "0.5")}},
		"and kept":                        {all: "0.5"},
		"what is desired is compared with what is observed": {desired: []string{ratio, "0.5"}},
	} {
		liveConfig := observe(live(ratio, inKafka(ratio, "0.5")))
		if tc.all != "" {
			liveConfig.Default = observed.Known(live(ratio, onAll(ratio, tc.all)))
		}
		got := brokerconfig.DiffClusterWide([]brokerconfig.File{other(tc.desired...), file(tc.desired...)}, liveConfig)
		if diff := cmp.Diff(tc.want, plainOps(t, got.Ops)); diff != "" {
			t.Errorf("%s: -want +got:\n%s", name, diff)
		}
	}
}

// A controller uses the value from its own file unless a dynamic value is set, and Sluice never observes which value it
// read.
func TestRemovedConfigIsOverriddenIfAControllerMayHaveItsOldValue(t *testing.T) {
	t.Parallel()
	const unclean = "unclean.leader.election.enable"
	in := input()
	in.Node = node(1, "heads", "controller")
	controller := brokerconfig.Render(in)
	for value, want := range map[string]ops{"true": {set(unclean, "false")}, "false": nil} {
		liveConfig := observe(live(unclean, onAll(unclean, value)))
		liveConfig.Default = observed.Known(live(unclean, onAll(unclean, value)))
		got := brokerconfig.DiffClusterWide([]brokerconfig.File{file(), controller}, liveConfig)
		if diff := cmp.Diff(want, plainOps(t, got.Ops)); diff != "" {
			t.Errorf("%s: -want +got:\n%s", value, diff)
		}
	}
}

// During an upgrade, the oldest Kafka version decides which configs are dynamic.
func TestBrokerWithTheOldestKafkaVersionDeterminesWhichConfigsAreDynamic(t *testing.T) {
	t.Parallel()
	const option = "group.coordinator.cached.buffer.max.bytes" // dynamic from 4.3 on
	old := input(option, "5000000")
	old.Version = older
	liveConfig := observe(observed.Config{})
	oldFile, newFile := brokerconfig.Render(old), file(option, "5000000")
	for _, files := range [][]brokerconfig.File{{oldFile, newFile}, {newFile, oldFile}} {
		if got := brokerconfig.DiffClusterWide(files, liveConfig); got.Ops != nil {
			t.Errorf("%+v", got)
		}
	}
	if got := brokerconfig.DiffClusterWide([]brokerconfig.File{newFile}, liveConfig); len(got.Ops) != 1 {
		t.Errorf("%+v", got)
	}
}

func TestPerBrokerDynamicConfigsOfARemovedBrokerAreListedForDeletion(t *testing.T) {
	t.Parallel()
	in := input()
	carried := observed.Config{
		"cordoned.log.dirs":                 entry("cordoned.log.dirs", onBroker("cordoned.log.dirs", "*")),
		"leader.replication.throttled.rate": entry("leader.replication.throttled.rate", onBroker("leader.replication.throttled.rate", "5")),
		"my.own":                            {Sensitive: true, Synonyms: []observed.ConfigSynonym{onBroker("my.own", "")}},
		"log.retention.ms":                  entry("log.retention.ms", onAll("log.retention.ms", "5")),
		"num.io.threads":                    entry("num.io.threads", inFile("num.io.threads", "5")),
		"min.insync.replicas":               entry("min.insync.replicas", onBroker("min.insync.replicas", "2")),
	}
	liveConfig := observe(carried)
	want := []string{"cordoned.log.dirs", "leader.replication.throttled.rate", "min.insync.replicas", "my.own"}
	if diff := cmp.Diff(want, brokerconfig.Leftovers(in.Kafka, newest, 3, liveConfig)); diff != "" {
		t.Errorf("-want +got:\n%s", diff)
	}
	liveConfig.Features = features(29, true)
	if diff := cmp.Diff([]string{"leader.replication.throttled.rate", "my.own"}, brokerconfig.Leftovers(in.Kafka, newest, 3, liveConfig)); diff != "" {
		t.Errorf("-want +got:\n%s", diff)
	}
	if got := brokerconfig.Leftovers(in.Kafka, newest, 3, observe(observed.Config{})); len(got) > 0 {
		t.Errorf("of a broker that carries nothing: %v", got)
	}
}

func TestConfigsToDeleteForARemovedBrokerIncludeThoseOfARenamedListener(t *testing.T) {
	t.Parallel()
	others := observe(observed.Config{"listeners": {Value: "REPLICATION-9091://0.0.0.0:9091,FIRST-9092://0.0.0.0:9092"}})
	if got := brokerconfig.Leftovers(kafka(), newest, 7, others); !slices.Contains(got, "listener.name.first-9092.max.connections") {
		t.Errorf("it is not among %v", got)
	}
}

func TestAllPerBrokerConfigsAreListedForDeletionIfARemovedBrokerCannotBeQueried(t *testing.T) {
	t.Parallel()
	in := input()
	got := map[string]bool{}
	for _, name := range brokerconfig.Leftovers(in.Kafka, newest, 7, observe(observed.Config{})) {
		if got[name] {
			t.Errorf("%s twice", name)
		}
		got[name] = true
	}
	for name, want := range map[string]bool{
		"cordoned.log.dirs": true, "leader.replication.throttled.rate": true, "follower.replication.throttled.rate": true,
		"replica.alter.log.dirs.io.max.bytes.per.second": true, "num.io.threads": true, "ssl.cipher.suites": true,
		plain + "max.connections": true, plain + "ssl.keystore.location": true, "listener.name.replication-9091.ssl.keystore.location": true,
		"min.insync.replicas": true, "num.partitions": false, "node.id": false, plain + "cordoned.log.dirs": false, plain + "num.io.threads": false,
	} {
		if got[name] != want {
			t.Errorf("%s is cleared: %v", name, got[name])
		}
	}
	if names := brokerconfig.Leftovers(in.Kafka, older, 7, brokerconfig.LiveConfig{}); len(names) < 100 {
		t.Errorf("only %d: %v", len(names), names)
	} else {
		for _, name := range names {
			if name == "cordoned.log.dirs" || name == "min.insync.replicas" {
				t.Errorf("%s is cleared", name)
			}
		}
	}
}

// A broker that cannot follow the step would log an error, and would ignore all other changes too.
func TestThreadPoolIsNotResizedIfItsSizeDiffersTooMuchBetweenBrokers(t *testing.T) {
	t.Parallel()
	const threads = "num.io.threads"
	in := input(threads, "8")
	in.Node = node(4, "disks", "broker")
	liveConfig := observe(live(threads, inFile(threads, "8")))
	liveConfig.Brokers[4] = observed.Known(live(threads, inFile(threads, "50")))
	got := brokerconfig.DiffClusterWide([]brokerconfig.File{file(threads, "8"), brokerconfig.Render(in)}, liveConfig)
	if diff := cmp.Diff(brokerconfig.ClusterWideChange{Held: []string{threads}}, got); diff != "" {
		t.Errorf("-want +got:\n%s", diff)
	}
}

// Kafka does not return the value of a password config, so it cannot be compared. Therefore no dynamic password config may
// be left to the user.
func TestUsersCannotSetAnyDynamicBrokerConfigOfTypePassword(t *testing.T) {
	t.Parallel()
	secrets := 0
	for _, version := range configdef.Versions() {
		for _, name := range configdef.BrokerConfigNames() {
			o, ok := configdef.Broker(version, name)
			if !ok || o.Type != configdef.Password || o.Update == configdef.ReadOnly {
				continue
			}
			secrets++
			if (brokerconfig.ReservedConfigs{}).MatchingPrefix(name) == "" {
				t.Errorf("%s of Kafka %s is a user's", name, version)
			}
		}
	}
	if secrets == 0 {
		t.Error("there are none")
	}
}
