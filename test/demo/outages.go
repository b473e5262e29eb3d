package main

import (
	"context"
	"errors"
	"os/exec"
)

// checkHealth shows that the scale-down has left nothing broken or at risk.
func (d *demo) checkHealth(ctx context.Context) error {
	if err := d.showSluice(ctx, "check", ""); err != nil {
		return err
	}
	return d.check(true, "the cluster is healthy, and the command needed only a kubeconfig")
}

// checkOutages expects topics with three replicas and min.insync.replicas of 2, on brokers 0 to 3.
func (d *demo) checkOutages(ctx context.Context) error {
	d.chapter("Before maintenance: which brokers can be stopped?")
	if err := d.showSluice(ctx, "check", "--without-brokers 0"); err != nil {
		return err
	}
	var exit *exec.ExitError
	err := d.showSluice(ctx, "check", "--without-brokers 0,1,2")
	return d.check(errors.As(err, &exit) && exit.ExitCode() == 1, "one broker can be stopped, and three cannot")
}
