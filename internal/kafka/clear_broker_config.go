package kafka

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// RefusedOptionsError means that Kafka refused to delete some of a broker's configs. The remaining configs were deleted.
type RefusedOptionsError struct {
	Broker int32
	// Options has Kafka's reason for each refused config, by name.
	Options map[string]error
}

// Error names the configs and Kafka's reasons.
func (e *RefusedOptionsError) Error() string {
	var reasons []string
	for _, name := range slices.Sorted(maps.Keys(e.Options)) {
		reasons = append(reasons, name+": "+e.Options[name].Error())
	}
	return fmt.Sprintf("kafka refused to delete %d options of broker %d, the others are deleted: %s", len(e.Options), e.Broker, strings.Join(reasons, "; "))
}

// Unwrap gives Kafka's reasons.
func (e *RefusedOptionsError) Unwrap() []error { return slices.Collect(maps.Values(e.Options)) }

// ClearBrokerConfig deletes dynamic configs of a broker that is stopped but still registered. It sends one
// IncrementalAlterConfigs request directly to the active controller, because a broker accepts this request only for its own
// configs. Deleting a config that is not set is harmless.
//
// If Kafka refuses one config, the whole request fails. The configs are then deleted one by one, and the error is a
// *RefusedOptionsError. That error omits two configs that Kafka refuses only when they cannot be set anyway:
// min.insync.replicas while eligible leader replicas are enabled (KIP-966; enabling them removes the config from the brokers),
// and cordoned.log.dirs below metadata version 4.3-IV0 (KIP-1066).
//
// ErrBrokerNotRegistered means that nothing can be cleared until the ID is registered again. ErrNotController means that none
// of the controllers was active, and ErrUnreachable that none answered.
func (c *Client) ClearBrokerConfig(ctx context.Context, broker int32, options []string) error {
	if len(options) == 0 {
		return nil
	}
	ctx, cancel := c.bound(ctx)
	defer cancel()
	active, err := c.controllers()
	if err != nil {
		return fmt.Errorf("clear the configuration of broker %d: %w", broker, err)
	}
	defer active.kgo.Close()
	refused, err := clearOptions(ctx, active.sender(), strconv.Itoa(int(broker)), options)
	if err != nil {
		return fmt.Errorf("clear the configuration of broker %d: %w", broker, err)
	}
	maps.DeleteFunc(refused, func(name string, err error) bool {
		return (name == minInSync || name == "cordoned.log.dirs") && errors.Is(err, ErrInvalidConfig)
	})
	if len(refused) > 0 {
		return &RefusedOptionsError{Broker: broker, Options: refused}
	}
	return nil
}

// clearOptions deletes the named configs of a broker, and returns Kafka's error for each config that it refused.
func clearOptions(ctx context.Context, to kmsg.Requestor, broker string, options []string) (map[string]error, error) {
	ops := make([]ConfigOp, len(options))
	for i, name := range options {
		ops[i] = ConfigOp{Name: name, Delete: true}
	}
	err := alterBroker(ctx, to, broker, ops)
	if err == nil || !refusal(err) {
		return nil, err
	}
	if len(ops) == 1 {
		return map[string]error{ops[0].Name: err}, nil
	}
	refused := make(map[string]error)
	for i := range ops {
		err := alterBroker(ctx, to, broker, ops[i:i+1])
		switch {
		case err == nil:
		case refusal(err):
			refused[ops[i].Name] = err
		default:
			return nil, err
		}
	}
	return refused, nil
}

// refusal reports whether a single config in the request may have caused the error.
func refusal(err error) bool {
	return errors.Is(err, ErrInvalidConfig) || errors.Is(err, ErrInvalidRequest) || errors.Is(err, ErrPolicyViolation)
}

// activeController finds the active controller by sending a request to one controller after another. franz-go cannot find it,
// because it would use a Metadata request, which controllers do not support.
type activeController struct {
	c   *Client
	kgo *kgo.Client
	// at has the addresses of the controllers, and seeds has franz-go's handle for each address.
	at    []string
	seeds []*kgo.Broker
	// turn selects the controller to ask. It advances after each failed attempt.
	turn int
}

// controllers creates a client for the controllers, which the caller must close. These connections are rarely needed, so they
// are not kept open.
func (c *Client) controllers() (*activeController, error) {
	at := c.servers.Load().controllers
	if len(at) == 0 {
		return nil, errors.New("the client has no addresses of controllers: give at least one host:port of a controller's listener")
	}
	client, err := kgo.NewClient(append(slices.Clip(c.options), kgo.SeedBrokers(at...))...)
	if err != nil {
		return nil, fmt.Errorf("creating a client for the controllers at %s: %w", strings.Join(at, ","), err)
	}
	return &activeController{c: c, kgo: client, at: at, seeds: client.SeedBrokers()}, nil
}

func (a *activeController) sender() sender {
	return sender{
		c:        a.c,
		to:       a,
		attempts: min(max(attempts, 3*len(a.seeds)), anyAttempts),
		target:   "the controllers at " + strings.Join(a.at, ","),
	}
}

// Request implements kmsg.Requestor for IncrementalAlterConfigs.
func (a *activeController) Request(ctx context.Context, req kmsg.Request) (kmsg.Response, error) {
	i := a.turn % len(a.seeds)
	// A controller that hangs must leave time for the next.
	within, cancel := context.WithTimeout(ctx, a.c.timeout/6)
	defer cancel()
	resp, err := a.seeds[i].Request(within, req)
	switch {
	case err == nil && passive(resp):
		err = fmt.Errorf("%w: %s is not the active one", ErrNotController, a.at[i])
	case err != nil && ctx.Err() == nil && within.Err() != nil:
		err = fmt.Errorf("%w: no answer from %s within %s", ErrUnreachable, a.at[i], a.c.timeout/6)
	}
	if err != nil {
		a.turn++
		return nil, err
	}
	return resp, nil
}

// passive reports whether an answer is from a controller that is not the active one.
func passive(resp kmsg.Response) bool {
	answer, ok := resp.(*kmsg.IncrementalAlterConfigsResponse)
	return ok && slices.ContainsFunc(answer.Resources, func(r kmsg.IncrementalAlterConfigsResponseResource) bool {
		return r.ErrorCode == kerr.NotController.Code
	})
}
