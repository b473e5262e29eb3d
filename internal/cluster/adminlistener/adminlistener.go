// Package adminlistener chooses the Kafka listener through which Sluice manages topics and moves replicas, or explains why
// no listener can be used. Both the admission webhooks and the controllers use it, so their messages agree.
package adminlistener

import (
	"cmp"
	"fmt"
	"slices"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerconfig"
	"github.com/sluice-kafka/sluice/internal/words"
)

// Listeners holds the listeners of a Kafka, and the settings that affect which listener Sluice chooses.
type Listeners struct {
	all []Listener
	// named is the listener name that the user has chosen with AnnotationTopicsListener. secret is the name of the Secret
	// with Sluice's credentials, from AnnotationTopicsCredentials. Each is empty if its annotation is not set.
	named, secret   string
	deniesAnonymous bool
}

// Of returns the listeners of a Kafka.
func Of(k *apiv1.Kafka) Listeners {
	l := Listeners{
		named: k.Annotations[apiv1.AnnotationTopicsListener], secret: k.Annotations[apiv1.AnnotationTopicsCredentials],
		deniesAnonymous: brokerconfig.DeniesAnonymous(k),
	}
	// In a cluster that Sluice runs, a listener that is external, or has custom addresses or a custom certificate, is meant
	// for other clients, so it is tried last.
	var last []Listener
	for _, spec := range k.Spec.Kafka.Listeners {
		if k.HandedOver() && brokerconfig.NeedsExternalAccess(spec) {
			last = append(last, newListener(spec, k.Status.Listeners))
		} else {
			l.all = append(l.all, newListener(spec, k.Status.Listeners))
		}
	}
	l.all = append(l.all, last...)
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

// Choose returns the first listener that accepts the credentials and has an address. login is nil if the Kafka names no
// Secret, or if the Secret has not been read yet.
func (l Listeners) Choose(login *Login) (Listener, *Problem) {
	fit, problem := l.suitableListeners(login)
	if problem != nil {
		return Listener{}, problem
	}
	if i := slices.IndexFunc(fit, func(c Listener) bool { return c.BootstrapServers != "" }); i >= 0 {
		return fit[i], nil
	}
	return Listener{}, &Problem{NoAddress, fmt.Sprintf(
		"status.listeners has no address of the listener %s yet: Sluice waits until the operator that runs this Kafka adds it", fit[0].Name)}
}

// Check returns a problem that can be detected without the Secret and the Kafka's status, or nil. It is stricter than
// Choose: it also reports setups that Choose still tries because they may work with the right ACLs or addresses.
func (l Listeners) Check() *Problem {
	fit, problem := l.suitableListeners(nil)
	switch {
	case problem != nil:
		return problem
	case !fit[0].internal:
		return &Problem{NoListener, fmt.Sprintf("Sluice connects only to listeners of type internal, which %s is not: correct the annotation %s, or remove it",
			fit[0].Name, apiv1.AnnotationTopicsListener)}
	case l.secret == "" && l.deniesAnonymous && fit[0].authentication == "":
		return &Problem{NoCredentials, fmt.Sprintf("without a login, authorization denies Sluice everything: create a KafkaUser (see docs/guides/credentials.md), "+
			"and name its Secret in the annotation %s", apiv1.AnnotationTopicsCredentials)}
	}
	return nil
}

// suitableListeners returns the listeners that may accept the credentials, in order of preference.
func (l Listeners) suitableListeners(login *Login) ([]Listener, *Problem) {
	fit, problem := l.eligible()
	if problem != nil || login == nil && l.secret != "" {
		return fit, problem
	}
	first, has := fit[0], *cmp.Or(login, &Login{})
	fit = slices.DeleteFunc(fit, func(c Listener) bool { return !c.isSatisfiedBy(has) || l.named == "" && !c.supportsHandshakesOf(has) })
	if len(fit) == 0 {
		return nil, l.credentialsProblem(first, has)
	}
	// A listener without authentication lets a client with a certificate connect, but treats it as anonymous. If ACLs deny
	// anonymous clients, prefer a listener that checks the certificate.
	if i := slices.IndexFunc(fit, func(c Listener) bool { return c.certificate }); i > 0 && l.deniesAnonymous {
		fit = slices.DeleteFunc(fit, func(c Listener) bool { return c.authentication == "" })
	}
	return fit, nil
}

// eligible returns the listener that the Kafka's annotation names, or else the listeners of type internal. If there are
// credentials, an internal listener is eligible only if it is encrypted or uses SCRAM, which does not send the password.
func (l Listeners) eligible() ([]Listener, *Problem) {
	fit := slices.DeleteFunc(slices.Clone(l.all), func(c Listener) bool {
		if l.named != "" {
			return c.Name != l.named
		}
		return !c.internal || l.secret != "" && !c.TLS && c.authentication != brokerconfig.AuthenticationScram
	})
	switch {
	case len(fit) > 0:
		return fit, nil
	case l.named != "":
		return nil, &Problem{NoListener, fmt.Sprintf("spec.kafka.listeners has no listener %s (%s): correct the annotation %s, or remove it",
			words.Quote(l.named), l.names(), apiv1.AnnotationTopicsListener)}
	case l.secret != "":
		return nil, &Problem{NoListener, fmt.Sprintf("credentials are sent only to an internal listener with tls: true or scram-sha-512, and the Kafka has none (%s): "+
			"add one, or name another in %s", l.names(), apiv1.AnnotationTopicsListener)}
	}
	return nil, &Problem{NoListener, fmt.Sprintf("spec.kafka.listeners has no listener of type internal (%s): add one", l.names())}
}

func (l Listeners) names() string {
	if len(l.all) == 0 {
		return "it has none"
	}
	var names []string
	for _, c := range l.all {
		names = append(names, c.Name)
	}
	return "it has " + words.List(names, words.Few)
}

// credentialsProblem returns the Problem for credentials that no listener accepts. Its message says which credentials the first
// eligible listener needs.
func (l Listeners) credentialsProblem(first Listener, login Login) *Problem {
	switch {
	case l.secret == "":
		return &Problem{NoCredentials, fmt.Sprintf("Sluice needs a login for the listener %s: create %s (see docs/guides/credentials.md), and name its Secret in the annotation %s",
			first.Name, first.describeUser(), apiv1.AnnotationTopicsCredentials)}
	case l.named != "":
		return &Problem{NoListener, fmt.Sprintf("the Secret %s has %s, but the listener %s needs %s: remove the annotation %s to let Sluice choose, or name the Secret of %s in %s",
			l.secret, login, first.Name, first.describeRequirements(), apiv1.AnnotationTopicsListener, first.describeUser(), apiv1.AnnotationTopicsCredentials)}
	}
	return &Problem{NoListener, fmt.Sprintf("the Secret %s has %s, which no listener of type internal accepts (%s needs %s): add a listener that does, or correct the annotation %s",
		l.secret, login, first.Name, first.describeRequirements(), apiv1.AnnotationTopicsCredentials)}
}
