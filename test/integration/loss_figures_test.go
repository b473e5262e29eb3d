package integration

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"k8s.io/utils/ptr"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/topic/loss"
	"github.com/sluice-kafka/sluice/test/cases"
	"github.com/sluice-kafka/sluice/test/kafka"
	"github.com/sluice-kafka/sluice/test/kafka/kafkatest"
	"github.com/sluice-kafka/sluice/test/suite"
)

// TestDataLossPredictedByValidateMatchesWhatRealBrokersDelete compares what `sluice validate --bootstrap-server`
// predicts with what real brokers delete.
func TestDataLossPredictedByValidateMatchesWhatRealBrokersDelete(t *testing.T) {
	suite.Declare(t, suite.Nightly, suite.Protection)
	t.Parallel()
	r := startMovedOn(t, kafkatest.Start(t, kafka.Options{
		Brokers: 2,
		Config: map[string]string{
			"log.retention.hours": "48", "log.retention.check.interval.ms": "500", "log.initial.task.delay.ms": "100",
			"share.coordinator.state.topic.num.partitions": "1",
		},
		Listeners: []kafka.Listener{{Name: "LOGIN", Mechanisms: []string{"PLAIN"}}},
		Users:     map[string]string{"reader": commandPassword, "shop": commandPassword},
		Authorize: true,
	}))
	const month, day = "retention.ms: 2592000000", "retention.ms: 86400000"
	shuffled := func(i int) time.Duration {
		switch {
		case i == recordsPerPartition*3/5: // keeps the old records after it
			return time.Hour
		case i%7 == 0:
			return 20 * 24 * time.Hour
		}
		return inOrder(i) + time.Duration(i%5)*time.Hour
	}
	for name, scene := range map[string]lossScene{
		"shorter":      {month, day, inOrder},
		"falls-back":   {month, "", inOrder},
		"out-of-order": {month, day, shuffled},
		"smaller":      {month, month + ", retention.bytes: 5000000", inOrder},
		"now-deleting": {"cleanup.policy: compact", day, inOrder},
	} {
		t.Run(name, func(t *testing.T) { r.commandLine(t).predictAndApply(t, name, scene) })
	}
	r.commandLine(t).agedTopic(t, "audit", month, inOrder)
	t.Run("takeover", func(t *testing.T) { r.commandLine(t).predictTakeover(t) })
	t.Run("permissions", func(t *testing.T) { r.commandLine(t).predictWithoutPermissions(t) })
	t.Run("a group is named although the estimate ends before its offset", func(t *testing.T) { r.commandLine(t).predictUnequalRecords(t) })
	t.Run("idle share and Streams groups are named", func(t *testing.T) { r.commandLine(t).predictForIdleGroups(t) })
	t.Run("hidden topics make the loss by a default incomplete", func(t *testing.T) { r.commandLine(t).predictWithHiddenTopics(t) })
	t.Run("removal", func(t *testing.T) { r.commandLine(t).predictRemoval(t) })
	t.Run("dynamic defaults outrank an unchanged manifest", func(t *testing.T) { r.commandLine(t).predictWithDynamicDefaults(t) })
}

// predictWithDynamicDefaults drops a topic's own retention, which is shorter than the default in the manifest of its Kafka.
func (c *commandLine) predictWithDynamicDefaults(t *testing.T) {
	c.agedTopic(t, "dynamic", "retention.ms: 86400000", func(int) time.Duration { return 2 * time.Hour })
	manifests := func(topic string) string {
		return cases.Short("log.retention.hours: 48, entityOperator: {topicOperator: {}}").Kafka() + "\n---\n" + cases.Short(topic).Topic("dynamic")
	}
	setDefault := func(value *string, brokers ...int32) {
		change := kadm.AlterConfig{Name: "log.retention.ms", Value: value}
		if value == nil {
			change.Op = kadm.DeleteConfig
		}
		if _, err := kadm.NewClient(c.raw).AlterBrokerConfigs(t.Context(), []kadm.AlterConfig{change}, brokers...); err != nil {
			t.Fatal(err)
		}
		kafkatest.Eventually(t, func(ctx context.Context) error {
			answers, err := c.OptionsOfBrokers(ctx, []string{change.Name})
			for id, answer := range answers {
				if shown, _ := answer.Get(); (brokers == nil || brokers[0] == id) && shown[change.Name] != ptr.Deref(value, "") {
					return errors.New("a broker does not show the default yet")
				}
			}
			return err
		})
	}
	for _, brokers := range [][]int32{nil, {0}, {1}} {
		setDefault(new("3600000"), brokers...)
		figures := c.predict(t, manifests("retention.ms: 86400000"), manifests(""))
		if f := figures["dynamic"]; len(figures) != 1 || f == nil || f.Records.Value != 2*recordsPerPartition {
			t.Errorf("with one hour on the brokers %v: predicted %+v", brokers, figures)
		}
		setDefault(nil, brokers...)
	}
	setDefault(new("-1"))
	if same := manifests("retention.ms: 86400000"); len(c.predict(t, same, same)) > 0 {
		t.Error("unchanged files are said to delete records")
	}
	setDefault(nil)
}

