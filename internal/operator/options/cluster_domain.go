package options

import (
	"os"
	"strings"

	"k8s.io/apimachinery/pkg/util/validation"
)

// ClusterDomain returns the DNS domain of the Kubernetes cluster, from --cluster-domain or else from the resolv.conf of the
// operator's pod. It is empty if neither has a domain, as happens outside Kubernetes.
func (o *Operator) ClusterDomain() string {
	if o.Clusters.Domain != "" {
		return o.Clusters.Domain
	}
	resolvConf, err := os.ReadFile("/etc/resolv.conf")
	if err != nil {
		return ""
	}
	return domainFromResolvConf(string(resolvConf), o.Namespace)
}

// domainFromResolvConf finds the domain in the resolv.conf of a pod. The kubelet begins the DNS search list with
// NAMESPACE.svc.DOMAIN (https://kubernetes.io/docs/concepts/services-networking/dns-pod-service/#namespaces-of-services).
func domainFromResolvConf(resolvConf, namespace string) string {
	for line := range strings.Lines(resolvConf) {
		fields := strings.Fields(line)
		if len(fields) < 2 || fields[0] != "search" {
			continue
		}
		domain, ok := strings.CutPrefix(strings.TrimSuffix(fields[1], "."), namespace+".svc.")
		if ok && len(validation.IsDNS1123Subdomain(domain)) == 0 {
			return domain
		}
	}
	return ""
}

func (o *Operator) checkDomain() error {
	if domain := o.Clusters.Domain; domain != "" && len(validation.IsDNS1123Subdomain(domain)) > 0 {
		return invalidOption("cluster-domain", domain,
			"must be a DNS name such as cluster.local, in lowercase and without a dot at either end")
	}
	return nil
}
