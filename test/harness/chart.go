package harness

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"path/filepath"
	"sort"
	"time"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	utiljson "k8s.io/apimachinery/pkg/util/json"
	"k8s.io/apimachinery/pkg/util/wait"
	utilyaml "k8s.io/apimachinery/pkg/util/yaml"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/sluice-kafka/sluice/internal/kube/crds"
)

// Namespace is where the chart is installed.
const Namespace = "sluice"

// Helm returns the paths of Helm and of the chart.
func Helm(ctx context.Context, out io.Writer) (helm, chart string, err error) {
	root, err := Root()
	if err != nil {
		return "", "", err
	}
	helm, err = Program(ctx, out, HelmCommand)
	return helm, filepath.Join(root, "charts", "sluice"), err
}

// RenderChart renders charts/sluice with the given values, by Helm itself. Hooks are left out.
func RenderChart(ctx context.Context, out io.Writer, values map[string]any) ([]*unstructured.Unstructured, error) {
	return renderChartAt(ctx, out, "", values)
}

// renderChartAt renders the chart in a folder, or charts/sluice if the folder is empty.
func renderChartAt(ctx context.Context, out io.Writer, folder string, values map[string]any) ([]*unstructured.Unstructured, error) {
	helm, chart, err := Helm(ctx, out)
	if err != nil {
		return nil, err
	}
	raw, err := yaml.Marshal(values)
	if err != nil {
		return nil, err
	}
	cmd := exec.CommandContext(ctx, helm, "template", "sluice", cmp.Or(folder, chart),
		"--namespace", Namespace, "--no-hooks", "--values", "-")
	cmd.Stdin = bytes.NewReader(raw)
	var stdout, stderr bytes.Buffer
	cmd.Stdout, cmd.Stderr = &stdout, &stderr
	if err := cmd.Run(); err != nil {
		return nil, fmt.Errorf("helm template: %w\n%s", err, stderr.String())
	}
	return DecodeYAML(&stdout)
}

// DecodeYAML reads all documents of r, and skips the empty ones.
func DecodeYAML(r io.Reader) ([]*unstructured.Unstructured, error) {
	var objects []*unstructured.Unstructured
	d := utilyaml.NewYAMLOrJSONDecoder(r, 4096)
	for {
		var raw runtime.RawExtension
		if err := d.Decode(&raw); errors.Is(err, io.EOF) {
			return objects, nil
		} else if err != nil {
			return nil, err
		}
		var content map[string]any
		// The decoder of apimachinery keeps integers as integers, rather than converting them to floats.
		if err := utiljson.Unmarshal(raw.Raw, &content); err != nil && len(raw.Raw) > 0 {
			return nil, err
		}
		if len(content) > 0 {
			objects = append(objects, &unstructured.Unstructured{Object: content})
		}
	}
}

// CRDs returns the CRDs that the operator installs.
func CRDs() ([]*unstructured.Unstructured, error) {
	var manifests bytes.Buffer
	if err := crds.Print(&manifests); err != nil {
		return nil, err
	}
	return DecodeYAML(&manifests)
}

// InstallCRDs applies Sluice's CRDs, for tests that need them without an operator or before the operator starts.
func (cp *ControlPlane) InstallCRDs(ctx context.Context) error {
	objects, err := CRDs()
	if err != nil {
		return err
	}
	return cp.Install(ctx, objects)
}

// Install applies objects as `helm install` would: CRDs first, then the objects that other objects depend on, and the webhook
// configurations last.
func (cp *ControlPlane) Install(ctx context.Context, objects []*unstructured.Unstructured) error {
	ns := &unstructured.Unstructured{Object: map[string]any{
		"apiVersion": "v1", "kind": "Namespace", "metadata": map[string]any{"name": Namespace},
	}}
	sorted := append([]*unstructured.Unstructured{ns}, objects...)
	sort.SliceStable(sorted, func(i, j int) bool { return installOrder(sorted[i]) < installOrder(sorted[j]) })
	var crds []*unstructured.Unstructured
	for _, o := range sorted {
		if installOrder(o) == orderCRD {
			crds = append(crds, o)
		} else if crds != nil {
			if err := cp.waitServed(ctx, crds); err != nil {
				return err
			}
			crds = nil
		}
		if err := cp.Client.Apply(ctx, client.ApplyConfigurationFromUnstructured(o.DeepCopy()), client.FieldOwner("helm"), client.ForceOwnership); err != nil {
			return fmt.Errorf("applying %s %s: %w", o.GetKind(), o.GetName(), err)
		}
	}
	return nil
}

const (
	orderCRD = iota
	orderNamespace
	orderRest
	orderWebhook
)

func installOrder(o *unstructured.Unstructured) int {
	switch o.GetKind() {
	case "CustomResourceDefinition":
		return orderCRD
	case "Namespace":
		return orderNamespace
	case "ValidatingWebhookConfiguration", "MutatingWebhookConfiguration":
		return orderWebhook
	default:
		return orderRest
	}
}

// waitServed waits until the API server serves every kind of the CRDs. The condition Established becomes true before that.
func (cp *ControlPlane) waitServed(ctx context.Context, crds []*unstructured.Unstructured) error {
	for _, o := range crds {
		var crd apiextensionsv1.CustomResourceDefinition
		if err := runtime.DefaultUnstructuredConverter.FromUnstructured(o.Object, &crd); err != nil {
			return err
		}
		list := &unstructured.UnstructuredList{}
		list.SetGroupVersionKind(schema.GroupVersionKind{
			Group: crd.Spec.Group, Version: crd.Spec.Versions[0].Name, Kind: crd.Spec.Names.ListKind,
		})
		var last error
		err := wait.PollUntilContextTimeout(ctx, 50*time.Millisecond, startTimeout, true, func(ctx context.Context) (bool, error) {
			last = cp.Client.List(ctx, list, client.Limit(1))
			return last == nil, nil
		})
		if err != nil {
			return fmt.Errorf("waiting for %s to be served: %w", crd.Name, errors.Join(err, last))
		}
	}
	return nil
}
