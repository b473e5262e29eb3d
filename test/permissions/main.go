// Command permissions fails if the chart grants its ServiceAccounts a verb that no test has used. Its
// argument is the folder in which the tests have saved their calls (suite.EnvCalls).
package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"

	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/sluice-kafka/sluice/test/harness"
)

func main() {
	if err := run(context.Background(), os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, "permissions:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, args []string) error {
	if len(args) != 1 {
		return errors.New("usage: permissions FOLDER")
	}
	calls, err := readCalls(args[0])
	if err != nil {
		return err
	}
	objects, err := render(ctx)
	if err != nil {
		return err
	}
	all := grants(objects)
	unused := slices.DeleteFunc(slices.Clone(all), func(g grant) bool { return slices.ContainsFunc(calls, g.allows) })
	for _, g := range unused {
		fmt.Printf("never used: %s %s (%s)\n", g.verb, g.resource, g.role)
	}
	fmt.Printf("%d of %d granted verbs were used\n", len(all)-len(unused), len(all))
	if len(unused) > 0 || len(all) == 0 {
		return errors.New("remove unused verbs from the chart, or add tests that need them")
	}
	return nil
}

func readCalls(dir string) ([]harness.Call, error) {
	files, err := os.ReadDir(dir)
	if err != nil {
		return nil, err
	}
	var all []harness.Call
	for _, file := range files {
		raw, err := os.ReadFile(filepath.Join(dir, file.Name()))
		if err != nil {
			return nil, err
		}
		var calls []harness.Call
		if err := json.Unmarshal(raw, &calls); err != nil {
			return nil, fmt.Errorf("reading %s: %w", file.Name(), err)
		}
		all = append(all, calls...)
	}
	return all, nil
}

// object is a role or a binding of either scope.
type object struct {
	Kind     string              `json:"kind"`
	Metadata metav1.ObjectMeta   `json:"metadata"`
	Rules    []rbacv1.PolicyRule `json:"rules"`
	RoleRef  rbacv1.RoleRef      `json:"roleRef"`
	Subjects []rbacv1.Subject    `json:"subjects"`
}

// render uses the default values, and includes the hooks.
func render(ctx context.Context) ([]object, error) {
	helm, chart, err := harness.Helm(ctx, os.Stderr)
	if err != nil {
		return nil, err
	}
	cmd := exec.CommandContext(ctx, helm, "template", "sluice", chart, "--namespace", harness.Namespace)
	cmd.Stderr = os.Stderr
	raw, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("helm template: %w", err)
	}
	manifests, err := harness.DecodeYAML(bytes.NewReader(raw))
	objects := make([]object, len(manifests))
	for i, m := range manifests {
		err = errors.Join(err, runtime.DefaultUnstructuredConverter.FromUnstructured(m.Object, &objects[i]))
	}
	return objects, err
}

// grant is one verb on one resource. An empty namespace and no names mean all.
type grant struct {
	role, account, namespace, verb, group, resource string
	names                                           []string
}

func (g grant) allows(c harness.Call) bool {
	return !c.Forbidden && c.Account == g.account && g.covers(c.Verb) && c.Group == g.group && c.Resource == g.resource &&
		(len(g.names) == 0 || slices.Contains(g.names, c.Name)) && g.neededIn(c.Namespace)
}

// adopted are the resources that Sluice may never delete, but whose owners it restores. The admission plugin
// OwnerReferencesPermissionEnforcement then checks delete, which the audit log does not show.
var adopted = []string{"services", "poddisruptionbudgets", "networkpolicies", "issuers"}

func (g grant) covers(verb string) bool {
	return verb == g.verb || verb == "patch" && g.verb == "delete" && slices.Contains(adopted, g.resource)
}

// neededIn does not count a call in the operator's own namespace for a ClusterRole: a Role would do.
func (g grant) neededIn(namespace string) bool {
	return namespace == g.namespace || g.namespace == "" && namespace != harness.Namespace
}

func grants(objects []object) (all []grant) {
	for _, binding := range objects {
		for _, role := range objects {
			if role.Kind != binding.RoleRef.Kind || role.Metadata.Name != binding.RoleRef.Name {
				continue
			}
			for _, subject := range binding.Subjects {
				g := grant{role: role.Kind + " " + role.Metadata.Name, account: subject.Name, namespace: binding.Metadata.Namespace}
				all = append(all, g.expand(role.Rules)...)
			}
		}
	}
	return all
}

func (g grant) expand(rules []rbacv1.PolicyRule) (all []grant) {
	for _, rule := range rules {
		g.names = rule.ResourceNames
		for _, g.group = range rule.APIGroups {
			for _, g.resource = range rule.Resources {
				for _, g.verb = range rule.Verbs {
					all = append(all, g)
				}
			}
		}
	}
	return all
}
