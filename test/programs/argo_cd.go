package programs

import (
	"context"
	"fmt"
	"io"
)

// Names of the programs that ArgoCD returns, beside HelmCommand.
const (
	ArgoCDCommand = "argocd"
	Redis         = "redis-server"
	Kustomize     = "kustomize"
)

// argoCDReleases are Argo CD, whose one binary has all components, and the programs that its image and its manifests add. Argo CD 3.4 uses Helm 3.
var argoCDReleases = []condaRelease{
	{of: "ArgoCD", version: "3.4.3", packages: []string{"argocd-cli"}, programs: []string{ArgoCDCommand}},
	{of: "Redis", version: "8.8.0", packages: []string{"redis-server"}, programs: []string{Redis}},
	{of: "Kustomize", version: "5.8.1", packages: []string{"kustomize"}, programs: []string{Kustomize}},
	condaHelm3,
}

// ArgoCD returns the paths of Argo CD and of the programs that it needs, by name. They come only from conda-forge, whatever EnvPrebuilt says.
func ArgoCD(ctx context.Context, out io.Writer) (map[string]string, error) {
	paths := map[string]string{}
	for _, release := range argoCDReleases {
		if err := obtain(ctx, out, []source{release}, release.programs, paths); err != nil {
			return nil, fmt.Errorf("preparing Argo CD, which needs micromamba and conda-forge: %w", err)
		}
	}
	return paths, nil
}
