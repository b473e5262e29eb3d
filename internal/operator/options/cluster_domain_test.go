package options

import (
	"strings"
	"testing"
)

func TestClusterDomainIsReadFromThePodsResolvConf(t *testing.T) {
	for resolver, want := range map[string]string{
		"search sluice.svc.cluster.local svc.cluster.local cluster.local\nnameserver 10.96.0.10\noptions ndots:5\n": "cluster.local",
		"nameserver 10.96.0.10\nsearch sluice.svc.corp.example. svc.corp.example. svc.office.example":               "corp.example",
		"search svc.office.example office.example\n":                                                                "",
		"# search sluice.svc.corp.example\nsearch\n":                                                                "",
	} {
		if got := domainFromResolvConf(resolver, "sluice"); got != want {
			t.Errorf("got %q, want %q in\n%s", got, want, resolver)
		}
	}
}

func TestClusterDomainFlagAcceptsOnlyAValidDNSName(t *testing.T) {
	if o, err := parse([]string{"--cluster-domain=corp.example"}, nil); err != nil || o.ClusterDomain() != "corp.example" {
		t.Errorf("got %q, %v", o.ClusterDomain(), err)
	}
	if _, err := parse([]string{"--cluster-domain=.corp.example"}, nil); err == nil || !strings.Contains(err.Error(), "without a dot") {
		t.Errorf("error %v", err)
	}
}
