package kafka

import (
	"context"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// ConnectToAll begins to open the connections to all brokers at once. Calls take turns among the brokers, so over a slow path
// each would otherwise wait for a new connection. Failures are left to those calls.
func (c *Client) ConnectToAll(ctx context.Context) {
	if c.refreshBrokerList(ctx) != nil {
		return
	}
	for _, broker := range c.kgo.DiscoveredBrokers() {
		go func() {
			ctx, cancel := context.WithTimeout(ctx, c.timeout/6) // calls to a broker that hangs queue behind these requests
			defer cancel()
			for _, req := range []kmsg.Request{forwardedRequest{newBrokerListRequest()}, newBrokerListRequest()} {
				_, _ = broker.Request(ctx, req)
			}
		}()
	}
}
