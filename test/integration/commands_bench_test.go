package integration

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"
	"golang.org/x/sync/errgroup"
	corev1 "k8s.io/api/core/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/words"
	"github.com/sluice-kafka/sluice/test/harness"
	"github.com/sluice-kafka/sluice/test/kafka/kafkatest"
)

// measureCommand runs the binary, and reports its CPU time and peak memory. Its output has to contain a text.
func measureCommand(b *testing.B, want string, args ...string) {
	binary, err := harness.Binary(b.Context())
	if err != nil {
		b.Fatal(err)
	}
	var cpu time.Duration
	var peak int
	for b.Loop() {
		var out strings.Builder
		cmd := exec.CommandContext(b.Context(), binary, args...)
		cmd.Stdout, cmd.Stderr, cmd.Env = &out, &out, append(os.Environ(), harness.DefaultGOGC)
		if err := cmd.Start(); err != nil {
			b.Fatal(err)
		}
		peak = max(peak, peakKiB(cmd.Process.Pid))
		if err := cmd.Wait(); !strings.Contains(out.String(), want) {
			b.Fatalf("%v: %s", err, words.CutMiddle(out.String(), 2000))
		}
		cpu += cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()
	}
	b.ReportMetric(cpu.Seconds()/float64(b.N), "CPU-s/op")
	b.ReportMetric(float64(peak)/1024, "peak-MiB")
}

// peakKiB follows a process until it ends. Its rusage would include the memory of this process, from before the exec.
func peakKiB(pid int) (peak int) {
	for range time.Tick(2 * time.Millisecond) {
		text, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
		_, value, _ := strings.Cut(string(text), "VmHWM:")
		if _, err := fmt.Sscan(value, &peak); err != nil {
			break
		}
	}
	return peak
}

// BenchmarkCheckCommand checks 200 fake brokers over the network. Every tenth topic needs all of its three replicas.
func BenchmarkCheckCommand(b *testing.B) {
	for _, partitions := range []int32{10_000, 100_000} {
		b.Run(fmt.Sprint(partitions), func(b *testing.B) {
			embedded := kafkatest.StartEmbedded(b, 200)
			answerAsLargeCluster(embedded.Fake, partitions, func(_ int, port int32) (string, int32) { return "127.0.0.1", port })
			measureCommand(b, `"unknown":[]`, "check", "-o", "json", "--bootstrap-server", embedded.Bootstrap()[0])
		})
	}
}

func answerAsLargeCluster(fake *kfake.Cluster, partitions int32, advertise func(id int, port int32) (string, int32)) {
	const perTopic = 10
	var metadata kmsg.MetadataResponse
	var registration kmsg.DescribeClusterResponse
	for id, address := range fake.ListenAddrs() {
		host, port := advertise(id, int32(netip.MustParseAddrPort(address).Port()))
		rack := fmt.Sprint("rack-", id%4)
		metadata.Brokers = append(metadata.Brokers, kmsg.MetadataResponseBroker{NodeID: int32(id), Host: host, Port: port, Rack: &rack})
		registration.Brokers = append(registration.Brokers, kmsg.DescribeClusterResponseBroker{NodeID: int32(id), Host: host, Port: port, Rack: &rack})
	}
	registration.ClusterID, registration.EndpointType = "large", 1
	brokers := int32(len(metadata.Brokers))
	logs := make([][]kmsg.DescribeLogDirsResponseDirTopic, brokers)
	for i := range partitions / perTopic {
		topic := kmsg.MetadataResponseTopic{Topic: new(fmt.Sprint("topic-", i)), TopicID: [16]byte{1, byte(i), byte(i >> 8)}}
		for id := range int32(perTopic) {
			first := i*perTopic + id
			replicas := []int32{first % brokers, (first + 1) % brokers, (first + 2) % brokers}
			topic.Partitions = append(topic.Partitions, kmsg.MetadataResponseTopicPartition{Partition: id, Leader: replicas[0], Replicas: replicas, ISR: replicas})
			for _, broker := range replicas {
				logs[broker] = append(logs[broker], kmsg.DescribeLogDirsResponseDirTopic{Topic: *topic.Topic, Partitions: []kmsg.DescribeLogDirsResponseDirTopicPartition{{Partition: id}}})
			}
		}
		metadata.Topics = append(metadata.Topics, topic)
	}
	fake.Control(func(req kmsg.Request) (resp kmsg.Response, _ error, _ bool) {
		fake.KeepControl()
		switch req := req.(type) {
		case *kmsg.MetadataRequest:
			answer := metadata
			if req.Topics != nil {
				answer.Topics = nil
			}
			for _, probe := range req.Topics {
				answer.Topics = append(answer.Topics, kmsg.MetadataResponseTopic{Topic: probe.Topic, ErrorCode: kerr.UnknownTopicOrPartition.Code})
			}
			resp = &answer
		case *kmsg.DescribeClusterRequest:
			resp = new(registration)
		case *kmsg.DescribeLogDirsRequest:
			resp = &kmsg.DescribeLogDirsResponse{Dirs: []kmsg.DescribeLogDirsResponseDir{{Dir: "/data", TotalBytes: 2e12, UsableBytes: 1e12, Topics: logs[fake.CurrentNode()]}}}
		case *kmsg.DescribeConfigsRequest:
			resp = largeClusterConfigs(req)
		default:
			return nil, nil, false
		}
		resp.SetVersion(req.GetVersion())
		return resp, nil, true
	})
}

