package main

import (
	"context"
	"errors"
	"os"
	"time"

	corev1 "k8s.io/api/core/v1"

	kafkaclient "github.com/sluice-kafka/sluice/internal/kafka"
	"github.com/sluice-kafka/sluice/test/harness"
	"github.com/sluice-kafka/sluice/test/kafka"
	"github.com/sluice-kafka/sluice/test/kafka/traffic"
)

const (
	// cluster and namespace are those of the demo's Kafka.
	cluster   = "my-cluster"
	namespace = "kafka"
	// trialNamespace has the manifests of the first scenes, for which nothing runs.
	trialNamespace = "trial"
	// bootstrap is where clients reach the cluster that Sluice runs.
	bootstrap = cluster + "-kafka-bootstrap." + namespace + ".svc:9092"
	// resync is short in the longer demo, so that the user sees a resync.
	resync = 8 * time.Second
	// stopTimeout bounds how long the parts may take to stop.
	stopTimeout = time.Minute
)

// demo holds the running parts.
type demo struct {
	*story
	// all adds the scenes of `make demo-all`.
	all bool
	// noCluster says why Sluice cannot run a cluster of real brokers here. The topics are then in standIn.
	noCluster error
	standIn   kafka.Kafka

	plane    *harness.ControlPlane
	operator *harness.Operator
	kubectl  *kubectl
	admin    *kafkaclient.Client
	traffic  *traffic.Traffic
}

// chooseKafka finds out whether Sluice can run a cluster here. If so, the demo moves into a network of its own, as pods need.
func (d *demo) chooseKafka(ctx context.Context) error {
	switch {
	case os.Getenv("DEMO_KAFKA") == "embedded":
		d.noCluster = errors.New("DEMO_KAFKA=embedded asks for the embedded Kafka")
		return nil
	case kafka.Available() != nil:
		d.noCluster = errors.New("they need Java 17 or newer and Maven")
	default:
		if err := harness.CanIsolate(); err != nil {
			d.noCluster = errors.Join(errors.New("their pods need the namespaces of Linux"), err)
		}
	}
	if d.noCluster == nil {
		return harness.Isolate(func() error { return d.download(ctx) })
	}
	if os.Getenv("CI") == "true" {
		return errors.Join(errors.New("CI=true does not allow leaving out the real brokers"), d.noCluster)
	}
	return nil
}

// download gets what is still missing before the demo leaves the machine's network.
func (d *demo) download(ctx context.Context) error {
	if d.all {
		if _, err := harness.CertManagerCRDs(ctx); err != nil {
			return err
		}
	}
	_, err := kafka.Image(ctx, kafka.DefaultVersion, d.out)
	return err
}

// servers are the bootstrap servers of the Kafka that has the topics.
func (d *demo) servers() []string {
	if d.standIn != nil {
		return d.standIn.Bootstrap()
	}
	return []string{bootstrap}
}

func (d *demo) start(ctx context.Context) error {
	d.chapter("Starting Kubernetes, Sluice and Kafka on this machine")
	err := harness.Step(d.out, "A Kubernetes control plane", func() (err error) {
		d.plane, err = harness.StartControlPlane(ctx, harness.ControlPlaneOptions{ControllerManager: d.noCluster == nil, Out: d.out})
		return err
	})
	if err != nil {
		return err
	}
	var values map[string]any
	if d.noCluster == nil {
		err = d.startNodes(ctx)
	} else if err = d.startStandIn(ctx); err == nil {
		values = map[string]any{"externalClusters": []any{map[string]any{"name": cluster, "namespaces": []any{namespace}, "bootstrapServers": d.servers()}}}
	}
	if err != nil {
		return err
	}
	if err := harness.Step(d.out, "The Helm chart, and the operator under the chart's roles", func() error { return d.startOperator(ctx, values) }); err != nil {
		return err
	}
	if d.kubectl, err = newKubectl(d.plane.Config, d.story); err != nil {
		return err
	}
	if err := errors.Join(d.kubectl.createNamespace(ctx, namespace), d.kubectl.createNamespace(ctx, trialNamespace)); err != nil || d.noCluster != nil {
		return err
	}
	refusal, _, err := d.kubectl.apply(ctx, "cluster.yaml")
	if refusal != "" {
		return errors.New(refusal)
	}
	d.say("The brokers start while the first scenes are shown.")
	return err
}

func (d *demo) startNodes(ctx context.Context) error {
	image, err := kafka.Image(ctx, kafka.DefaultVersion, d.out)
	if err != nil {
		return err
	}
	err = harness.Step(d.out, "Two nodes that run pods, in a network of their own", func() error {
		_, err := d.plane.StartNodes(ctx, harness.NodesOptions{
			Nodes:  map[string]map[string]string{"node-a": {corev1.LabelTopologyZone: "a"}, "node-b": {corev1.LabelTopologyZone: "b"}},
			Images: map[string]harness.Image{kafka.ImageName(kafka.DefaultVersion): {Folder: image, Path: kafka.ImagePath}},
			Env:    harness.JVM(),
			Out:    d.out,
		})
		return err
	})
	if err != nil || !d.all {
		return err
	}
	return harness.Step(d.out, "cert-manager", func() error { return d.plane.StartCertManager(ctx, d.out) })
}

// startStandIn starts a single real broker if Java is there, and otherwise the embedded Kafka.
func (d *demo) startStandIn(ctx context.Context) error {
	if os.Getenv("DEMO_KAFKA") != "embedded" && kafka.Available() == nil {
		return harness.Step(d.out, "A real Kafka broker", func() error {
			broker, err := kafka.Start(ctx, kafka.Options{Out: d.out})
			if err == nil {
				d.standIn = broker
			}
			return err
		})
	}
	return harness.Step(d.out, "An embedded Kafka, which is enough for the first three scenes", func() error {
		embedded, err := kafka.StartEmbedded(1)
		if err == nil {
			d.standIn = embedded
		}
		return err
	})
}

func (d *demo) startOperator(ctx context.Context, values map[string]any) error {
	installed, err := d.plane.InstallChart(ctx, d.out, values)
	if err != nil {
		return err
	}
	var args []string
	if d.all {
		args = append(args, "--resync-interval="+resync.String())
	}
	d.operator, err = installed.StartOperator(ctx, args...)
	return err
}

// stop stops whatever was started, in dependency order, even after an interrupt.
func (d *demo) stop() error {
	ctx, cancel := context.WithTimeout(context.Background(), stopTimeout)
	defer cancel()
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
	if d.standIn != nil {
		errs = append(errs, d.standIn.Stop(ctx))
	}
	return errors.Join(errs...)
}
