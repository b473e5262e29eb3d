package e2e

import (
	"context"
	"errors"
	"fmt"
	"math"
	"os/exec"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	storagev1 "k8s.io/api/storage/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/facts"
	kafkaclient "github.com/sluice-kafka/sluice/internal/kafka"
	"github.com/sluice-kafka/sluice/test/harness"
	"github.com/sluice-kafka/sluice/test/kafka"
	"github.com/sluice-kafka/sluice/test/kafka/kafkatest"
	"github.com/sluice-kafka/sluice/test/suite"
)

const otherDisksGuide = "docs/guides/other-disks.md"

// The indexes of the command blocks in otherDisksGuide.
const (
	blockReplacePool = iota
	blockDeleteOldPool
	blockMoveBrokersOut
	blockAddVolume
	blockEmptyAndRemoveVolume
	otherDisksBlocks
)

// disksCluster has the pool "brokers" with the brokers 0 and 1 in rack a, each on a small disk of its own. Rack b has the
// controller and broker 2 in the pool "mixed", and broker 3. Each partition has one replica in each rack.
type disksCluster struct {
	*cluster
	records load
	guide   []block
}

func TestGuideToOtherDisksWorksAsWritten(t *testing.T) {
	suite.Declare(t, suite.Nightly, suite.Docs)
	c := startKubernetes(t, harness.ControlPlaneOptions{}, nil)
	c.mountEmptyDisk()
	c.install()
	c.awaitAdmission()
	d := c.createDisksCluster(func(k *unstructured.Unstructured) {
		k.SetAnnotations(map[string]string{apiv1.AnnotationSluiceManaged: "true"})
		section := k.Object["spec"].(map[string]any)["kafka"].(map[string]any)
		section["version"], section["rack"] = kafka.DefaultVersion, map[string]any{"topologyKey": corev1.LabelTopologyZone}
	})
	c.slowly()
	d.movesToOtherDisks(func(c *cluster) {
		c.patch(map[string]any{"spec": map[string]any{"cruiseControl": nil}})
	})
}

// TestGuideToOtherDisksRemovesNothingAfterAFailedStep runs the blocks with mocks, in a shell that continues after errors, as a
// reader's does.
func TestGuideToOtherDisksRemovesNothingAfterAFailedStep(t *testing.T) {
	suite.Declare(t, suite.Long, suite.Docs)
	const mocks = `
		kubectl() {
			[ "$1" != "$FAILS" ] || return 1
			case $1 in
			get) echo 0 ;;
			create) read -r ;;
			scale | patch | delete) echo removed ;;
			esac
		}
		jq() { [ "$FAILS" != jq ] && read -r && echo "$REPLY"; }
		sluice() { [ "$FAILS" != sluice ]; }
	`
	guide := readBlocks(t, otherDisksGuide)
	for index, steps := range map[int][]string{
		blockReplacePool:          {"get", "jq", "create"},
		blockDeleteOldPool:        {"wait"},
		blockMoveBrokersOut:       {"get", "jq", "create"},
		blockEmptyAndRemoveVolume: {"get", "sluice"},
	} {
		for _, failing := range append(steps, "nothing") {
			cmd := exec.CommandContext(t.Context(), "bash", "-c", mocks+guide[index].script)
			cmd.Env = []string{"FAILS=" + failing}
			out, err := cmd.CombinedOutput()
			if strings.Contains(string(out), "removed") != (failing == "nothing") {
				t.Errorf("%s:%d: when %s fails, the block ends with %v and prints %q", otherDisksGuide, guide[index].line, failing, err, out)
			}
		}
	}
}

// poolInRack has its rack both as a zone and in a variable, because the tests lack the image with which Strimzi reads a zone.
func poolInRack(t *testing.T, pool, rack, ids string, replicas int, roles ...string) *unstructured.Unstructured {
	t.Helper()
	p := poolInZone(t, pool, rack, ids, replicas)
	if err := errors.Join(unstructured.SetNestedStringSlice(p.Object, roles, "spec", "roles"),
		unstructured.SetNestedSlice(p.Object, []any{map[string]any{"name": "RACK", "value": rack}}, "spec", "template", "kafkaContainer", "env")); err != nil {
		t.Fatal(err)
	}
	return p
}

