package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	admissionregistrationv1 "k8s.io/api/admissionregistration/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/test/cases"
	"github.com/sluice-kafka/sluice/test/harness"
)

const (
	celPhase = "cel"
	// celPrefix begins the namespaces in which a ValidatingAdmissionPolicy decides instead of Sluice.
	celPrefix = "cel-"
	celRounds = 20
)

// contender is one way to enforce the published rules.
type contender struct {
	name, prefix string
	lines        int
	wrong        map[string]bool
	took         []time.Duration
}

// policyClient sends one request at a time, and notes whether a policy warns.
type policyClient struct {
	client.Client
	warned bool
}

// HandleWarningHeader implements rest.WarningHandler.
func (c *policyClient) HandleWarningHeader(_ int, _, text string) {
	c.warned = c.warned || byPolicy(text)
}

func byPolicy(text string) bool {
	return strings.Contains(text, "[policy-") || strings.Contains(text, "ValidatingAdmissionPolicy")
}

// create moves an object of a rule to the contender's namespace, also where its text names that namespace.
func (c *policyClient) create(ctx context.Context, prefix, rule, document string, opts ...client.CreateOption) (violates bool, err error) {
	o := &unstructured.Unstructured{}
	if err := o.UnmarshalJSON([]byte(strings.ReplaceAll(document, rule+".", prefix+rule+"."))); err != nil {
		return false, err
	}
	o.SetNamespace(prefix + rule)
	c.warned = false
	if err = c.Create(ctx, o, opts...); err != nil && byPolicy(err.Error()) {
		return true, nil
	}
	return c.warned, err
}

// compareWithCEL sends the same topics through the API server to Sluice's policies and to ValidatingAdmissionPolicies.
func (b *bench) compareWithCEL(ctx context.Context) error {
	published, err := cases.PublishedRules()
	policies, policiesErr := published.Policies()
	if err := errors.Join(err, policiesErr, b.operator.Stop()); err != nil {
		return err
	}
	if b.operator, err = b.startWithPolicies(ctx, policies, b.installed.WebhookPort); err != nil {
		return err
	}
	c, config := &policyClient{}, rest.CopyConfig(b.plane.Config)
	config.QPS, config.WarningHandler = -1, c
	if c.Client, err = client.New(config, client.Options{Scheme: harness.Scheme()}); err != nil {
		return err
	}
	sluice := &contender{name: "Sluice", lines: bytes.Count(policies, []byte("\n")), wrong: map[string]bool{}}
	cel := &contender{name: "ValidatingAdmissionPolicy", prefix: celPrefix, wrong: map[string]bool{}}
	for _, r := range published.Rules {
		if err := errors.Join(c.store(ctx, "", r), c.store(ctx, celPrefix, r), c.installCEL(ctx, cel, published.Variables, r)); err != nil {
			return fmt.Errorf("%s: %w", r.Name, err)
		}
	}
	for _, r := range slices.Repeat(published.Rules, celRounds) {
		if err := errors.Join(sluice.try(ctx, c, r), cel.try(ctx, c, r)); err != nil {
			return fmt.Errorf("%s: %w", r.Name, err)
		}
	}
	fmt.Fprintf(b.out, "\n%d published rules and %d topics, in dry runs through the API server:\n", len(published.Rules), len(cel.took)/celRounds)
	for _, one := range []*contender{sluice, cel} {
		slices.Sort(one.took)
		fmt.Fprintf(b.out, "%s: %d lines, median %s, wrong verdicts: %d %q\n",
			one.name, one.lines, ms(quantile(one.took, 0.5).Seconds()), len(one.wrong), slices.Sorted(maps.Keys(one.wrong)))
	}
	if len(sluice.wrong) > 0 {
		return errors.New("a policy gave a wrong verdict")
	}
	return nil
}

func (one *contender) try(ctx context.Context, c *policyClient, r cases.PublishedRule) error {
	for i, topic := range slices.Concat(r.Good, r.Bad) {
		start := time.Now()
		violates, err := c.create(ctx, one.prefix, r.Name, topic.Topic("orders"), client.DryRunAll)
		if err != nil {
			return err
		}
		if one.took = append(one.took, time.Since(start)); violates == (i < len(r.Good)) {
			one.wrong[fmt.Sprint(r.Name, ", topic ", i+1)] = true
		}
	}
	return nil
}

func (c *policyClient) store(ctx context.Context, prefix string, r cases.PublishedRule) error {
	namespace := &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: prefix + r.Name}}
	if prefix == celPrefix {
		namespace.Labels = map[string]string{apiv1.LabelAdmission: apiv1.AdmissionDisabled}
	}
	err := c.Create(ctx, namespace)
	for _, document := range r.Stored() {
		_, failed := c.create(ctx, prefix, r.Name, document)
		err = errors.Join(err, failed)
	}
	return err
}

// celManifests takes the name, the namespace, the variables, the expression and the action.
const celManifests = `
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: {name: %[1]s}
spec:
  paramKind: {apiVersion: kafka.strimzi.io/v1, kind: Kafka}
  matchConstraints:
    namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: %[2]s}}
    resourceRules: [{apiGroups: [kafka.strimzi.io], apiVersions: [v1], resources: [kafkatopics], operations: [CREATE, UPDATE]}]
  variables: %[3]s
  validations: [{expression: %[4]q}]
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: {name: %[1]s}
spec:
  policyName: %[1]s
  paramRef: {name: my-cluster, parameterNotFoundAction: Deny}
  validationActions: [%[5]s]
`

// installCEL returns when the rule is in effect. It counts lines in the same YAML style as those of Sluice's policies.
func (c *policyClient) installCEL(ctx context.Context, cel *contender, all []admissionregistrationv1.Variable, r cases.PublishedRule) error {
	var used []admissionregistrationv1.Variable
	expressions, action := r.CEL, admissionregistrationv1.Deny
	for _, v := range slices.Backward(all) {
		if strings.Contains(expressions, "variables."+v.Name) {
			used, expressions = slices.Insert(used, 0, v), expressions+v.Expression
		}
	}
	if string(r.Policy["action"]) == `"warn"` {
		action = admissionregistrationv1.Warn
	}
	variables, err := json.Marshal(used)
	if err != nil {
		return err
	}
	objects, err := harness.DecodeYAML(strings.NewReader(fmt.Sprintf(celManifests, r.Name, celPrefix+r.Name, variables, r.CEL, action)))
	for _, o := range objects {
		text, marshalErr := yaml.Marshal(o)
		cel.lines, err = cel.lines+bytes.Count(text, []byte("\n")), errors.Join(err, marshalErr, c.Create(ctx, o))
	}
	if err != nil {
		return err
	}
	return wait.PollUntilContextTimeout(ctx, 200*time.Millisecond, cacheTimeout, false, func(ctx context.Context) (bool, error) {
		bad, badErr := c.create(ctx, celPrefix, r.Name, r.Bad[len(r.Bad)-1].Topic("orders"), client.DryRunAll)
		good, goodErr := c.create(ctx, celPrefix, r.Name, r.Good[0].Topic("orders"), client.DryRunAll)
		return bad && !good, errors.Join(badErr, goodErr)
	})
}
