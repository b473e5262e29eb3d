package main

import (
	"fmt"
	"os"

	"github.com/spf13/cobra"

	"github.com/sluice-kafka/sluice/internal/cluster/brokerpod"
)

// newCopyMetricsExporterCommand returns the command with which an init container copies the metrics exporter into a Kafka pod. It
// is needed because Sluice's image has no cp.
func newCopyMetricsExporterCommand() *cobra.Command {
	return &cobra.Command{
		Use:     brokerpod.CopyExporter + " FROM TO",
		Short:   "Copy the metrics exporter into a Kafka pod",
		Hidden:  true,
		GroupID: groupOperator,
		Args:    cobra.ExactArgs(2),
		RunE: func(_ *cobra.Command, paths []string) error {
			jar, err := os.ReadFile(paths[0])
			if err != nil {
				return fmt.Errorf("this image has no metrics exporter, so build it with make image: %w", err)
			}
			return os.WriteFile(paths[1], jar, 0o644)
		},
	}
}
