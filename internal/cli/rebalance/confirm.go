package rebalance

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
)

// confirm asks, and then reads the cluster again: the answer may have taken hours. Without a question
// it still checks for other movers: once both have begun, both may give way.
func (c *Command) confirm(ctx context.Context, before *proposal.Snapshot, p *proposal.Proposal) error {
	// The command restores all rates, also those of added brokers.
	if p.Throttles = before.Throttles; c.Options.Yes {
		return c.refuseOtherMoves(ctx, nil)
	}
	if err := c.ask(ctx, p); err != nil {
		return err
	}
	now, err := c.observeAlone(ctx)
	if err != nil {
		return err
	}
	if moved(before, now) {
		c.say("Somebody else has moved replicas meanwhile, so the plan is made again.")
		return errOutOfDate
	}
	p.Throttles = now.Throttles
	return nil
}

func (c *Command) ask(ctx context.Context, p *proposal.Proposal) error {
	if !c.Console.Answers {
		return errors.New("cannot ask for confirmation, because the input is not a terminal: add --yes to move replicas, or --dry-run to only see the plan")
	}
	fmt.Fprintf(c.Console.Err, "\nMove %s now? [y/N] ", proposal.Size(p.Bytes()+p.Within()))
	answer := make(chan string, 1)
	go func() {
		// No answer means no.
		line, _ := bufio.NewReader(c.Console.In).ReadString('\n')
		answer <- line
	}()
	select {
	case line := <-answer:
		if line = strings.ToLower(strings.TrimSpace(line)); line == "y" || line == "yes" {
			return nil
		}
		c.say("Nothing was moved.")
		return ErrIncomplete
	case <-ctx.Done():
		fmt.Fprintln(c.Console.Err)
		c.say("Nothing was moved.")
		return errStopped
	}
}
