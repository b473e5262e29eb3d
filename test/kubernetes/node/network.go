//go:build linux

package main

import (
	"fmt"
	"os"
	"strings"
)

// The control plane, the machines and the outside clients share one bridge, which has no route out.
const (
	bridge         = "machines"
	controlPlaneIP = "192.0.2.1"
	outsideIP      = "192.0.2.2"
	pods           = "10.244.0.0/16"
	services       = "10.96.0.0/24"
	// registry is reachable at this address from the control plane, and at controlPlaneIP from the machines.
	registry     = "localhost" + registryPort
	registryPort = ":5000"
	// loadBalancers has the addresses that tests assign to Services. kube-proxy on the first machine forwards them.
	loadBalancers = "198.51.100.0/24"
)

func hosts() string {
	lines := "127.0.0.1 localhost\n" + controlPlaneIP + " control-plane\n"
	for _, m := range machines {
		lines += m.ip() + " " + m.name() + "\n"
	}
	return lines
}

// ip runs the command ip once for each line.
func (n *node) ip(lines ...string) {
	for _, line := range lines {
		n.run(strings.Fields("ip " + line)...)
	}
}

// connectControlPlane makes the bridge. The control plane reaches machines and pods, but no cluster IP.
func (n *node) connectControlPlane() {
	// Without a MAC address of its own, a bridge changes it as links come and go.
	n.ip("link add "+bridge+" address 02:00:c0:00:02:01 up type bridge", "link set lo up", "address add "+controlPlaneIP+"/24 dev "+bridge)
	for _, m := range machines {
		n.ip("route add " + m.pods() + " via " + m.ip())
	}
}

// plugIn makes a network namespace that is connected to the bridge.
func (n *node) plugIn(name, address string) {
	in := "-netns " + name + " "
	n.ip("netns add "+name, "link add "+name+" up master "+bridge+" type veth peer eth0 netns "+name,
		in+"link set lo up", in+"link set eth0 up", in+"address add "+address+"/24 dev eth0")
}

// connectOutside makes the network of the command outside-java, which runs Kafka's classes. It reaches the machines' addresses
// and the load balancers, but no pod and no cluster IP.
func (n *node) connectOutside() {
	n.plugIn("outside", outsideIP)
	n.ip("-netns outside route add " + loadBalancers + " via " + machines[0].ip())
	n.write("bin/outside-java", "#!/bin/sh\nexport CLASSPATH=%q\nexec nsenter --net=/run/netns/outside %q \"$@\"\n",
		n.path("jars-"+kafkaVersions[0]+"/opt/kafka/libs/*"), n.path("kafka/opt/java/bin/java"))
}

// connectPods makes the bridge of a machine's pods, and the routes to the pods of the other machines.
func (n *node) connectPods(own machine) {
	n.ip(fmt.Sprintf("link add cni0 address 02:00:0a:f4:%02x:01 up type bridge", int(own)), "route add "+services+" dev eth0")
	for _, m := range machines {
		if m != own {
			n.ip("route add " + m.pods() + " via " + m.ip())
		}
	}
	for _, setting := range []string{"ipv4/ip_forward", "bridge/bridge-nf-call-iptables"} {
		n.do(func() error { return os.WriteFile("/proc/sys/net/"+setting, []byte("1"), 0) })
	}
}

// filter appends or deletes the rules that drop all traffic between a machine and the rest of Kubernetes. Outside clients still
// reach the machine, so a broker on it can still believe that it is a leader.
func (n *node) filter(m machine, action string) {
	for _, rule := range []string{"PREROUTING --in-interface eth0 ! --source", "POSTROUTING --out-interface eth0 ! --destination"} {
		n.run(strings.Fields(fmt.Sprintf("nsenter --net=%s iptables --table mangle %s %s %s --jump DROP", m.network(), action, rule, outsideIP))...)
	}
}