// Each of two partitions has 24 segments, and the group billing has read the first 1,000 records.
const recordsPerPartition, billingOffset = 6000, 1000

// inOrder spreads the records over ten days, in steps of an hour. None reaches a retention during the test.
func inOrder(i int) time.Duration {
	return time.Duration(240*(recordsPerPartition-i)/recordsPerPartition)*time.Hour + time.Minute
}

type lossScene struct {
	old, now string
	age      func(record int) time.Duration
}

func (c *commandLine) predictAndApply(t *testing.T, name string, scene lossScene) {
	c.agedTopic(t, name, scene.old, scene.age)
	predicted := c.predict(t, cases.Short(scene.old).Topic(name), cases.Short(scene.now).Topic(name))[name]
	bySize := strings.Contains(scene.now, "bytes")
	if predicted == nil || len(predicted.Unknown) > 0 || predicted.Records.Estimate != bySize || predicted.Bytes.Estimate == bySize || len(predicted.Groups) != 1 {
		t.Fatalf("predicted %+v", predicted)
	}
	_, sizeBefore := c.extentOf(t, name)
	c.replaceConfigs(t, name, scene.now)
	c.awaitCleanup(t, name+"-marker")
	records, size := c.extentOf(t, name)
	t.Logf("deleted %d records of %d predicted, %d bytes of %d, and %d unread records of %d", records, predicted.Records.Value,
		sizeBefore-size, predicted.Bytes.Value, records-2*billingOffset, *predicted.Groups[0].Unread)
	lost, bound := records, predicted.Records.Value
	if bySize {
		lost, bound = sizeBefore-size, predicted.Bytes.Value
	}
	if lost > bound || lost < bound*9/10 {
		t.Errorf("Kafka deleted %d, and the prediction was %d", lost, bound)
	}
	unread := predicted.Records.Value - 2*billingOffset
	if bySize { // the limit may reach any record
		unread = 2 * (recordsPerPartition - billingOffset)
	}
	if g := predicted.Groups[0]; g.Name != "billing" || *g.Unread != unread || *g.Unread < records-2*billingOffset || g.Uncertain != bySize {
		t.Errorf("the group %s has not read %d records", g.Name, *g.Unread)
	}
}

// awaitCleanup returns when each broker has made a whole pass over its logs, which three expired records in a row prove.
func (c *commandLine) awaitCleanup(t *testing.T, marker string) {
	t.Helper()
	c.topic(t, marker, []int32{0}, []int32{1})
	for round := range int64(3) {
		c.writeAged(t, marker, 1, func(int) time.Duration { return 1000 * time.Hour })
		kafkatest.Eventually(t, func(context.Context) error {
			if deleted, _ := c.extentOf(t, marker); deleted < 2*(round+1) {
				return errors.New("an expired record is still there")
			}
			return nil
		})
	}
}

