// Command demo does Sluice's main job in front of the reader: it starts a real
// API server and a Kafka on loopback, installs the chart, runs the operator
// under the chart's own roles, and then applies manifests, admits pods and
// manages topics, checking each step.
//
// It exits with 1 where a step is not as it should be. With KEEP=1 it leaves
// everything running until Ctrl-C and prints the kubeconfig to use.
package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"slices"
	"syscall"
	"time"

	"github.com/sluice-kafka/sluice/test/harness"
	"github.com/sluice-kafka/sluice/test/kafka"
)

// stopTimeout bounds how long the parts may take to stop.
const stopTimeout = time.Minute

const ending = `
All checks passed in %s, and everything that the demo started is stopped.

What to try next:
  make demo KEEP=1
      leaves the cluster running, so that you can scale it yourself
  bin/sluice check --bootstrap-server HOST:9092
      shows what would break in your own Kafka, and changes nothing
  bin/sluice validate -R DIRECTORY
      checks your Strimzi manifests
  docs/getting-started/overview.md
      helps you choose a mode, and leads to the tutorials
`

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	start := time.Now()
	part := run
	if len(os.Args) == 3 && os.Args[1] == clusterPart {
		part = runIsolated
	}
	err := part(ctx)
	interrupted := ctx.Err() != nil
	stop()
	switch {
	case interrupted && os.Getenv("KEEP") == "":
		fmt.Println("\nInterrupted; everything that was started is stopped.")
		os.Exit(130)
	case errors.Is(err, errReported):
		os.Exit(1)
	case err != nil:
		report(os.Stderr, logFolder, err)
		os.Exit(1)
	case len(os.Args) == 1:
		fmt.Printf(ending, time.Since(start).Round(time.Second))
	}
}

func run(ctx context.Context) (err error) {
	if err := os.RemoveAll(logFolder); err != nil {
		return err
	}
	d := &demo{story: &story{out: os.Stdout}}
	defer func() { err = errors.Join(err, d.stop()) }()
	chapters := []func(context.Context) error{d.start, d.refusals, d.createTopics, d.changeTopics, d.quiet, d.acceptances, d.pods}
	if os.Getenv("KEEP") == "" {
		chapters = slices.Insert(chapters, 2, d.runCluster)
	} else {
		chapters = append(chapters, d.runCluster, d.keep) // with KEEP, that part runs until Ctrl-C
	}
	for _, chapter := range chapters {
		if err := chapter(ctx); err != nil {
			if ctx.Err() != nil || errors.Is(err, errReported) {
				return err
			}
			return errors.Join(err, keepLogs(d.plane, logFolder))
		}
	}
	return nil
}

// demo holds the running parts.
type demo struct {
	*story
	kafka     kafka.Kafka
	plane     *harness.ControlPlane
	installed *harness.Installation
	operator  *harness.Operator
	kubectl   *kubectl
}

const (
	// cluster and namespace are those of the demo's Kafka.
	cluster   = "my-cluster"
	namespace = "kafka"
	// resync is short here, so that the reader sees one.
	resync = 8 * time.Second
)

func (d *demo) start(ctx context.Context) error {
	d.chapter("Starting Kafka, Kubernetes and Sluice on this machine")
	if _, err := harness.Programs(ctx, d.out, harness.Etcd, harness.KubeAPIServer, harness.HelmCommand); err != nil {
		return err
	}
	if err := d.startKafka(ctx); err != nil {
		return err
	}
	var err error
	err = harness.Step(d.out, "etcd and a Kubernetes API server", func() error {
		d.plane, err = harness.StartControlPlane(ctx, harness.ControlPlaneOptions{Out: d.out})
		return err
	})
	if err != nil {
		return err
	}
	err = harness.Step(d.out, "The Helm chart and the operator", func() error {
		d.installed, err = d.plane.InstallChart(ctx, d.out, map[string]any{
			"externalClusters": []any{map[string]any{
				"name": cluster, "namespaces": []any{namespace}, "bootstrapServers": d.kafka.Bootstrap(),
			}},
		})
		if err != nil {
			return err
		}
		d.operator, err = d.installed.StartOperator(ctx, "--resync-interval="+resync.String())
		return err
	})
	if err != nil {
		return err
	}
	d.kubectl, err = newKubectl(d.plane.Config, d.story)
	if err != nil {
		return err
	}
	return d.kubectl.createNamespace(ctx, namespace)
}

func (d *demo) startKafka(ctx context.Context) error {
	missing := kafka.Available()
	switch {
	case os.Getenv("DEMO_KAFKA") == "embedded":
		missing = errors.New("DEMO_KAFKA=embedded asks for the embedded one")
	case missing != nil && os.Getenv("CI") == "true":
		return missing
	}
	if missing != nil {
		d.say("No real Kafka this time, an embedded one stands in:")
		d.answer(missing.Error())
		embedded, err := kafka.StartEmbedded(1)
		if err != nil {
			return err
		}
		d.kafka = embedded
	} else {
		err := harness.Step(d.out, "A real Kafka, fetched by Maven once into the cache", func() error {
			real, err := kafka.Start(ctx, kafka.Options{Out: d.out})
			if err != nil {
				return err
			}
			d.kafka = real
			return nil
		})
		if err != nil {
			return err
		}
	}
	d.say("%s", d.kafka)
	return nil
}

// stop stops whatever was started, in the order in which one part needs the
// other, also after an interrupt.
func (d *demo) stop() error {
	ctx, cancel := context.WithTimeout(context.Background(), stopTimeout)
	defer cancel()
	var errs []error
	if d.operator != nil {
		errs = append(errs, d.operator.Stop())
	}
	if d.plane != nil {
		errs = append(errs, d.plane.Stop())
	}
	if d.kafka != nil {
		errs = append(errs, d.kafka.Stop(ctx))
	}
	return errors.Join(errs...)
}
