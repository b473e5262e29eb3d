//go:build linux

package main

import (
	"errors"
	"os"
	"syscall"
)

// isolate gives the control plane or a machine its own view of everything that Kubernetes changes on a host.
func (n *node) isolate(hostname string) {
	if os.Getppid() != 1 {
		n.err = errors.New(envState + " is set, but this process has no namespaces of its own: unset it")
	}
	n.mkdir("lib", "log")
	n.run("mount", "--make-rprivate", "/")
	n.do(func() error { return syscall.Mount("proc", "/proc", "proc", 0, "") })
	n.do(func() error { return syscall.Sethostname([]byte(hostname)) })
	n.protectKernel()
	n.mountGroups()
	n.write("hosts", "%s", hosts())
	n.write("resolv.conf", "nameserver %s\n", controlPlaneIP)
	for own, usual := range map[string]string{"hosts": "/etc/hosts", "resolv.conf": "/etc/resolv.conf", "lib": "/var/lib", "log": "/var/log"} {
		n.run("mount", "--bind", own, usual)
	}
	n.run("mount", "--types", "tmpfs", "tmpfs", "/run")
	n.run("mount", "--make-rshared", "/") // with the containers alone, after all was made private
}

// protectKernel makes all settings read-only but those of the node's network. The kubelet exits unless certain kernel settings
// have the values that it expects (setupKernelTunables in its sources), so files with these values are mounted over the kernel's
// files.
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