func (c *commandLine) predictTakeover(t *testing.T) {
	const hours = "log.retention.hours: 48, "
	with := func(kafka, topic string) string {
		return cases.Short(kafka).Kafka() + "\n---\n" + cases.Short(topic).Topic("audit")
	}
	for name, tc := range map[string]struct {
		manifests string
		loses     bool
	}{
		"with the same retention":           {with(hours, "retention.ms: 2592000000"), false},
		"with a shorter retention":          {with(hours, "retention.ms: 86400000"), true},
		"Sluice keeps the missing config":   {with(hours+`sluice.dev/topics: "true"`, ""), false},
		"Strimzi resets the missing config": {with(hours+"entityOperator: {topicOperator: {}}", ""), true},
	} {
		if got := c.predict(t, "", tc.manifests); (len(got) > 0) != tc.loses || tc.loses && got["audit"].Records.Value == 0 {
			t.Errorf("%s: predicted %v", name, got)
		}
	}
	if f := c.predict(t, "", cases.Short("cleanup.policy: compact").Topic("audit"))["audit"]; f == nil || f.Records != nil || f.Bytes != nil {
		t.Errorf("the loss by compaction is %+v", f)
	}
	// Only one topic with records inherits the default, and it has no manifest.
	deleted, _ := c.extentOf(t, "falls-back")
	if f := c.predict(t, "", cases.Short("log.retention.ms: 1").Kafka())["my-cluster"]; f == nil || f.Records.Value != 2*recordsPerPartition-deleted {
		t.Errorf("the loss by a shorter default is %+v", f)
	}
}

func (c *commandLine) predictWithoutPermissions(t *testing.T) {
	c.logIn(t, "reader")
	for _, step := range []struct {
		grant   *kadm.ACLBuilder
		unknown []loss.ImpactPart
	}{
		{kadm.NewACLs().Topics("other").Operations(kadm.OpDescribe), []loss.ImpactPart{loss.PartAll}},
		{kadm.NewACLs().Topics("*").Operations(kadm.OpDescribe, kadm.OpDescribeConfigs), []loss.ImpactPart{loss.PartBytes, loss.PartGroups}},
		{kadm.NewACLs().Clusters().Operations(kadm.OpDescribe, kadm.OpDescribeConfigs), []loss.ImpactPart{loss.PartGroups}},
		{kadm.NewACLs().Groups("*").Operations(kadm.OpDescribe), nil},
	} {
		c.allow(t, "reader", step.grant)
		f := c.predict(t, cases.Short("retention.ms: -1").Topic("audit"), cases.Short("retention.ms: 86400000").Topic("audit"))["audit"]
		if !slices.EqualFunc(f.Unknown, step.unknown, func(u loss.Unknown, want loss.ImpactPart) bool { return u.Figure == want }) {
			t.Errorf("unknown are %v, want %v", f.Unknown, step.unknown)
		}
	}
}

func (c *commandLine) predictUnequalRecords(t *testing.T) {
	const small, large, read = 50_000, 2000, 30_000
	const old, now = "retention.ms: -1, segment.bytes: 1048576", "retention.ms: -1, segment.bytes: 1048576, retention.bytes: 19000000"
	c.topic(t, "unequal", []int32{0}, []int32{1})
	c.replaceConfigs(t, "unequal", old)
	c.writeSized(t, "unequal", small, 50)
	c.writeSized(t, "unequal", large, 10_000)
	c.commit(t, "billing", "unequal", read)
	c.commit(t, "up-to-date", "unequal", small+large)
	f := c.predict(t, cases.Short(old).Topic("unequal"), cases.Short(now).Topic("unequal"))["unequal"]
	c.replaceConfigs(t, "unequal", now)
	c.awaitCleanup(t, "unequal-marker")
	deleted, _ := c.extentOf(t, "unequal")
	t.Logf("deleted %d records of an estimated %d", deleted, f.Records.Value)
	if f.Records.Value >= read || deleted <= read {
		t.Fatal("the group's offset is not between the estimate and the real loss")
	}
	if len(f.Groups) != 1 || f.Groups[0].Name != "billing" || !f.Groups[0].Uncertain || *f.Groups[0].Unread < deleted-read {
		t.Errorf("billing lost %d records, and the groups were %+v", deleted-read, f.Groups)
	}
}

