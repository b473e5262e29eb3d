// Package adminlistener chooses the Kafka listener through which Sluice manages topics and moves replicas, or explains why
// no listener can be used. Both the admission webhooks and the controllers use it, so their messages agree.
package adminlistener

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerconfig"
	"github.com/sluice-kafka/sluice/internal/words"
)

// Listeners holds the listeners of a Kafka, and the settings that affect which listener Sluice chooses.
type Listeners struct {
	all []Listener
	// annotatedName is the listener name that the user has chosen with AnnotationTopicsListener. secretName names the Secret
	// with Sluice's credentials, from AnnotationTopicsCredentials. Each is empty if its annotation is not set.
	annotatedName, secretName string
	// deniesAnonymous is true if clients without credentials may do only what ACLs explicitly allow.
	deniesAnonymous bool
}

// Of returns the listeners of a Kafka.
func Of(k *apiv1.Kafka) Listeners {
	l := Listeners{
		annotatedName: k.Annotations[apiv1.AnnotationTopicsListener], secretName: k.Annotations[apiv1.AnnotationTopicsCredentials],
		deniesAnonymous: brokerconfig.DeniesAnonymous(k),
	}
	// If Sluice runs the cluster, some listeners are tried last, because they are meant for other clients. These are the
	// external listeners, and the listeners with custom addresses or a custom certificate.
	var leastPreferred []Listener
	for _, spec := range k.Spec.Kafka.Listeners {
		if k.HandedOver() && brokerconfig.IsExternalOrCustomized(spec) {
			leastPreferred = append(leastPreferred, newListener(spec, k))
		} else {
			l.all = append(l.all, newListener(spec, k))
		}
	}
	l.all = append(l.all, leastPreferred...)
	return l
}

// Cause is why no listener can be used.
type Cause int

// Causes of a Problem.
const (
	// NoListener means that the Kafka has no listener that suits its annotations and its Secret.
	NoListener Cause = iota
	// NoCredentials means that the listeners require authentication, and the Kafka names no Secret with credentials.
	NoCredentials
	// NoAddress means that the Kafka's status.listeners has no address for the listener yet.
	NoAddress
)

// Problem is why no listener can be used.
type Problem struct {
	Cause Cause
	// Message says how to fix the problem. It is short enough for an admission warning.
	Message string
}

// Choose returns the first listener that accepts the credentials and has an address, and prefers an address from the status to
// a derived one. login describes the credentials in the Secret. It is nil if the Kafka names no Secret, or if the Secret has
// not been read yet.
func (l Listeners) Choose(login *Login) (Listener, *Problem) {
	candidates, problem := l.suitableListeners(login)
	if problem != nil {
		return Listener{}, problem
	}
	for _, isDerived := range []bool{false, true} {
		if i := slices.IndexFunc(candidates, func(c Listener) bool { return c.BootstrapServers != "" && c.IsDerived == isDerived }); i >= 0 {
			return candidates[i], nil
		}
	}
	return Listener{}, &Problem{NoAddress, fmt.Sprintf(
		"status.listeners has no address of the listener %s yet: Sluice waits until the operator that runs this Kafka adds it",
		candidates[0].Name)}
}

// Check returns a problem that can be detected without the Secret and the Kafka's status, or nil. It is stricter than Choose,
// and reports two setups that Choose still tries:
//
//   - The annotation names a listener that is not of type internal. That works only if Sluice can reach its addresses.
//   - Sluice has no credentials, and authorization denies anonymous clients. That works only with ACLs for those clients.
func (l Listeners) Check() *Problem {
	candidates, problem := l.suitableListeners(nil)
	switch {
	case problem != nil:
		return problem
	case !candidates[0].isInternal:
		return &Problem{NoListener, fmt.Sprintf("Sluice connects only to listeners of type internal, which %s is not: correct the annotation %s, or remove it",
			candidates[0].Name, apiv1.AnnotationTopicsListener)}
	case l.secretName == "" && l.deniesAnonymous && candidates[0].authentication == "":
		return &Problem{NoCredentials, fmt.Sprintf("without credentials, authorization denies Sluice everything: create a KafkaUser (see docs/guides/credentials.md), "+
			"and name its Secret in the annotation %s", apiv1.AnnotationTopicsCredentials)}
	}
	return nil
}

