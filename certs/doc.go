// Package certs provides the TLS certificate of the operator's webhook server and metrics endpoint, and makes the API server
// trust it.
//
// All replicas of the operator serve the same certificate, which is stored in a Secret. In self-signed mode the replicas
// issue the certificate themselves: the first replica writes the Secret, and the other replicas use it. In cert-manager
// mode, cert-manager writes the Secret. Whenever the Secret changes, for example after a rotation or a deletion, and also
// after a restart, each replica takes the same steps in both modes:
//
//  1. It adds the CA of the new certificate to the caBundle of the webhook
//     configurations, and keeps the CAs that are already there.
//  2. It serves the new certificate after Options.PropagationDelay, when every API server
//     has received the CA. Until then it serves the old certificate.
//  3. It removes the CAs that it does not need anymore, but only after Options.RetireAfter,
//     because other replicas may still serve a certificate from such a CA.
//
// Each replica measures the delays with its own clock and from its own observations, so clock skew cannot shorten them.
//
// Sluice sets the caBundle in cert-manager mode too, because cert-manager's cainjector is an optional component. The
// cainjector also replaces the CA in one step, without a period in which the old and the new CA are both trusted.
package certs