func (c *commandLine) predictForIdleGroups(t *testing.T) {
	const written, sharedUpTo, streamedUpTo = 400, 100, 250
	c.topic(t, "jobs", []int32{0})
	c.replaceConfigs(t, "jobs", "retention.ms: -1")
	c.writeSized(t, "jobs", written, 10)
	t.Run("members join and leave", func(t *testing.T) {
		kafkatest.Consume(t, c.cluster.Bootstrap(), kgo.ShareGroup("workers"), kgo.ConsumeTopics("jobs"))
		kafkatest.JoinStreamsGroup(t, c.cluster.Bootstrap(), "streaming", "jobs")
		kafkatest.Eventually(t, func(context.Context) error {
			if f := c.predict(t, cases.Short("").Topic("jobs"), "")["jobs"]; len(f.Groups) != 2 || !f.Groups[0].Active || !f.Groups[1].Active {
				return fmt.Errorf("the groups are %+v", f.Groups)
			}
			return nil
		})
	})
	coordinators := kadm.NewClient(c.raw).FindGroupCoordinators(t.Context(), "workers", "streaming")
	leave := kmsg.NewStreamsGroupHeartbeatRequest()
	leave.Group, leave.MemberID, leave.MemberEpoch = "streaming", "member", -1
	if resp, err := leave.RequestWith(t.Context(), c.raw.Broker(int(coordinators["streaming"].NodeID))); err != nil || resp.ErrorCode != 0 {
		t.Fatal(resp, err)
	}
	c.commit(t, "streaming", "jobs", streamedUpTo)
	reset := kmsg.AlterShareGroupOffsetsRequest{GroupID: "workers", Topics: []kmsg.AlterShareGroupOffsetsRequestTopic{
		{Topic: "jobs", Partitions: []kmsg.AlterShareGroupOffsetsRequestTopicPartition{{StartOffset: sharedUpTo}}},
	}}
	kafkatest.Eventually(t, func(ctx context.Context) error {
		resp, err := reset.RequestWith(ctx, c.raw)
		if err != nil || resp.ErrorCode != 0 || resp.Topics[0].Partitions[0].ErrorCode != 0 {
			return errors.Join(err, fmt.Errorf("the share group was not reset: %+v", resp))
		}
		return nil
	})
	if listed, err := c.ListGroups(t.Context(), coordinators["streaming"].NodeID); !slices.Contains(listed, observed.ListedGroup{Name: "streaming", Type: "streams"}) {
		t.Fatalf("there is no idle Streams group in %v: %v", listed, err)
	}
	kafkatest.ShareGroupContract(t, c, coordinators["workers"].NodeID, sharedUpTo)

	want := []loss.Group{{Name: "workers", Unread: new(int64(written - sharedUpTo))}, {Name: "streaming", Unread: new(int64(written - streamedUpTo))}}
	c.logIn(t, "reader") // who has the documented permissions
	for _, acls := range []*kadm.ACLBuilder{kadm.NewACLs().Topics("*").Clusters().Operations(kadm.OpDescribe, kadm.OpDescribeConfigs), kadm.NewACLs().Groups("*").Operations(kadm.OpDescribe)} {
		c.allow(t, "reader", acls)
	}
	for _, now := range []string{cases.Short("retention.ms: 1").Topic("jobs"), ""} {
		if f := c.predict(t, cases.Short("retention.ms: -1").Topic("jobs"), now)["jobs"]; !reflect.DeepEqual(f.Groups, want) || len(f.Unknown) > 0 {
			t.Errorf("predicted %+v", f)
		}
	}
}

