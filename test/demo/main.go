// Command demo shows Sluice's main job on a real API server. It installs the chart, runs the operator under the chart's
// own roles, and then applies manifests, admits pods, manages topics and drains a broker, checking each step. The script
// run compiles and starts it.
//
// It exits with 1 if a step is not as it should be. With KEEP=1 it leaves everything running until Ctrl-C, and prints the
// kubeconfig to use.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"slices"
	"strconv"
	"syscall"
	"time"

	"github.com/sluice-kafka/sluice/test/programs"
)

const whatNext = `
What to try next:
  make demo KEEP=1
      leaves everything running, so that you can try it yourself
  make demo-all
      also shows encryption, a hot broker, a predicted loss and a scale-up
  bin/sluice check NAME -n NAMESPACE
      shows what would break in your own Strimzi cluster, and changes nothing
  bin/sluice validate -R DIRECTORY
      checks your Strimzi manifests
  docs/getting-started/overview.md
      helps you choose a mode, and leads to the tutorials
`

func main() {
	d := &demo{story: &story{out: os.Stdout}}
	flag.BoolVar(&d.all, "all", false, "show all scenes")
	flag.Parse()
	programs.AllowOldEtcd()
	started := startTime()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err := d.run(ctx)
	interrupted := ctx.Err() != nil
	stop()
	switch {
	case interrupted && os.Getenv("KEEP") == "":
		fmt.Println("\nInterrupted; everything that was started is stopped.")
		os.Exit(130)
	case err != nil:
		report(os.Stderr, logFolder, err)
		os.Exit(1)
	}
	d.blank()
	d.say("All checks passed, and everything that the demo started is stopped. The whole run took %s, including downloads and compiling.",
		time.Since(started).Round(time.Second))
	if d.noCluster != nil {
		d.say("The scenes with a cluster of real brokers, such as the scale-down, were left out, because %v.", d.noCluster)
	}
	fmt.Print(whatNext)
}

// startTime is when the user started the script run, which compiled this program.
func startTime() time.Time {
	seconds, err := strconv.ParseInt(os.Getenv("SLUICE_DEMO_STARTED"), 10, 64)
	if err != nil {
		return time.Now()
	}
	return time.Unix(seconds, 0)
}

type scene = func(context.Context) error

// scenes returns the scenes in the order in which they are shown.
func (d *demo) scenes() []scene {
	only := func(wanted bool, scenes ...scene) []scene {
		if !wanted {
			return nil
		}
		return scenes
	}
	brokers := d.noCluster == nil
	return slices.Concat(
		[]scene{d.start, d.refusals, d.pods},
		only(d.all, d.acceptsWithWarning),
		only(brokers, d.awaitCluster),
		[]scene{d.createTopics},
		only(d.all, d.changeTopics, d.quiet),
		only(brokers, d.deleteTopics),
		only(brokers && d.all, d.showEncryption, d.relieve, d.predictLoss, d.awaitHotTopicForgotten),
		only(brokers, d.fill, d.scaleDown, d.checkHealth),
		only(brokers && d.all, d.scaleUp, d.checkOutages),
		only(brokers, d.verify),
		only(os.Getenv("KEEP") != "", d.keep),
	)
}

func (d *demo) run(ctx context.Context) (err error) {
	if err := os.RemoveAll(logFolder); err != nil {
		return err
	}
	if err := d.chooseKafka(ctx); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, d.stop()) }()
	for _, show := range d.scenes() {
		if err := show(ctx); err != nil {
			if ctx.Err() != nil {
				return err
			}
			return errors.Join(err, keepLogs(d.plane, logFolder))
		}
	}
	return nil
}