// suitableListeners returns the listeners that may accept the credentials, in order of preference.
func (l Listeners) suitableListeners(login *Login) ([]Listener, *Problem) {
	candidates, problem := l.eligibleListeners()
	if problem != nil || login == nil && l.secretName != "" {
		return candidates, problem
	}
	firstEligible, credentials := candidates[0], *cmp.Or(login, &Login{})
	// Drop a listener if it requires something that the credentials lack. Unless the user has chosen the listener, also drop
	// it if the credentials use TLS or SASL and the listener does not.
	candidates = slices.DeleteFunc(candidates, func(c Listener) bool {
		return !c.isSatisfiedBy(credentials) || l.annotatedName == "" && !c.supportsTLSAndSASLUsedBy(credentials)
	})
	if len(candidates) == 0 {
		return nil, l.credentialsProblem(firstEligible, credentials)
	}
	// A listener without authentication lets a client with a certificate connect, but treats it as anonymous. If ACLs deny
	// anonymous clients, prefer a listener that checks the certificate.
	if i := slices.IndexFunc(candidates, func(c Listener) bool { return c.requiresCertificate }); i > 0 && l.deniesAnonymous {
		candidates = slices.DeleteFunc(candidates, func(c Listener) bool { return c.authentication == "" })
	}
	return candidates, nil
}

// eligibleListeners returns the listener that AnnotationTopicsListener names, or else the listeners of type internal. If
// Sluice has credentials, an internal listener is eligible only if it keeps them safe: it must use TLS, or SCRAM, which does
// not send the password.
func (l Listeners) eligibleListeners() ([]Listener, *Problem) {
	candidates := slices.DeleteFunc(slices.Clone(l.all), func(c Listener) bool {
		if l.annotatedName != "" {
			return c.Name != l.annotatedName
		}
		return !c.isInternal || l.secretName != "" && !c.TLS && c.authentication != brokerconfig.AuthenticationScram
	})
	switch {
	case len(candidates) > 0:
		return candidates, nil
	case l.annotatedName != "":
		return nil, &Problem{NoListener, fmt.Sprintf("spec.kafka.listeners has no listener %s (%s): correct the annotation %s, or remove it",
			words.Quote(l.annotatedName), l.describeNames(), apiv1.AnnotationTopicsListener)}
	case l.secretName != "":
		return nil, &Problem{NoListener, fmt.Sprintf("credentials are sent only to an internal listener with tls: true or scram-sha-512, and the Kafka has none (%s): "+
			"add one, or name another in %s", l.describeNames(), apiv1.AnnotationTopicsListener)}
	}
	return nil, &Problem{NoListener, fmt.Sprintf("spec.kafka.listeners has no listener of type internal (%s): add one",
		l.describeNames())}
}

// DescribeRequirements says what each listener needs from a client, as in "tls needs a client certificate".
func (l Listeners) DescribeRequirements() string {
	var parts []string
	for _, c := range l.all {
		parts = append(parts, c.Name+" needs "+c.describeRequirements())
	}
	return strings.Join(parts, "; ")
}

// describeNames lists the names of the listeners for a message, as in "it has plain and tls".
func (l Listeners) describeNames() string {
	if len(l.all) == 0 {
		return "it has none"
	}
	var names []string
	for _, c := range l.all {
		names = append(names, c.Name)
	}
	return "it has " + words.List(names, words.DefaultListLimit)
}

// credentialsProblem returns the Problem for credentials that no listener accepts. Its message says which credentials the first
// eligible listener needs.
func (l Listeners) credentialsProblem(firstEligible Listener, login Login) *Problem {
	switch {
	case l.secretName == "":
		return &Problem{NoCredentials, fmt.Sprintf("Sluice needs credentials for the listener %s: create %s (see docs/guides/credentials.md), and name its Secret in the annotation %s",
			firstEligible.Name, firstEligible.describeUser(), apiv1.AnnotationTopicsCredentials)}
	case l.annotatedName != "":
		return &Problem{NoListener, fmt.Sprintf("the Secret %s has %s, but the listener %s needs %s: remove the annotation %s to let Sluice choose, or name the Secret of %s in %s",
			l.secretName, login, firstEligible.Name, firstEligible.describeRequirements(), apiv1.AnnotationTopicsListener,
			firstEligible.describeUser(), apiv1.AnnotationTopicsCredentials)}
	}
	return &Problem{NoListener, fmt.Sprintf("the Secret %s has %s, which no listener of type internal accepts (%s needs %s): add a listener that does, or correct the annotation %s",
		l.secretName, login, firstEligible.Name, firstEligible.describeRequirements(), apiv1.AnnotationTopicsCredentials)}
}