func (c *commandLine) predictWithHiddenTopics(t *testing.T) {
	for topic, records := range map[string]int{"shop.orders": 10, "payments": 300} {
		c.topic(t, topic, []int32{0})
		c.writeSized(t, topic, records, 10)
	}
	old, now := cases.Short("log.retention.hours: 48").Kafka(), cases.Short("log.retention.ms: 1").Kafka()
	whole := c.predict(t, old, now)["my-cluster"]
	if whole.Records.Value < 310 || whole.Records.Estimate || len(whole.Unknown) > 0 {
		t.Fatalf("a super user gets %+v", whole)
	}
	c.logIn(t, "shop")
	for _, step := range []struct {
		name    string
		grant   *kadm.ACLBuilder
		unknown loss.ImpactPart
	}{
		{"no topic is visible", kadm.NewACLs().Groups("*").Operations(kadm.OpDescribe), loss.PartAll},
		{"the ACLs cannot be read", kadm.NewACLs().Topics("shop.orders").Operations(kadm.OpDescribe, kadm.OpDescribeConfigs), loss.PartTopics},
		{"the ACLs hide topics", kadm.NewACLs().Clusters().Operations(kadm.OpDescribe, kadm.OpDescribeConfigs), loss.PartTopics},
		{"configs cannot be read", kadm.NewACLs().Topics("*").Operations(kadm.OpDescribe), loss.PartTopics},
	} {
		c.allow(t, "shop", step.grant)
		f := c.predict(t, old, now)["my-cluster"]
		if f == nil || len(f.Unknown) == 0 || f.Unknown[0].Figure != step.unknown {
			t.Fatalf("%s: predicted %+v", step.name, f)
		}
		if step.unknown == loss.PartAll {
			continue
		}
		if *f.Records != (loss.Amount{Value: 10, Estimate: true}) {
			t.Errorf("%s: the records are %+v", step.name, f.Records)
		}
		named := c.predict(t, "", cases.Short("retention.ms: 1").Topic("shop.orders"))["shop.orders"]
		if *named.Records != (loss.Amount{Value: 10}) {
			t.Errorf("%s: the records of one visible topic are %+v", step.name, named.Records)
		}
	}
	c.allow(t, "shop", kadm.NewACLs().Topics("*").Operations(kadm.OpDescribeConfigs))
	if f := c.predict(t, old, now)["my-cluster"]; f.Records.Value < 310 || f.Records.Estimate || len(f.Unknown) > 0 {
		t.Errorf("with all permissions: %+v", f)
	}
}

// writeSized writes records that are an hour old to the first partition.
func (c *commandLine) writeSized(t *testing.T, topic string, count, size int) {
	t.Helper()
	records, value := make([]*kgo.Record, count), make([]byte, size)
	for i := range records {
		records[i] = &kgo.Record{Topic: topic, Value: value, Timestamp: time.Now().Add(-time.Hour)}
	}
	c.writeRecords(t, records)
}

// commit sets the offset of a group in the first partition.
func (c *commandLine) commit(t *testing.T, group, topic string, at int64) {
	t.Helper()
	offsets := kadm.Offsets{}
	offsets.AddOffset(topic, 0, at, -1)
	kafkatest.Eventually(t, func(ctx context.Context) error { return kadm.NewClient(c.raw).CommitAllOffsets(ctx, group, offsets) })
}

