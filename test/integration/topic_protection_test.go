package integration

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/test/cases"
	"github.com/sluice-kafka/sluice/test/harness"
)

// rulesOf returns the rule names with which the texts end.
func rulesOf(said []cases.Said) (names []string) {
	for _, s := range said {
		names = append(names, strings.TrimSuffix(s.Text[strings.LastIndex(s.Text, "[")+1:], "]"))
	}
	return names
}

// changesGetTheirVerdicts has the same table as TestValidateFindsUnsafeEditsByComparingWithThePreviousManifests.
func changesGetTheirVerdicts(t *testing.T, in *harness.Installation) {
	all, err := cases.Changes()
	if err != nil {
		t.Fatal(err)
	}
	a := newAsker(t, in.Config)
	for i, c := range all {
		t.Run(c.Name, func(t *testing.T) {
			ns := fmt.Sprint("change-", i)
			namespace(t, a, ns, nil)
			before, after := c.Manifests()
			var stored *unstructured.Unstructured
			for _, doc := range before {
				stored = object(t, []byte(doc), ns)
				if err := a.Create(t.Context(), stored); err != nil {
					t.Fatal(err)
				}
			}
			verdict := func(via client.Client) error {
				refusals, warnings, err := a.ask(func() error {
					if len(after) < len(before) {
						return via.Delete(t.Context(), stored)
					}
					return via.Patch(t.Context(), changed(stored, object(t, []byte(after[len(after)-1]), ns)), client.MergeFrom(stored))
				})
				if !slices.Equal(rulesOf(refusals), c.Errors) || !slices.Equal(rulesOf(warnings), slices.Concat(c.Warnings, c.AdmissionWarnings)) {
					return errors.Join(err, fmt.Errorf("refused with %q, warned with %q", refusals, warnings))
				}
				return err
			}
			// The other object is in the operator's cache a moment later.
			eventually(t, func() error { return verdict(client.NewDryRunClient(a)) })
			if err := verdict(a); err != nil {
				t.Error(err)
			}
		})
	}
}

// onlyProtectedDeletionsWait runs without an operator.
func onlyProtectedDeletionsWait(t *testing.T, in *harness.Installation) {
	const ns, protect = "deletions", "sluice.dev/deletion-policy: protect"
	namespace(t, in.Client, ns, nil)
	op := startOperator(t, in)
	topics := map[string]*unstructured.Unstructured{}
	for name, fields := range map[string]string{
		"plain": "", "retained": "sluice.dev/deletion-policy: retain", "unmanaged": protect + `, strimzi.io/managed: "false"`,
		"protected": protect, "protected-capitals": protect + `, strimzi.io/managed: "False"`,
	} {
		topics[name] = object(t, []byte(cases.Short(fields).Topic(name)), ns)
		if err := in.Client.Create(t.Context(), topics[name]); err != nil {
			t.Fatal(err)
		}
	}
	deleteAll := func(c client.Client, opts ...client.DeleteAllOfOption) error {
		return c.DeleteAllOf(t.Context(), &apiv1.KafkaTopic{}, append(opts, client.InNamespace(ns))...)
	}
	if err := deleteAll(in.Client, client.DryRunAll); !apierrors.IsInvalid(err) {
		t.Errorf("deleting the collection: %v", err)
	}
	op.Kill()
	for name, topic := range topics {
		if err := in.Client.Delete(t.Context(), topic); (err != nil) != strings.HasPrefix(name, "protected") {
			t.Errorf("deleting %s: %v", name, err)
		}
	}
	config := rest.CopyConfig(in.Config)
	config.Impersonate = rest.ImpersonationConfig{UserName: "system:serviceaccount:kube-system:namespace-controller", Groups: []string{"system:masters"}}
	if err := deleteAll(newAsker(t, config)); err != nil {
		t.Errorf("the namespace controller cannot empty the namespace: %v", err)
	}
}
