//go:build linux

package main

import (
	"errors"
	"os"
	"strings"
	"syscall"
)

// Addresses in the node's own network.
const (
	nodeIP   = "10.244.0.1"
	pods     = "10.244.0.0/24"
	services = "10.96.0.0/24"
	registry = "localhost:5000"
	// loadBalancers has the addresses that tests assign to Services. kube-proxy forwards them.
	loadBalancers = "198.51.100.0/24"
)

// isolate gives the node its own view of everything that Kubernetes changes on a machine.
func (n *node) isolate() {
	if os.Getppid() != 1 {
		n.err = errors.New(envState + " is set, but this process has no namespaces of its own: unset it")
	}
	n.run("mount", "--make-rprivate", "/")
	n.do(func() error { return syscall.Mount("proc", "/proc", "proc", 0, "") })
	n.do(func() error { return syscall.Sethostname([]byte("node")) })
	n.protectKernel()
	n.mountGroups()
	n.write("hosts", "127.0.0.1 localhost\n%s node\n", nodeIP)
	n.write("resolv.conf", "nameserver %s\n", nodeIP)
	n.mkdir("lib", "log")
	for own, usual := range map[string]string{"hosts": "/etc/hosts", "resolv.conf": "/etc/resolv.conf", "lib": "/var/lib", "log": "/var/log"} {
		n.run("mount", "--bind", own, usual)
	}
	n.run("mount", "--types", "tmpfs", "tmpfs", "/run")
	n.run("mount", "--make-rshared", "/") // with the containers alone, after all was made private
}

// protectKernel makes all settings read-only but those of the node's network. The kubelet ends unless it finds
// some values (setupKernelTunables in its sources), so files with these cover the kernel's.
func (n *node) protectKernel() {
	n.run("mount", "--bind", "/proc/sys", "/proc/sys")
	n.run("mount", "--bind", "/proc/sys/net", "/proc/sys/net")
	n.run("mount", "--options", "remount,bind,ro", "/proc/sys")
	for setting, value := range map[string]int{"vm/overcommit_memory": 1, "vm/panic_on_oom": 0, "kernel/panic": 10, "kernel/panic_on_oops": 1} {
		n.write("sys/"+setting, "%d\n", value)
		n.run("mount", "--options", "bind,ro", "sys/"+setting, "/proc/sys/"+setting)
	}
}

// mountGroups shows the node's control groups as the roots of their hierarchies.
func (n *node) mountGroups() {
	groups, err := hierarchies()
	n.do(func() error { return err })
	n.run("umount", "--recursive", groupsRoot)
	n.run("mount", "--types", "sysfs", "--options", "ro", "sysfs", "/sys")
	n.run("mount", "--types", "tmpfs", "tmpfs", groupsRoot)
	for controllers := range groups {
		options := controllers
		if controllers == "name=systemd" {
			options = "none," + controllers
		}
		n.run("mount", "--mkdir", "--types", "cgroup", "--options", options, "cgroup", mountOf(controllers))
	}
}

// connect makes the bridge of the pods. There is no default route.
func (n *node) connect() {
	// Without an address of its own, a bridge changes it as pods come and go.
	n.run("ip", "link", "add", "cni0", "address", "02:00:0a:f4:00:01", "up", "type", "bridge")
	n.run("ip", "link", "set", "lo", "up")
	n.run("ip", "address", "add", nodeIP+"/24", "dev", "cni0")
	n.run("ip", "route", "add", services, "dev", "cni0")
	for _, setting := range []string{"ipv4/ip_forward", "bridge/bridge-nf-call-iptables"} {
		n.do(func() error { return os.WriteFile("/proc/sys/net/"+setting, []byte("1"), 0) })
	}
}

// connectOutside makes the network of the command outside-java, which runs Kafka's classes. It reaches the node's address
// and the load balancers, but no pod and no cluster IP.
func (n *node) connectOutside() {
	const gateway = "192.0.2.1"
	for _, line := range []string{
		"netns add outside",
		"link add uplink up type veth peer eth0 netns outside",
		"address add " + gateway + "/24 dev uplink",
		"-netns outside link set lo up",
		"-netns outside link set eth0 up",
		"-netns outside address add 192.0.2.2/24 dev eth0",
		"-netns outside route add " + nodeIP + " via " + gateway,
		"-netns outside route add " + loadBalancers + " via " + gateway,
	} {
		n.run(strings.Fields("ip " + line)...)
	}
	n.write("bin/outside-java", "#!/bin/sh\nexport CLASSPATH=%q\nexec nsenter --net=/run/netns/outside %q \"$@\"\n",
		n.path("jars-"+kafkaVersions[0]+"/opt/kafka/libs/*"), n.path("kafka/opt/java/bin/java"))
}
