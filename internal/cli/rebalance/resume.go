package rebalance

import (
	"context"
	"fmt"
	"reflect"
	"time"

	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
)

// resume continues a saved plan, if it is for the same operation.
func (c *Command) resume(ctx context.Context, file planFile, saved *proposal.Proposal) error {
	if !c.Options.Stop && !reflect.DeepEqual(saved.Operation, c.Options.Operation) {
		return fmt.Errorf("another rebalance was interrupted, and its plan is in %s: %s; "+
			"continue it with the same command as before, or end it with --stop", file.path, proposal.Title(saved.Operation))
	}
	verb := "Continuing"
	if c.Options.Stop {
		verb = "Ending"
	} else if err := c.refuseOtherMoves(ctx, saved.Steps); err != nil {
		return err
	}
	c.say("%s the rebalance that was planned at %s: %s.", verb, saved.MadeAt.Format(time.RFC3339), proposal.Title(saved.Operation))
	return c.carryOut(ctx, file, saved, false)
}