func (c *commandLine) predictRemoval(t *testing.T) {
	manifest := cases.Short("").Topic("audit")
	_, size := c.extentOf(t, "audit")
	idle := c.predict(t, manifest, "")["audit"]
	if idle.Records.Value != 2*recordsPerPartition || idle.Bytes.Value != size || idle.BeingWritten || idle.NewestRecord.IsZero() || idle.Groups[0].Active {
		t.Errorf("an idle topic: %+v", idle)
	}
	for _, format := range []string{"text", "github", "junit"} {
		if out := c.compareFiles(t, format); !strings.Contains(string(out), "12,000 records") {
			t.Errorf("%s lacks the figures: %s", format, out)
		}
	}
	user, err := kgo.NewClient(kgo.SeedBrokers(c.cluster.Bootstrap()...), kgo.ConsumerGroup("archive"), kgo.ConsumeTopics("audit"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(user.Close)
	user.PollRecords(t.Context(), 1)
	go func() {
		for tick := time.Tick(20 * time.Millisecond); t.Context().Err() == nil; <-tick {
			user.Produce(t.Context(), &kgo.Record{Topic: "audit", Timestamp: time.Now().Add(-time.Hour)}, nil)
		}
	}()
	if err := user.ProduceSync(t.Context(), &kgo.Record{Topic: "audit"}).FirstErr(); err != nil {
		t.Fatal(err)
	}
	used := c.predict(t, manifest, "")["audit"]
	if !used.BeingWritten || !slices.ContainsFunc(used.Groups, func(g loss.Group) bool { return g.Name == "archive" && g.Active }) {
		t.Errorf("a topic in use: %+v", used)
	}
}

// predict returns the figures by the name of the resource.
func (c *commandLine) predict(t *testing.T, old, now string) map[string]*loss.Impact {
	t.Helper()
	for name, text := range map[string]string{"old.yaml": old, "new.yaml": now} {
		if err := os.WriteFile(filepath.Join(c.dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	var report struct {
		Messages []struct {
			Name, Message string
			Loss          *loss.Impact
		}
	}
	if err := json.Unmarshal(c.compareFiles(t, "json"), &report); err != nil {
		t.Fatal(err)
	}
	figures := map[string]*loss.Impact{}
	for _, m := range report.Messages {
		if t.Log(m.Message); m.Loss != nil {
			figures[m.Name] = m.Loss
		}
	}
	return figures
}

func (c *commandLine) compareFiles(t *testing.T, format string) []byte {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), c.binary, append([]string{"validate", "-f", "new.yaml", "--old", "old.yaml", "-o", format}, c.connection...)...)
	cmd.Dir = c.dir
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	return out
}

func (c *commandLine) agedTopic(t *testing.T, name, configs string, age func(int) time.Duration) {
	t.Helper()
	c.topic(t, name, []int32{0, 1}, []int32{1, 0})
	c.replaceConfigs(t, name, configs)
	c.setTopicConfig(t, name, "segment.bytes", "1048576")
	c.writeAged(t, name, recordsPerPartition, age)
	for group, at := range map[string]int64{"billing": billingOffset, "up-to-date": recordsPerPartition} {
		offsets := kadm.Offsets{}
		offsets.AddOffset(name, 0, at, -1)
		offsets.AddOffset(name, 1, at, -1)
		kafkatest.Eventually(t, func(ctx context.Context) error { return kadm.NewClient(c.raw).CommitAllOffsets(ctx, group, offsets) })
	}
}

// replaceConfigs does to a topic what an operator does.
func (c *commandLine) replaceConfigs(t *testing.T, topic, configs string) {
	t.Helper()
	var all []kadm.AlterConfig
	for name, raw := range cases.Short(configs) {
		all = append(all, kadm.AlterConfig{Name: name, Value: new(strings.Trim(string(raw), `"`))})
	}
	if answers, err := kadm.NewClient(c.raw).AlterTopicConfigsState(t.Context(), all, topic); err != nil || answers[0].Err != nil {
		t.Fatal(answers, err)
	}
}

func (c *commandLine) writeAged(t *testing.T, topic string, perPartition int, age func(int) time.Duration) {
	t.Helper()
	var records []*kgo.Record
	for i, value := 0, make([]byte, 4000); i < 2*perPartition; i++ {
		records = append(records, &kgo.Record{Topic: topic, Partition: int32(i % 2), Key: fmt.Append(nil, i), Value: value, Timestamp: time.Now().Add(-age(i / 2))})
	}
	c.writeRecords(t, records)
}

func (c *commandLine) writeRecords(t *testing.T, records []*kgo.Record) {
	t.Helper()
	producer, err := kgo.NewClient(kgo.SeedBrokers(c.cluster.Bootstrap()...), kgo.RecordPartitioner(kgo.ManualPartitioner()),
		kgo.ProducerBatchCompression(kgo.NoCompression()), kgo.ProducerBatchMaxBytes(128<<10))
	if err != nil {
		t.Fatal(err)
	}
	defer producer.Close()
	if err := producer.ProduceSync(t.Context(), records...).FirstErr(); err != nil {
		t.Fatal(err)
	}
}

// extentOf returns how many records of a topic were deleted, and the size that its leaders have left.
func (c *commandLine) extentOf(t *testing.T, topic string) (deleted, size int64) {
	t.Helper()
	admin := kadm.NewClient(c.raw)
	starts, err := admin.ListStartOffsets(t.Context(), topic)
	dirs, dirsErr := admin.DescribeAllLogDirs(t.Context(), nil)
	if err := errors.Join(err, starts.Error(), dirsErr); err != nil {
		t.Fatal(err)
	}
	for id := range int32(2) { // the broker with its ID leads a partition
		replica, _ := dirs[id].LookupPartition(topic, id)
		deleted, size = deleted+starts[topic][id].Offset, size+replica.Size
	}
	return deleted, size
}