// createDisksCluster creates the cluster. The function adapt decides whether Sluice or Strimzi runs it.
func (c *cluster) createDisksCluster(adapt func(*unstructured.Unstructured)) disksCluster {
	c.t.Helper()
	k := &unstructured.Unstructured{}
	fromYAML(`
apiVersion: kafka.strimzi.io/v1
kind: Kafka
metadata: {name: `+name+`, namespace: `+namespace+`}
spec:
  kafka:
    listeners: [{name: plain, port: 9092, type: internal, tls: false}]
    rack: {type: environment-variable, envVarName: RACK}
    config: {log.segment.delete.delay.ms: 1000}
`, k)
	adapt(k)
	brokers := poolInRack(c.t, "brokers", "a", "[0, 1]", 2, apiv1.RoleBroker)
	brokers.Object["spec"].(map[string]any)["storage"] = sizedStorage("240M")
	// The guide must also work for a pool without JBOD.
	mixed := poolInRack(c.t, "mixed", "b", "[2]", 1, apiv1.RoleBroker, apiv1.RoleController)
	mixed.Object["spec"].(map[string]any)["storage"] = map[string]any{"type": "persistent-claim", "size": "1Gi"}
	create(c.t, c.client, &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: namespace}},
		&storagev1.StorageClass{ObjectMeta: metav1.ObjectMeta{Name: "sized"}, Provisioner: "folder.node-agent.sluice.dev", AllowVolumeExpansion: new(true)},
		brokers, mixed, poolInRack(c.t, "more", "b", "[3]", 1, apiv1.RoleBroker), k)
	c.await(10*time.Minute, c.isReady)

	c.access = access{Reader: c.client, port: 9092}
	var err error
	if c.admin, err = kafkaclient.New(kafkaclient.Config{BootstrapServers: []string{bootstrap(9092)}, Timeout: kafkatest.Timeout}); err != nil {
		c.t.Fatal(err)
	}
	c.t.Cleanup(c.admin.Close)
	c.await(time.Minute, c.registered(0, 1, 2, 3))
	c.createTopic("orders", 4, 2)
	c.createTopic("bulk", 12, 2)
	c.fill("bulk", 12, 19_000_000)
	d := disksCluster{cluster: c, records: c.startLingeringLoad(time.Second, "orders"), guide: readBlocks(c.t, otherDisksGuide)}
	if len(d.guide) != otherDisksBlocks {
		c.t.Fatalf("%s has %d blocks, want %d", otherDisksGuide, len(d.guide), otherDisksBlocks)
	}
	return d
}

// sizedStorage has a class for which the nodes mount a file system of exactly that size.
func sizedStorage(size string) (storage map[string]any) {
	fromYAML("{type: jbod, volumes: [{id: 0, type: persistent-claim, class: sized, deleteClaim: true, size: "+size+"}]}", &storage)
	return storage
}

// movesToOtherDisks expects a throttle of 1 MB/s, which only the first scene needs.
func (d disksCluster) movesToOtherDisks(liftThrottle func(*cluster)) {
	play := func(name string, scene func(disksCluster)) {
		d.scene(name, func(c *cluster) {
			scene(disksCluster{c, d.records, d.guide})
			(&beside{cluster: c, records: d.records}).noRecordIsLost()
		})
	}
	play("scale-down that does not fit", disksCluster.scaleDownThatDoesNotFit)
	liftThrottle(d.cluster)
	play("JBOD volume", disksCluster.replaceVolume)
	play("pool of brokers", disksCluster.replacePool)
	play("pool with controllers", disksCluster.moveBrokersOut)
	d.records.stopAndVerify()
}

// follow runs a block of the guide, and returns its output.
func (d disksCluster) follow(block int) string {
	d.t.Helper()
	out, err := openTerminal(d.t, *d.cluster).outsideKubernetes().run(d.guide[block].script)
	if err != nil {
		d.t.Fatalf("%s:%d: %v", otherDisksGuide, d.guide[block].line, err)
	}
	return out
}

