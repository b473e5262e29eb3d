package main

import (
	"context"
	"errors"
	"fmt"
	"net"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/sluice-kafka/sluice/internal/kafka"
	"github.com/sluice-kafka/sluice/internal/kafka/security"
	"github.com/sluice-kafka/sluice/internal/words"
)

func (c *connectionFlags) newDirectClient(cmd *cobra.Command, cfg kafka.Config) (*kafka.Client, error) {
	if len(c.bootstrapServers) == 0 {
		return nil, errors.New("--bootstrap-server is empty: name a broker, as in kafka:9092")
	}
	for _, server := range c.bootstrapServers {
		if strings.Contains(server, "@") { // the error omits the address, which may contain a password
			return nil, errors.New("--bootstrap-server takes no credentials: write HOST:PORT, and put them into the file of --command-config")
		}
		address, err := parseBrokerAddress(server, cfg.Security)
		if err != nil {
			return nil, fmt.Errorf("--bootstrap-server=%s: %w", words.Command(server), err)
		}
		cfg.BootstrapServers = append(cfg.BootstrapServers, address)
	}
	client, err := kafka.New(cfg)
	if host, _, _ := net.SplitHostPort(cfg.BootstrapServers[0]); err == nil && (host == "localhost" || net.ParseIP(host).IsLoopback()) {
		warnAboutPortForward(cmd, client)
	}
	return client, err
}

// portForwardCheckTimeout limits how long a broker that hangs can delay the command's real work.
const portForwardCheckTimeout = 5 * time.Second

// podHostPattern finds the name and the namespace of a Kafka in the address of one of its pods.
var podHostPattern = regexp.MustCompile(`\.([a-z][a-z0-9-]*)-kafka-brokers\.([a-z0-9-]+)\.svc\b`)

func warnAboutPortForward(cmd *cobra.Command, client *kafka.Client) {
	ctx, cancel := context.WithTimeout(cmd.Context(), portForwardCheckTimeout)
	defer cancel()
	addresses := client.UnreachableAddresses(ctx)
	if len(addresses) == 0 {
		return
	}
	name, namespace := "NAME", "NAMESPACE"
	if match := podHostPattern.FindStringSubmatch(addresses[0]); match != nil {
		name, namespace = match[1], match[2]
	}
	if cmd.Name() == validateCommandName {
		name = "--cluster " + name
	}
	cmd.PrintErrln(words.Line("Warning: the brokers advertise addresses that cannot be reached from here, such as " + addresses[0] + "."))
	cmd.PrintErrf("A port-forward is not enough. For a Kafka in Kubernetes, replace --bootstrap-server with \"%s -n %s\" and the --context of the port-forward.\n", name, namespace)
}

// parseBrokerAddress validates a bootstrap server and returns it as HOST:PORT. Like Kafka's clients, it also accepts the form
// LISTENER://HOST:PORT of advertised.listeners.
func parseBrokerAddress(server string, settings security.Config) (string, error) {
	address := strings.TrimSuffix(strings.TrimSpace(server), "/")
	if listener, rest, found := strings.Cut(address, "://"); found {
		if err := checkListenerName(strings.ToUpper(listener), settings); err != nil {
			return "", err
		}
		address = rest
	}
	host, port, err := net.SplitHostPort(address)
	portNumber, errPort := strconv.ParseUint(port, 10, 16)
	switch {
	case hostNamePattern.MatchString(address) && strings.Trim(address, "0123456789") != "":
		return "", fmt.Errorf("the port is missing: write HOST:PORT, such as %s:9092", address)
	case err != nil:
		return "", errors.New("write HOST:PORT, with commas between several, and an IPv6 address in brackets")
	case errPort != nil || portNumber == 0:
		return "", errors.New("the port must be a number from 1 to 65535")
	}
	return net.JoinHostPort(host, port), nil
}

var hostNamePattern = regexp.MustCompile(`^[\w.-]+$`)

// checkListenerName returns an error if the listener name in an address contradicts the settings from --command-config, such as
// SSL://kafka:9093 without TLS settings. Kafka's clients ignore the listener name, but a user who writes SSL:// expects
// encryption. Names that imply no protocol, such as INTERNAL, are accepted.
func checkListenerName(name string, settings security.Config) error {
	usesTLS := strings.Contains(name, "SSL") || strings.Contains(name, "TLS")
	protocol := security.ProtocolSASLPlaintext
	if usesTLS {
		protocol = security.ProtocolSASLTLS
	}
	const missingSettingFormat = "%s:// asks for %s, which the address alone does not turn on: add --command-config with a file that sets security.protocol=%s"
	switch {
	case name == "HTTP" || name == "HTTPS":
		return errors.New("brokers do not speak HTTP: write HOST:PORT of a broker")
	case strings.Contains(name, "SASL") && settings.SASL == nil:
		return fmt.Errorf(missingSettingFormat+" and the credentials", name, "authentication", protocol)
	case usesTLS && settings.TLS == nil:
		return fmt.Errorf(missingSettingFormat+" or %s", name, "TLS", security.ProtocolTLS, security.ProtocolSASLTLS)
	case strings.HasSuffix(name, security.ProtocolPlaintext) && settings.TLS != nil:
		return errors.New("the address says PLAINTEXT, but the file of --command-config turns on TLS: correct one of them")
	}
	return nil
}
