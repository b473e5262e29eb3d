package programs

import (
	"context"
	"fmt"
	"io"
)

var condaHelm3 = condaRelease{of: "Helm", version: "3.19.0", packages: []string{"kubernetes-helm"}, programs: []string{HelmCommand}}

// Helm3 returns the path of Helm 3. It comes only from conda-forge, whatever EnvPrebuilt says.
func Helm3(ctx context.Context, out io.Writer) (string, error) {
	paths := map[string]string{}
	if err := obtain(ctx, out, []source{condaHelm3}, condaHelm3.programs, paths); err != nil {
		return "", fmt.Errorf("preparing Helm 3, which needs micromamba and conda-forge: %w", err)
	}
	return paths[HelmCommand], nil
}
