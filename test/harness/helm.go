package harness

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"io"
	"os/exec"

	"sigs.k8s.io/yaml"
)

// HelmUpgrade installs or upgrades the release with the real Helm. It uses the chart in the given folder, or the repository's
// chart if the folder name is empty.
func (in *Installation) HelmUpgrade(ctx context.Context, out io.Writer, folder string, values map[string]any) error {
	helm, chart, err := Helm(ctx, out)
	if err != nil {
		return err
	}
	all := in.reachable(values)
	objects, err := RenderChart(ctx, out, all)
	if err != nil {
		return err
	}
	if err := in.remember(objects); err != nil {
		return err
	}
	raw, err := yaml.Marshal(all)
	if err != nil {
		return err
	}
	return in.helm(ctx, helm, raw, "upgrade", "--install", "sluice", cmp.Or(folder, chart), "--create-namespace", "--values", "-")
}

// HelmUninstall uninstalls the release that Helm installed. It skips the uninstall hook, because there is no node to run it.
func (in *Installation) HelmUninstall(ctx context.Context, out io.Writer) error {
	helm, _, err := Helm(ctx, out)
	if err != nil {
		return err
	}
	return in.helm(ctx, helm, nil, "uninstall", "sluice", "--no-hooks")
}

func (in *Installation) helm(ctx context.Context, path string, stdin []byte, args ...string) error {
	cmd := exec.CommandContext(ctx, path, append(args, "--namespace", Namespace, "--kubeconfig", in.Kubeconfig)...)
	cmd.Stdin = bytes.NewReader(stdin)
	if raw, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("helm %s: %w\n%s", args[0], err, raw)
	}
	return nil
}

// ReadRelease lets StartOperator run the operator of a release that somebody else has installed with Helm.
func (in *Installation) ReadRelease(ctx context.Context, out io.Writer) error {
	helm, _, err := Helm(ctx, out)
	if err != nil {
		return err
	}
	manifest, err := exec.CommandContext(ctx, helm, "get", "manifest", "sluice", "--namespace", Namespace, "--kubeconfig", in.Kubeconfig).Output()
	if err != nil {
		return fmt.Errorf("helm get manifest: %w", err)
	}
	objects, err := DecodeYAML(bytes.NewReader(manifest))
	if err != nil {
		return err
	}
	return in.remember(objects)
}
