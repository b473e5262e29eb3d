package main

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/sluice-kafka/sluice/internal/kube/crds"
)

func newCRDsCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "crds",
		Short: "Print the CRDs, to apply them yourself",
		Long: "Prints the custom resource definitions of Sluice's kinds:\n\n" +
			"  sluice crds | kubectl apply --server-side -f -\n\n" +
			"This is needed only if the operator may not create missing CRDs. Strimzi's CRDs work as well.",
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return crds.Print(cmd.OutOrStdout()) },
	}
}

// ensureCRDs installs the CRDs, or only checks that they are served.
func ensureCRDs(ctx context.Context, config *rest.Config, install bool) error {
	scheme := runtime.NewScheme()
	if err := apiextensionsv1.AddToScheme(scheme); err != nil {
		return err
	}
	c, err := client.New(config, client.Options{Scheme: scheme})
	if err != nil {
		return fmt.Errorf("creating a client: %w", err)
	}
	if !install {
		return crds.Check(c.RESTMapper())
	}
	return crds.Install(ctx, c)
}
