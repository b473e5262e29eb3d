// Command flux-apply applies the manifests on its standard input as Flux's kustomize-controller does, with Flux's own library.
// It reads the kubeconfig from KUBECONFIG. The options follow internal/controller/kustomization_controller.go in kustomize-controller 1.9.1.
package main

import (
	"bytes"
	"context"
	"flag"
	"fmt"
	"os"
	"slices"

	"github.com/fluxcd/pkg/ssa"
	"github.com/fluxcd/pkg/ssa/utils"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/client-go/tools/clientcmd"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

const (
	controller = "kustomize-controller"
	group      = "kustomize.toolkit.fluxcd.io"
	namespace  = "flux-system"
)

var (
	force         = flag.Bool("force", false, "recreate an object whose update is refused as immutable, as a Kustomization with force: true does")
	kustomization = flag.String("kustomization", "", "act as the Kustomization of this name, which labels its objects and removes the fields that kubectl has set")
	inventory     = flag.String("inventory", "", "prune the Kustomization's objects that are in this file of manifests, but not on the standard input")
)

func main() {
	flag.Parse()
	if err := reconcile(context.Background()); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func reconcile(ctx context.Context) error {
	objects, err := utils.ReadObjects(os.Stdin)
	if err != nil {
		return fmt.Errorf("reading the manifests: %w", err)
	}
	config, err := clientcmd.BuildConfigFromFlags("", os.Getenv("KUBECONFIG"))
	if err != nil {
		return err
	}
	kube, err := client.New(config, client.Options{})
	if err != nil {
		return err
	}
	manager := ssa.NewResourceManager(kube, nil, ssa.Owner{Field: controller, Group: group})
	options := ssa.DefaultApplyOptions()
	options.Force = *force
	if *kustomization != "" {
		manager.SetOwnerLabels(objects, *kustomization, namespace)
		options.Cleanup = ssa.ApplyCleanupOptions{
			Annotations: []string{"kubectl.kubernetes.io/last-applied-configuration"},
			FieldManagers: []ssa.FieldManager{
				{Name: "kubectl", OperationType: metav1.ManagedFieldsOperationApply},
				{Name: "kubectl", OperationType: metav1.ManagedFieldsOperationUpdate},
				{Name: "before-first-apply", OperationType: metav1.ManagedFieldsOperationUpdate},
				{Name: controller, OperationType: metav1.ManagedFieldsOperationUpdate},
			},
		}
	}
	changes, err := manager.ApplyAll(ctx, objects, options)
	if err != nil {
		return err
	}
	fmt.Println(changes)
	if *inventory == "" {
		return nil
	}
	return prune(ctx, manager, objects)
}

func prune(ctx context.Context, manager *ssa.ResourceManager, applied []*unstructured.Unstructured) error {
	text, err := os.ReadFile(*inventory)
	if err != nil {
		return err
	}
	previous, err := utils.ReadObjects(bytes.NewReader(text))
	if err != nil {
		return fmt.Errorf("reading the inventory: %w", err)
	}
	stale := slices.DeleteFunc(previous, func(old *unstructured.Unstructured) bool {
		return slices.ContainsFunc(applied, func(o *unstructured.Unstructured) bool { return utils.FmtUnstructured(o) == utils.FmtUnstructured(old) })
	})
	options := ssa.DefaultDeleteOptions()
	options.Inclusions = manager.GetOwnerLabels(*kustomization, namespace)
	options.Exclusions = map[string]string{group + "/prune": "disabled"}
	changes, err := manager.DeleteAll(ctx, stale, options)
	fmt.Println(changes)
	return err
}
