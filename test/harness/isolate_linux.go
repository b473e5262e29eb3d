package harness

import (
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"syscall"

	"golang.org/x/sys/unix"
)

// isolated marks a program that Isolate has executed again, and its children:
// isolatedNew until its namespaces are set up, isolatedReady from then on.
const (
	isolated      = "SLUICE_ISOLATED"
	isolatedNew   = "new"
	isolatedReady = "ready"
)

// Isolate moves the running program, a test or the demo, into a network and a mount namespace of its own, which StartNodes
// requires. It executes the program again in the new namespaces, and exits with that child's exit code. Isolate returns only in
// the child, whose only network device is loopback. Downloads and builds therefore belong in prepare, which is called outside. In
// a program that is already isolated, Isolate does nothing.
//
// Isolate needs no root privileges, because it uses a user namespace in which the current user is root.
func Isolate(prepare func() error) error {
	switch os.Getenv(isolated) {
	case isolatedReady:
		return nil
	case isolatedNew:
		if err := setUpNamespaces(); err != nil {
			return err
		}
		return os.Setenv(isolated, isolatedReady)
	}
	if err := prepare(); err != nil {
		return err
	}
	code, err := executeIsolated()
	if err != nil {
		return err
	}
	os.Exit(code)
	return nil
}

// RunIsolated is like Isolate for a part of a program. It executes the program again with the given arguments, and the calling
// process continues outside the namespaces after that child has exited.
func RunIsolated(prepare func() error, out io.Writer, args ...string) (inside bool, err error) {
	if os.Getenv(isolated) != "" {
		return true, Isolate(prepare)
	}
	if err := prepare(); err != nil {
		return false, err
	}
	cmd, err := startIsolated(append(os.Args[:1:1], args...), nil, out, out)
	if err != nil {
		return false, err
	}
	return false, cmd.Wait()
}

// startIsolated executes this program in new namespaces.
func startIsolated(args []string, in io.Reader, out, errs io.Writer) (*exec.Cmd, error) {
	return startInNamespaces(func() *exec.Cmd {
		cmd := exec.Command("/proc/self/exe")
		cmd.Args = args
		cmd.Stdin, cmd.Stdout, cmd.Stderr = in, out, errs
		cmd.Env = append(os.Environ(), isolated+"="+isolatedNew)
		return cmd
	})
}

// CanIsolate returns the reason why Isolate would fail here, or nil.
func CanIsolate() error {
	cmd, err := startInNamespaces(func() *exec.Cmd { return exec.Command("/bin/true") })
	if err != nil {
		return err
	}
	return cmd.Wait()
}

// startInNamespaces starts a command in user, mount and network namespaces of its own. Root does not need a user namespace, but
// gets one if possible, because it can do less harm there.
func startInNamespaces(command func() *exec.Cmd) (*exec.Cmd, error) {
	start := func(user bool) (*exec.Cmd, error) {
		cmd := command()
		cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL, Cloneflags: unix.CLONE_NEWNS | unix.CLONE_NEWNET}
		if user {
			cmd.SysProcAttr.Cloneflags |= unix.CLONE_NEWUSER
			cmd.SysProcAttr.UidMappings = []syscall.SysProcIDMap{{HostID: os.Geteuid(), Size: 1}}
			cmd.SysProcAttr.GidMappings = []syscall.SysProcIDMap{{HostID: os.Getegid(), Size: 1}}
		}
		return cmd, cmd.Start()
	}
	cmd, err := start(true)
	if err != nil && os.Geteuid() == 0 {
		cmd, err = start(false)
	}
	if err != nil {
		return nil, fmt.Errorf("making user, mount and network namespaces (allowed here? as root, or by sysctl kernel.unprivileged_userns_clone and kernel.apparmor_restrict_unprivileged_userns): %w", err)
	}
	return cmd, nil
}

