package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"time"

	corev1 "k8s.io/api/core/v1"

	kafkaclient "github.com/sluice-kafka/sluice/internal/kafka"
	"github.com/sluice-kafka/sluice/test/harness"
	"github.com/sluice-kafka/sluice/test/kafka"
	"github.com/sluice-kafka/sluice/test/kafka/traffic"
)

// clusterPart is the argument by which the demo runs its second part: a Kafka
// cluster that Sluice runs, in a network of its own.
const clusterPart = "cluster"

// bootstrap is where clients reach the cluster.
const bootstrap = cluster + "-kafka-bootstrap." + namespace + ".svc:9092"

// runCluster runs the second part in a process of its own: pods need a separate
// network, while this process stays in the machine's.
func (d *demo) runCluster(ctx context.Context) error {
	if missing := clusterMissing(); missing != nil {
		if os.Getenv("CI") == "true" && os.Getenv("DEMO_KAFKA") != "embedded" {
			return missing
		}
		d.chapter("A cluster that Sluice runs is not shown")
		d.answer(missing.Error())
		return nil
	}
	self, err := os.Executable()
	if err != nil {
		return err
	}
	cmd := exec.CommandContext(ctx, self, clusterPart, d.plane.Kubeconfig)
	cmd.Stdout, cmd.Stderr = d.out, os.Stderr
	// Isolate forwards this signal; a terminal's Ctrl-C has reached the process already.
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) }
	cmd.WaitDelay = stopTimeout
	// Ctrl-C ends whatever is left running, but Run still returns an error then.
	err = cmd.Run()
	switch cmd.ProcessState.ExitCode() {
	case 0:
		return nil
	case 1:
		return errReported
	default:
		return fmt.Errorf("the part on a cluster that Sluice runs: %w", err)
	}
}

// clusterMissing returns what the second part needs and this machine lacks.
func clusterMissing() error {
	if os.Getenv("DEMO_KAFKA") == "embedded" {
		return errors.New("DEMO_KAFKA=embedded: an embedded Kafka has no broker processes to scale")
	}
	if err := kafka.Available(); err != nil {
		return err
	}
	return harness.CanIsolate()
}

// runningDemo is the second part.
type runningDemo struct {
	*story
	plane    *harness.ControlPlane
	operator *harness.Operator
	kubectl  *kubectl
	admin    *kafkaclient.Client
	traffic  *traffic.Traffic
	shown    map[string]bool // Events
}

// prepareCluster has built and downloaded what the second part needs.
func prepareCluster(ctx context.Context) error {
	if err := harness.PrepareNodes(ctx, os.Stdout); err != nil {
		return err
	}
	_, err := kafka.Image(ctx, kafka.DefaultVersion, os.Stdout)
	return err
}

// runIsolated is the second part, whose process Isolate moves first.
func runIsolated(ctx context.Context) error {
	if err := harness.Isolate(func() error { return prepareCluster(ctx) }); err != nil {
		return err
	}
	return runChapters(ctx)
}

func runChapters(ctx context.Context) (err error) {
	d := &runningDemo{story: &story{out: os.Stdout}, shown: map[string]bool{}}
	defer func() { err = errors.Join(err, d.stop()) }()
	for _, chapter := range []func(context.Context) error{d.start, d.bringUp, d.relieve, d.predictLoss, d.fill, d.scaleDown, d.scaleUp, d.checkOutages, d.verify, d.keep} {
		if err := chapter(ctx); err != nil {
			if ctx.Err() != nil {
				return err
			}
			return errors.Join(err, keepLogs(d.plane, logFolder))
		}
	}
	return nil
}

func (d *runningDemo) start(ctx context.Context) error {
	d.chapter("Starting a second Kubernetes, which can run the pods of a Kafka cluster")
	image, err := kafka.Image(ctx, kafka.DefaultVersion, d.out)
	if err != nil {
		return err
	}
	err = harness.Step(d.out, "A control plane and two nodes, in an isolated network", func() error {
		if d.plane, err = harness.StartControlPlane(ctx, harness.ControlPlaneOptions{ControllerManager: true, Out: d.out}); err != nil {
			return err
		}
		_, err = d.plane.StartNodes(ctx, harness.NodesOptions{
			Nodes: map[string]map[string]string{
				"node-a": {corev1.LabelTopologyZone: "a"}, "node-b": {corev1.LabelTopologyZone: "b"},
			},
			Images: map[string]harness.Image{kafka.ImageName(kafka.DefaultVersion): {Folder: image, Path: kafka.ImagePath}},
			Env:    harness.JVM(),
			Out:    d.out,
		})
		return err
	})
	if err != nil {
		return err
	}
	err = harness.Step(d.out, "cert-manager", func() error { return d.plane.StartCertManager(ctx, d.out) })
	if err != nil {
		return err
	}
	err = harness.Step(d.out, "The chart, and the operator under its roles", func() error {
		installed, err := d.plane.InstallChart(ctx, d.out, nil)
		if err != nil {
			return err
		}
		d.operator, err = installed.StartOperator(ctx)
		return err
	})
	if err != nil {
		return err
	}
	if d.kubectl, err = newKubectl(d.plane.Config, d.story); err != nil {
		return err
	}
	return d.kubectl.createNamespace(ctx, namespace)
}

func (d *runningDemo) bringUp(ctx context.Context) error {
	d.chapter("Five brokers from a Kafka and two pools")
	refusal, _, err := d.kubectl.apply(ctx, "cluster.yaml")
	if err != nil {
		return err
	}
	if refusal != "" {
		return errors.New(refusal)
	}
	start := time.Now()
	d.blank()
	if err := d.await(ctx, d.clusterReady); err != nil {
		return err
	}
	d.say("Ready after %s.", time.Since(start).Round(100*time.Millisecond))
	if err := d.kubectl.show(ctx, "kafka,kafkanodepools"); err != nil {
		return err
	}
	if err := d.showEncryption(ctx); err != nil {
		return err
	}
	d.admin, err = kafkaclient.New(kafkaclient.Config{BootstrapServers: []string{bootstrap}, Timeout: patience / 4})
	return err
}

// showEncryption tries to connect to a broker as the other brokers do, but without a certificate.
func (d *runningDemo) showEncryption(ctx context.Context) error {
	stranger, err := kafkaclient.New(kafkaclient.Config{BootstrapServers: []string{strings.Replace(bootstrap, ":9092", ":9091", 1)}, Timeout: 3 * time.Second})
	if err != nil {
		return err
	}
	defer stranger.Close()
	_, err = stranger.DescribeCluster(ctx)
	return d.check(err != nil, "the nodes encrypt what they send to each other, and refuse connections without a certificate of this cluster")
}

func (d *runningDemo) stop() error {
	var errs []error
	if d.admin != nil {
		d.admin.Close()
	}
	if d.operator != nil {
		errs = append(errs, d.operator.Stop())
	}
	if d.plane != nil {
		errs = append(errs, d.plane.Stop())
	}
	return errors.Join(errs...)
}
