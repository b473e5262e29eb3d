package brokerconfig_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/sluice-kafka/sluice/internal/cluster/brokerconfig"
	"github.com/sluice-kafka/sluice/internal/cluster/nodepool"
)

var stages = []brokerconfig.EncryptionStage{
	brokerconfig.Plain, brokerconfig.TemporaryPortsOpen, brokerconfig.ConnectsToTemporaryPorts,
	brokerconfig.UsualPortsEncrypted, brokerconfig.ConnectsToUsualPorts, brokerconfig.Encrypted,
}

// server simulates a Kafka node that runs with the configs in its file.
type server struct {
	nodepool.Node
	options map[string]string
}

func (s server) list(option string) []string {
	if s.options[option] == "" {
		return nil
	}
	return strings.Split(s.options[option], ",")
}

// addresses parses a config of NAME://HOST:PORT items, and returns the addresses by listener name. A host that means all
// interfaces is left out.
func (s server) addresses(option string) map[string]string {
	addresses := map[string]string{}
	for _, item := range s.list(option) {
		name, address, _ := strings.Cut(item, "://")
		addresses[name] = strings.TrimPrefix(address, "0.0.0.0")
	}
	return addresses
}

func (s server) protocol(listener string) string {
	for _, item := range s.list("listener.security.protocol.map") {
		if name, protocol, _ := strings.Cut(item, ":"); name == listener {
			return protocol
		}
	}
	return "none"
}

func (s server) of(listener, option string) string {
	return s.options["listener.name."+strings.ToLower(listener)+"."+option]
}

// valid rejects the configurations that KafkaConfig.validateValues rejects.
func (s server) valid() error {
	opened, controllers := s.addresses("listeners"), s.list("controller.listener.names")
	for name := range opened {
		switch ofControllers := slices.Contains(controllers, name); {
		case s.protocol(name) == "none":
			return fmt.Errorf("%s has no protocol", name)
		case ofControllers && !s.Controller:
			return fmt.Errorf("only controllers open %s", name)
		case !ofControllers && !s.Broker:
			return fmt.Errorf("controllers do not open %s", name)
		}
	}
	for _, name := range controllers {
		if _, open := opened[name]; s.Controller && !open || s.protocol(name) == "none" {
			return fmt.Errorf("%s is not open, or has no protocol", name)
		}
	}
	inter := s.options["inter.broker.listener.name"]
	if _, open := opened[inter]; open != s.Broker || slices.Contains(controllers, inter) {
		return fmt.Errorf("brokers cannot connect to %q", inter)
	}
	return nil
}

// connect simulates a connection from this node to a listener of another node, at a known address.
func (s server) connect(to server, listener, address string) error {
	_, port, _ := strings.Cut(address, ":")
	protocol := s.protocol(listener)
	var errs []error
	fail := func(failed bool, format string, args ...any) {
		if failed {
			errs = append(errs, fmt.Errorf(format, args...))
		}
	}
	fail(address == "" || to.addresses("advertised.listeners")[listener] != address, "%s is not at %q", listener, address)
	fail(to.addresses("listeners")[listener] != ":"+port, "port %q is closed", port)
	fail(to.protocol(listener) != protocol, "%s is %s there, and %s here", listener, to.protocol(listener), protocol)
	if protocol == "SSL" {
		for _, side := range []server{s, to} {
			fail(side.of(listener, "ssl.keystore.location") != "/opt/kafka/tls/node.pem" || side.of(listener, "ssl.keystore.type") != "PEM",
				"node %d shows no certificate at %s", side.ID, listener)
			fail(side.of(listener, "ssl.truststore.location") != "/opt/kafka/tls/cluster-ca.crt" || side.of(listener, "ssl.truststore.type") != "PEM",
				"node %d trusts nobody at %s", side.ID, listener)
		}
		fail(to.of(listener, "ssl.client.auth") != "required", "%s lets in everybody", listener)
	}
	principal, err := "ANONYMOUS", error(nil)
	if protocol == "SSL" {
		principal, err = principalOf(to.of(listener, "ssl.principal.mapping.rules"), "CN=node,OU=orders,O=shop")
	}
	errs = append(errs, err)
	if to.options["authorizer.class.name"] != "" {
		fail(!slices.Contains(strings.Split(to.options["super.users"], ";"), "User:"+principal), "%s has no rights", principal)
	}
	return errors.Join(errs...)
}

// reach connects to the other node in each of its roles: as a controller and as a broker.
func (s server) reach(to server) error {
	var errs []error
	if to.Controller {
		listener, address := s.list("controller.listener.names")[0], ""
		for _, voter := range s.list("controller.quorum.voters") {
			if id, at, _ := strings.Cut(voter, "@"); id == fmt.Sprint(to.ID) {
				address = at
			}
		}
		errs = append(errs, s.connect(to, listener, address))
	}
	if s.Broker && to.Broker {
		// Brokers learn the address from the other's registration.
		listener := s.options["inter.broker.listener.name"]
		errs = append(errs, s.connect(to, listener, to.addresses("advertised.listeners")[listener]))
	}
	return errors.Join(errs...)
}

// start renders and reads the files of nodes with these roles, at alternating stages.
func start(roles []string, at ...brokerconfig.EncryptionStage) []server {
	in := input()
	in.Kafka.Spec.Kafka.Authorization = raw(`{"type":"simple"}`)
	in.Controllers = nil
	var nodes []nodepool.Node
	for i, role := range roles {
		nodes = append(nodes, node(int32(i), "nodes", role))
		if nodes[i].Controller {
			in.Controllers = append(in.Controllers, nodes[i])
		}
	}
	servers := make([]server, len(nodes))
	for i, n := range nodes {
		in.Node, in.Encryption = n, at[i%len(at)]
		servers[i] = server{n, brokerconfig.ParseContent(brokerconfig.Render(in).Content())}
	}
	return servers
}

// problems returns the errors in each node's configuration, and in its connections to all other nodes.
func problems(servers []server) error {
	var errs []error
	for _, from := range servers {
		errs = append(errs, from.valid())
		for _, to := range servers {
			if err := from.reach(to); err != nil {
				errs = append(errs, fmt.Errorf("from %d to %d: %w", from.ID, to.ID, err))
			}
		}
	}
	return errors.Join(errs...)
}

// mixes has each combination of roles at each of two alternating stages.
var mixes = map[string][]string{
	"apart":    {"controller", "controller", "broker", "broker"},
	"both":     {"both", "both"},
	"some":     {"controller", "controller", "both", "both", "broker", "broker"},
	"no other": {"both", "both", "broker", "broker"},
}

func TestNodesCanConnectIfTheyAreOneTLSMigrationStageApart(t *testing.T) {
	t.Parallel()
	for i, stage := range stages {
		for name, roles := range mixes {
			if err := problems(start(roles, stage)); err != nil {
				t.Errorf("%s, %s: %v", stage, name, err)
			}
			if i == 0 {
				continue
			}
			for _, pair := range [][]brokerconfig.EncryptionStage{{stages[i-1], stage}, {stage, stages[i-1]}} {
				if err := problems(start(roles, pair...)); err != nil {
					t.Errorf("%s, %s: %v", pair, name, err)
				}
			}
		}
	}
}

// No stage can be skipped. This also shows that the previous test is able to fail.
func TestNodesCannotConnectIfTheyAreTwoTLSMigrationStagesApart(t *testing.T) {
	t.Parallel()
	for i, stage := range stages[2:] {
		for name, roles := range mixes {
			if problems(start(roles, stages[i], stage)) == nil {
				t.Errorf("%s and %s, %s: all is well", stages[i], stage, name)
			}
		}
	}
}