// executeIsolated runs this program in new namespaces and returns its exit code.
func executeIsolated() (int, error) {
	// A terminal's Ctrl-C reaches the child without being forwarded. When go test times out, it sends SIGQUIT.
	signals := make(chan os.Signal, 4)
	signal.Notify(signals, os.Interrupt, syscall.SIGTERM, syscall.SIGQUIT)
	defer signal.Stop(signals)
	cmd, err := startIsolated(os.Args, os.Stdin, os.Stdout, os.Stderr)
	if err != nil {
		return 0, err
	}
	ended := make(chan error, 1)
	go func() { ended <- cmd.Wait() }()
	for {
		select {
		case s := <-signals:
			if s != os.Interrupt {
				_ = cmd.Process.Signal(s)
			}
		case err := <-ended:
			var exit *exec.ExitError
			if err != nil && !errors.As(err, &exit) {
				return 0, err
			}
			if status := cmd.ProcessState.Sys().(syscall.WaitStatus); status.Signaled() {
				return 128 + int(status.Signal()), nil
			}
			return cmd.ProcessState.ExitCode(), nil
		}
	}
}

// setUpNamespaces brings the loopback device up, and mounts a writable hosts file over the machine's own.
func setUpNamespaces() error {
	if err := unix.Mount("", "/", "", unix.MS_REC|unix.MS_PRIVATE, ""); err != nil {
		return fmt.Errorf("making mounts private: %w", err)
	}
	if err := raiseLoopback(); err != nil {
		return fmt.Errorf("raising the loopback device: %w", err)
	}
	if err := mountHosts(); err != nil {
		return fmt.Errorf("mounting a hosts file: %w", err)
	}
	return nil
}

// MountDisk mounts an in-memory file system of the given size at a folder. Only programs that Isolate has executed may do that.
func MountDisk(dir string, bytes int64) (unmount func() error, err error) {
	if !isIsolated() {
		return nil, errors.New("mounting a disk: the program is not isolated")
	}
	if err := unix.Mount("tmpfs", dir, "tmpfs", 0, fmt.Sprintf("size=%d", bytes)); err != nil {
		return nil, fmt.Errorf("mounting a disk at %s: %w", dir, err)
	}
	return func() error { return unix.Unmount(dir, unix.MNT_DETACH) }, nil
}

// mountHosts keeps the hosts file on an in-memory file system, so that nothing is left behind on this machine. An unlinked file
// would be readable too, but pods mount over the hosts file, which is impossible for an unlinked file.
func mountHosts() (err error) {
	dir, err := os.MkdirTemp("", "sluice-hosts-")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.Remove(dir)) }()
	if err := unix.Mount("tmpfs", dir, "tmpfs", 0, ""); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, unix.Unmount(dir, unix.MNT_DETACH)) }()
	hosts := filepath.Join(dir, "hosts")
	if err := os.WriteFile(hosts, []byte("127.0.0.1 localhost\n::1 localhost\n"), 0o644); err != nil {
		return err
	}
	return unix.Mount(hosts, hostsFile, "", unix.MS_BIND, "")
}

func raiseLoopback() error {
	fd, err := unix.Socket(unix.AF_INET, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return err
	}
	defer func() { _ = unix.Close(fd) }()
	lo, err := unix.NewIfreq("lo")
	if err != nil {
		return err
	}
	if err := unix.IoctlIfreq(fd, unix.SIOCGIFFLAGS, lo); err != nil {
		return err
	}
	lo.SetUint16(lo.Uint16() | unix.IFF_UP)
	return unix.IoctlIfreq(fd, unix.SIOCSIFFLAGS, lo)
}

// addLocalAddress gives the loopback device of an isolated program another IPv4 address.
func addLocalAddress(address string) error {
	if !isIsolated() {
		return errors.New("the program is not isolated")
	}
	fd, err := unix.Socket(unix.AF_INET, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return err
	}
	defer func() { _ = unix.Close(fd) }()
	alias, err := unix.NewIfreq("lo:1")
	if err != nil {
		return err
	}
	return errors.Join(
		alias.SetInet4Addr(net.ParseIP(address).To4()), unix.IoctlIfreq(fd, unix.SIOCSIFADDR, alias),
		alias.SetInet4Addr(net.CIDRMask(32, 32)), unix.IoctlIfreq(fd, unix.SIOCSIFNETMASK, alias),
	)
}

// isIsolated reports whether the program runs inside the namespaces of Isolate.
func isIsolated() bool { return os.Getenv(isolated) == isolatedReady }
