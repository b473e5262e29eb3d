package main

import (
	"cmp"
	"errors"
	"io"

	"github.com/spf13/cobra"
)

func newClientPropertiesCommand() *cobra.Command {
	flags := connectionFlags{readOnly: true}
	cmd := &cobra.Command{
		Use:     "client-properties NAME",
		Short:   "Pass a Kafka's CA and your credentials to Kafka's tools",
		GroupID: groupOther,
		Long: `Prints the TLS and SASL settings with which the other commands connect, as a
properties file. The commands that Sluice suggests pipe it into one of Kafka's
tools in a pod, so that no credentials are stored or appear in arguments.

The output contains the credentials, so it is never printed on a terminal.`,
		Example: `  sluice client-properties my-cluster -n kafka --secret admin |
    kubectl exec -i client -n kafka -- /opt/kafka/bin/kafka-acls.sh --list \
    --bootstrap-server my-cluster-kafka-bootstrap:9093 \
    --command-config /dev/stdin`,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if flags.name == "" || isTerminal(cmd.OutOrStdout()) {
				return errors.New("name a Kafka, and pipe the output into another command, because it contains credentials")
			}
			if err := cmp.Or(refuseEmptyFlags(cmd.Flags()), flags.check(cmd)); err != nil {
				return err
			}
			conn, err := flags.connect(cmd)
			if err != nil {
				return err
			}
			conn.client.Close()
			properties, err := conn.byName.Route.Security.Properties()
			_, writeErr := io.WriteString(cmd.OutOrStdout(), string(properties))
			return wrapRunError(cmp.Or(err, writeErr))
		},
	}
	flags.addTo(cmd)
	cmd.Flag("bootstrap-server").Hidden = true
	return cmd
}