// bytesOn returns the size that a broker reports for its replicas, and the share of its first disk that is in use.
func (d disksCluster) bytesOn(broker int32) (bytes int64, usage float64) {
	d.t.Helper()
	dirs, err := d.admin.Replicas(d.t.Context(), broker)
	if err != nil {
		d.t.Fatal(err)
	}
	for _, dir := range dirs {
		bytes += dir.Bytes
	}
	return bytes, 1 - float64(dirs[0].Usable)/float64(dirs[0].Total)
}

// factsShowTheData waits until Sluice has observed all the data in the topic "bulk".
func (d disksCluster) factsShowTheData(ctx context.Context) error {
	cm := &corev1.ConfigMap{}
	if err := d.client.Get(ctx, client.ObjectKey{Namespace: namespace, Name: facts.Name(name)}, cm); err != nil {
		return err
	}
	published, err := facts.Decode(cm)
	var sum int64
	for _, b := range published.Brokers {
		bytes, _ := b.Bytes()
		sum += bytes
	}
	if want := int64(2 * 12 * 19_000_000); err == nil && sum < want*99/100 {
		err = fmt.Errorf("the facts have %d of %d bytes", sum, want)
	}
	return err
}

var scaleDownFigures = regexp.MustCompile(`at last check, it held (\d+) replicas of ([\d.]+) MB.* at least ((\d+) minutes? ?)?((\d+) seconds?)? at 1 MB/s`)

// scaleDownThatDoesNotFit removes broker 1, whose data would fit the cluster but not its rack. It then follows the advice.
func (d disksCluster) scaleDownThatDoesNotFit() {
	d.await(2*time.Minute, d.factsShowTheData)
	term := openTerminal(d.t, *d.cluster)
	validated, err := term.run(`kubectl get kafkanodepool brokers -n kafka -o json | jq '.spec.replicas = 1' >pool.json
		sluice validate -f pool.json --kube-context "$(kubectl config current-context)"`)
	before, _ := d.bytesOn(0)
	start := time.Now()
	warned, scaleErr := term.run("kubectl scale kafkanodepool brokers -n kafka --replicas=1")
	if err := errors.Join(err, scaleErr); err != nil {
		d.t.Fatal(err)
	}
	for _, out := range []string{validated, warned} {
		if !scaleDownFigures.MatchString(out) || !strings.Contains(out, `does not fit: the remaining disks in rack "a"`) {
			d.t.Fatalf("the figures or the verdict are missing in %q", out)
		}
	}
	number := func(group int) float64 {
		n, _ := strconv.ParseFloat(scaleDownFigures.FindStringSubmatch(warned)[group], 64)
		return n
	}
	predicted, least := number(2)*1e6, time.Duration(60*number(4)+number(6))*time.Second

	d.await(5*time.Minute, func(context.Context) error {
		if out, _ := kubectl(d.t, d.plane, "get", "kafka,configmap", "-n", namespace, "-o", "yaml").CombinedOutput(); !strings.Contains(string(out), "RebalanceFailed") {
			return errors.New("the drain has not stopped")
		}
		return nil
	})
	_, usage := d.bytesOn(0)
	left := d.mustHold("")[1]
	d.t.Logf("the drain stopped with %d replicas left on broker 1, and the disk of broker 0 %.1f%% full", left, 100*usage)
	if left == 0 || usage > 0.81 || usage < 0.70 {
		d.t.Fatal("the drain did not stop at the disk limit of 80%")
	}

	d.patchPool("brokers", map[string]any{"spec": map[string]any{"storage": sizedStorage("600M")}})
	d.await(10*time.Minute, d.registered(0, 2, 3))
	after, _ := d.bytesOn(0)
	copied, took := float64(after-before), time.Since(start)
	d.t.Logf("predicted %.1f MB and at least %s; copied %.1f MB in %s", predicted/1e6, least, copied/1e6, took.Round(time.Second))
	if math.Abs(predicted-copied) > 0.1*copied || took < least {
		d.t.Error("the prediction was wrong")
	}
}

func (d disksCluster) hasLogDirs(broker int32, want int) func(context.Context) error {
	return func(ctx context.Context) error {
		dirs, err := d.admin.Replicas(ctx, broker)
		if err == nil && len(dirs) != want {
			err = fmt.Errorf("broker %d has %d log directories, want %d", broker, len(dirs), want)
		}
		return errors.Join(err, d.isInSync(ctx))
	}
}

