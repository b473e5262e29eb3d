package options

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/util/validation"
)

// Namespaced reports whether the operator has permissions only in its own namespace and in
// WatchNamespaces.
func (o *Operator) Namespaced() bool { return len(o.WatchNamespaces) > 0 }

func (o *Operator) checkWatchNamespaces() error {
	if !o.Namespaced() {
		return nil
	}
	failures := append(o.checkClusterWideOptions(), checkNamespaces("watch-namespaces", o.WatchNamespaces))
	value := strings.Join(o.WatchNamespaces, ",")
	for _, c := range o.Topics.ExternalClusters {
		for _, namespace := range c.Namespaces {
			if !slices.Contains(o.WatchNamespaces, namespace) {
				failures = append(failures, invalidOption("watch-namespaces", value,
					fmt.Sprintf("the external cluster %q has topics in namespace %q: add it", c.Name, namespace)))
			}
		}
	}
	return errors.Join(failures...)
}

func (o *Operator) checkClusterNamespaces() error {
	failures := []error{checkNamespaces("cluster-namespaces", o.ClusterNamespaces)}
	for _, namespace := range o.ClusterNamespaces {
		if o.Namespaced() && !slices.Contains(o.WatchNamespaces, namespace) {
			failures = append(failures, invalidOption("cluster-namespaces", strings.Join(o.ClusterNamespaces, ","),
				fmt.Sprintf("%q is not watched: add it to --watch-namespaces", namespace)))
		}
	}
	return errors.Join(failures...)
}

func checkNamespaces(flag string, namespaces []string) error {
	var failures []error
	for _, namespace := range namespaces {
		// This also refuses an empty name, which controller-runtime's cache would take to mean all namespaces.
		if problems := validation.IsDNS1123Label(namespace); len(problems) > 0 {
			failures = append(failures,
				invalidOption(flag, strings.Join(namespaces, ","),
					fmt.Sprintf("%q is not a namespace: %s", namespace, strings.Join(problems, "; "))))
		}
	}
	return errors.Join(failures...)
}

// checkClusterWideOptions refuses each option that needs a ClusterRole.
func (o *Operator) checkClusterWideOptions() (failures []error) {
	const problem = "needs cluster-wide permissions, so it does not work with --watch-namespaces: "
	for _, option := range []struct {
		flag string
		set  bool
	}{
		{"webhooks", o.Webhooks.Enabled},
		{"install-crds", o.InstallCRDs},
		{"metrics-secure", o.Serving.MetricsSecure && o.Serving.MetricsBindAddress != Disabled},
	} {
		if option.set {
			failures = append(failures, invalidOption(option.flag, true, problem+"set it to false"))
		}
	}
	if slices.Contains(o.Controllers, ControllerVolumes) {
		failures = append(failures,
			invalidOption("controllers", strings.Join(o.Controllers, ","), ControllerVolumes+" "+problem+"remove it"))
	}
	return failures
}
