package harness

import (
	"fmt"
	"net"
	"os"
)

// ListenInPod opens a port in the network of a pod's process, so that a test can answer in its place.
func ListenInPod(pid, port int) (listener net.Listener, err error) {
	file, err := os.Open(fmt.Sprintf("/proc/%d/ns/net", pid))
	if err != nil {
		return nil, err
	}
	pod := &Network{file: file}
	defer pod.Close()
	err = pod.Do(func() (err error) {
		listener, err = net.Listen("tcp4", fmt.Sprintf(":%d", port))
		return err
	})
	return listener, err
}
