//go:build !linux

package kafka

import "syscall"

// childAttr shields children from a terminal's Ctrl-C, so that the parent can stop them in order.
func childAttr() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{Setpgid: true}
}
