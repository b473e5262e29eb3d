package main

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/discovery"
	"k8s.io/client-go/rest"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/sluice-kafka/sluice/internal/kube/crds"
	"github.com/sluice-kafka/sluice/internal/kube/events"
	"github.com/sluice-kafka/sluice/internal/operator/options"
)

func newCRDsCommand() *cobra.Command {
	return &cobra.Command{
		Use:     "crds",
		Short:   "Print the CRDs, to apply them yourself",
		GroupID: groupOperator,
		Long: "Prints the custom resource definitions of Sluice's kinds:\n\n" +
			"  sluice crds | kubectl apply --server-side -f -\n\n" +
			"This is needed only if the operator is not allowed to create missing CRDs.\nStrimzi's CRDs work as well.",
		Args: refusePositionalArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return crds.Print(cmd.OutOrStdout()) },
	}
}

// ensureCRDs installs the CRDs if install is true. Otherwise it only checks that the API server serves them.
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

// addStrimziCRDConflictCheck adds a background check to the manager. Sluice's CRDs have the same names as Strimzi's, and the
// check warns if Strimzi's operator runs in a Kubernetes cluster that has Sluice's version of the CRDs.
func addStrimziCRDConflictCheck(mgr ctrl.Manager, opts options.Operator) error {
	discoveryClient, err := discovery.NewDiscoveryClientForConfigAndClient(mgr.GetConfig(), mgr.GetHTTPClient())
	if err != nil {
		return fmt.Errorf("creating a client for the API server's schemas: %w", err)
	}
	check := &crds.StrimziCheck{Mapper: mgr.GetRESTMapper(), Documents: discoveryClient.OpenAPIV3WithContext(context.Background())}
	// The warning is also recorded as an Event, but only if the operator watches all namespaces and runs controllers.
	// In other installations, its RBAC rules do not allow Events about cluster-scoped objects such as CRDs.
	if !opts.Namespaced() && len(opts.Controllers) > 0 {
		check.Recorder = events.For(mgr, "sluice")
	}
	return mgr.Add(check)
}
