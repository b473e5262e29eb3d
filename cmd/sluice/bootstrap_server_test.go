package main

import (
	"net"
	"net/netip"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kfake"
)

// forwardedListener makes a fake broker advertise another address than the one at which it can be reached.
type forwardedListener struct {
	net.Listener
	advertised string
}

func (l forwardedListener) Addr() net.Addr {
	return net.TCPAddrFromAddrPort(netip.MustParseAddrPort(l.advertised))
}

func TestCommandsBehindAPortForwardFirstSayThatTheBrokersCannotBeReached(t *testing.T) {
	listener, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	advertised := closedPort(t)
	fake := kfake.MustCluster(kfake.NumBrokers(1), kfake.SeedTopics(1, "orders"),
		kfake.ListenFn(func(string, string) (net.Listener, error) { return forwardedListener{listener, advertised}, nil }))
	t.Cleanup(fake.Close)
	for line, wantCode := range map[string]int{"check": 1, "top --once": 1, "rebalance --dry-run": 2} {
		t.Run(line, func(t *testing.T) {
			out, stderr, code := run(t, "", strings.Fields(line+" --bootstrap-server "+listener.Addr().String())...)
			t.Log(stderr, out)
			first, _, _ := strings.Cut(stderr, "\n")
			if code != wantCode || !strings.Contains(first, advertised) || !strings.Contains(stderr, "NAME -n NAMESPACE") ||
				strings.Contains(out, "No disk") || strings.Contains(out, "0 bytes") {
				t.Errorf("exit code %d, want %d, the cause first, and no statement about disks", code, wantCode)
			}
		})
	}
}

func TestAddressOfAPodRevealsItsKafka(t *testing.T) {
	for _, domain := range []string{"", ".cluster.local"} {
		match := podHostPattern.FindStringSubmatch("my-kafka-brokers-0.my-kafka-kafka-brokers.team-a.svc" + domain + ":9092")
		if len(match) != 3 || match[1] != "my-kafka" || match[2] != "team-a" {
			t.Errorf("%q", match)
		}
	}
}
