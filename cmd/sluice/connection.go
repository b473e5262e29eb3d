package main

import (
	"io"

	"github.com/spf13/pflag"

	"github.com/sluice-kafka/sluice/internal/kafka"
)

// connectionFlags are those of the commands that work on any Kafka.
type connectionFlags struct {
	bootstrapServers []string
	commandConfig    string
}

func (c *connectionFlags) addTo(f *pflag.FlagSet) {
	f.StringSliceVar(&c.bootstrapServers, "bootstrap-server", nil, "brokers to connect to, as HOST:PORT, separated by commas")
	f.StringVar(&c.commandConfig, "command-config", "", "properties file with connection settings, as for Kafka's own tools")
}

func (c *connectionFlags) newClient(clientID string, warnings io.Writer) (_ *kafka.Client, err error) {
	cfg := kafka.Config{BootstrapServers: c.bootstrapServers, ClientID: clientID, AllowKafka3: true}
	if c.commandConfig != "" {
		if cfg.Security, err = readCommandConfig(c.commandConfig, warnings); err != nil {
			return nil, err
		}
	}
	return kafka.New(cfg)
}
