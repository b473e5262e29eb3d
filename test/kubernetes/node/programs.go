//go:build linux

package main

import (
	"context"
	"os"
	"path/filepath"
	"strings"

	"github.com/sluice-kafka/sluice/test/harness"
	testkafka "github.com/sluice-kafka/sluice/test/kafka"
)

// kubernetesVersion is the newest that conda-forge has.
const kubernetesVersion = "1.34.3"

// envPlugins is the folder of the network plugins.
const envPlugins = "CNI_PATH"

// prepare gets the programs and the contents of the images, and returns the environment of the node.
func prepare(ctx context.Context, state string) ([]string, error) {
	cache, err := harness.CacheDir()
	if err != nil {
		return nil, err
	}
	tools := &node{ctx: ctx, state: filepath.Join(cache, "node-"+kubernetesVersion)}
	if _, err := os.Stat(tools.path("complete")); err != nil {
		if err := harness.Step(os.Stderr, "Downloading the programs of a node, once into the cache", tools.download); err != nil {
			return nil, err
		}
	}
	programs, err := harness.Programs(ctx, os.Stderr, harness.Etcd, harness.HelmCommand, harness.CertManager)
	if err != nil {
		return nil, err
	}
	if programs["prometheus"], err = harness.PrometheusBinary(ctx); err != nil {
		return nil, err
	}
	crds, err := harness.CertManagerCRDs(ctx)
	if err != nil {
		return nil, err
	}
	n := &node{ctx: ctx, state: state}
	n.run("chmod", "755", state) // pods reach their volumes through it
	n.mkdir("bin")
	for name, path := range programs {
		n.run("ln", "--symbolic", path, "bin/"+name)
	}
	n.layOutImages(tools.state)
	for _, version := range kafkaVersions {
		jars, err := testkafka.Fetch(ctx, version, os.Stderr)
		if err != nil {
			return nil, err
		}
		n.layOutJars(version, jars)
	}
	path := []string{n.path("bin"), tools.path("bin"), tools.path("conda/bin"), tools.path("debian/usr/bin"), "/usr/sbin:/usr/bin:/sbin:/bin"}
	return []string{
		"PATH=" + strings.Join(path, ":"), "HOME=" + state, "KUBECONFIG=" + n.path(kubeconfig),
		envPlugins + "=" + tools.path("debian/usr/lib/cni"), "CERT_MANAGER_CRDS=" + crds,
	}, n.err
}

// download unpacks the packages into the folder. Nothing is installed on the machine, so no service starts.
func (n *node) download() error {
	n.do(func() error { return os.RemoveAll(n.state) })
	n.mkdir("bin")
	conda := func(folder string, args ...string) {
		n.run(append([]string{"micromamba", "create", "--quiet", "--yes", "--override-channels", "--channel=conda-forge", "--prefix=" + n.path(folder)}, args...)...)
	}
	version := "==" + kubernetesVersion
	conda("conda", "kubernetes-server"+version, "kubernetes-node"+version, "kubernetes-client"+version, "coredns==1.8.4", "crane==0.21.6")
	conda("java", "--no-deps", "openjdk=21")
	n.run("apt-get", "download", "--quiet", "containerd", "runc", "containernetworking-plugins", "busybox-static",
		"iptables", "libxtables12", "libip4tc2", "libip6tc2", "libnftnl11", "libnfnetlink0", "libnetfilter-conntrack3")
	packages, _ := filepath.Glob(n.path("*.deb")) // the pattern is valid
	for _, p := range packages {
		n.run("dpkg", "--extract", p, "debian")
	}
	n.run("ln", "--symbolic", "../debian/usr/sbin/runc", "bin")
	libraries := n.path("debian/usr/lib/x86_64-linux-gnu")
	for _, name := range strings.Fields("iptables iptables-save iptables-restore ip6tables ip6tables-save ip6tables-restore") {
		n.write("bin/"+name, "#!/bin/sh\nexport LD_LIBRARY_PATH=%q XTABLES_LIBDIR=%q\nexec %q %s \"$@\"\n",
			libraries, libraries+"/xtables", n.path("debian/usr/sbin/xtables-nft-multi"), name)
	}
	n.write("complete", "")
	return n.err
}