func largeClusterConfigs(req *kmsg.DescribeConfigsRequest) *kmsg.DescribeConfigsResponse {
	resp := &kmsg.DescribeConfigsResponse{}
	for _, r := range req.Resources {
		values := map[string]string{"min.insync.replicas": "2"}
		if strings.HasSuffix(r.ResourceName, "0") {
			values["min.insync.replicas"] = "3"
		}
		answer := kmsg.DescribeConfigsResponseResource{ResourceType: r.ResourceType, ResourceName: r.ResourceName}
		for _, name := range r.ConfigNames {
			answer.Configs = append(answer.Configs, kmsg.DescribeConfigsResponseResourceConfig{Name: name, Value: new(values[name]), Source: kmsg.ConfigSourceDefaultConfig})
		}
		resp.Resources = append(resp.Resources, answer)
	}
	return resp
}

// BenchmarkStatusCommand reads 10,000 ready topics from a real API server.
func BenchmarkStatusCommand(b *testing.B) {
	plane, err := harness.StartControlPlane(b.Context(), harness.ControlPlaneOptions{Out: os.Stderr, Dir: b.TempDir()})
	if err != nil {
		b.Fatal(err)
	}
	b.Cleanup(func() { _ = plane.Stop() })
	if err := plane.InstallCRDs(b.Context()); err != nil {
		b.Fatal(err)
	}
	group, ctx := errgroup.WithContext(b.Context())
	group.SetLimit(16)
	for i := range 10_000 {
		group.Go(func() error {
			manifest := fmt.Sprintf(`{"apiVersion":"kafka.strimzi.io/v1","kind":"KafkaTopic","metadata":{"name":"topic-%d","namespace":"default",`+
				`"labels":{"strimzi.io/cluster":"shop"}},"spec":{"partitions":6,"replicas":3,"config":{"retention.ms":604800000,"min.insync.replicas":2}}}`, i)
			topic := &apiv1.KafkaTopic{}
			topic.Annotations, topic.Finalizers = map[string]string{corev1.LastAppliedConfigAnnotation: manifest}, []string{apiv1.FinalizerTopic}
			if err := errors.Join(json.Unmarshal([]byte(manifest), topic), plane.Client.Create(ctx, topic)); err != nil {
				return err
			}
			topic.Status = apiv1.KafkaTopicStatus{
				ObservedGeneration: 1, TopicName: topic.Name, TopicID: "FNN1tub4l5SyLKXcGE1GGQ", Partitions: 6, Replicas: 3,
				Conditions: []apiv1.Condition{{Type: apiv1.ConditionReady, Status: "True", LastTransitionTime: "2026-01-01T00:00:00Z"}},
			}
			return plane.Client.Status().Update(ctx, topic)
		})
	}
	if err := group.Wait(); err != nil {
		b.Fatal(err)
	}
	measureCommand(b, "10000 of 10000", "status", "--kubeconfig", plane.Kubeconfig)
}