func (d disksCluster) isInSync(ctx context.Context) error {
	partitions, err := d.admin.Partitions(ctx)
	for _, p := range partitions {
		if len(p.Replicas) != 2 || len(p.InSync) != 2 {
			return fmt.Errorf("want two replicas in sync: %+v", p)
		}
	}
	return err
}

func (d disksCluster) replaceVolume() {
	d.follow(blockAddVolume)
	d.await(5*time.Minute, d.hasLogDirs(0, 2))
	const removal = `[{"op": "remove", "path": "/spec/storage/volumes/0"}]`
	d.await(time.Minute, func(context.Context) error {
		// A dry run, because the last observation may be from while the broker restarted.
		out, err := kubectl(d.t, d.plane, "patch", "kafkanodepool", "brokers", "-n", namespace, "--type=json", "-p", removal, "--dry-run=server").CombinedOutput()
		if !strings.Contains(string(out), "[pool-volume-holds-replicas]") {
			d.t.Fatalf("the removal of a volume with replicas gets no answer of its rule: %s", out)
		}
		if err == nil {
			return fmt.Errorf("the removal of a volume with replicas is not refused: %s", out)
		}
		d.t.Logf("%s", out)
		return nil
	})
	before, _ := d.bytesOn(0)
	d.follow(blockEmptyAndRemoveVolume)
	d.await(5*time.Minute, d.hasLogDirs(0, 1))
	if after, _ := d.bytesOn(0); after < before {
		d.t.Errorf("broker 0 had %d bytes, and has %d", before, after)
	}
}

// brokersAreThoseOf expects pools of one broker each. Sluice and Strimzi differ in when they reuse an ID.
func (d disksCluster) brokersAreThoseOf(ctx context.Context, pools []string) error {
	var want []int32
	for _, name := range pools {
		pool := &apiv1.KafkaNodePool{}
		if err := d.client.Get(ctx, client.ObjectKey{Namespace: namespace, Name: name}, pool); err != nil {
			return err
		}
		if len(pool.Status.NodeIDs) != 1 {
			return fmt.Errorf("pool %s has the nodes %v", name, pool.Status.NodeIDs)
		}
		want = append(want, int32(pool.Status.NodeIDs[0]))
	}
	slices.Sort(want)
	return d.registered(want...)(ctx)
}

// copiesOnce fails if a replica goes to a broker on which it does not stay, or a partition leaves a rack, before only
// the brokers of some pools are left.
func (d disksCluster) copiesOnce(start func(), pools ...string) {
	d.t.Helper()
	seen := &placements{zones: map[int32]string{}, visited: map[string][]int32{}}
	d.await(time.Minute, func(ctx context.Context) error { return seen.observe(ctx, d.cluster) })
	start()
	d.await(10*time.Minute, func(ctx context.Context) error {
		return errors.Join(seen.observe(ctx, d.cluster), d.brokersAreThoseOf(ctx, pools), d.isInSync(ctx))
	})
	copies := 0
	for partition, visited := range seen.visited {
		copies += len(visited) - 2
		if slices.ContainsFunc(visited[2:], func(id int32) bool { return !slices.Contains(seen.last[partition], id) }) {
			d.t.Errorf("%s was copied twice: it has been on %v, and is on %v", partition, visited, seen.last[partition])
		}
	}
	d.t.Logf("%d copies of %d partitions in %d observations; the brokers hold %v", copies, len(seen.visited), seen.times, d.mustHold(""))
}

func (d disksCluster) replacePool() {
	if out, err := kubectl(d.t, d.plane, "delete", "kafkanodepool", "brokers", "-n", namespace).CombinedOutput(); err == nil || !strings.Contains(string(out), "held 16 replicas") {
		d.t.Fatalf("the deletion of a pool with replicas is not refused with their number: %s", out)
	}
	d.copiesOnce(func() { d.follow(blockReplacePool) }, "brokers-fast", "mixed", "more")
	d.follow(blockDeleteOldPool)
}

func (d disksCluster) moveBrokersOut() {
	d.copiesOnce(func() { d.follow(blockMoveBrokersOut) }, "brokers-fast", "data", "more")
	d.await(5*time.Minute, d.isReady)
}
