package kafka

import "syscall"

// childAttr makes a child die with its parent and shields it from a terminal's Ctrl-C, so that the parent can stop its children
// in order.
//
// The signal is sent when the thread that started the child ends (prctl(2), PR_SET_PDEATHSIG); the Go runtime ends a thread only
// when a goroutine exits while locked to it, and nothing here locks a thread.
func childAttr() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
}
