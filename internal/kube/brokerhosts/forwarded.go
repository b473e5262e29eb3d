package brokerhosts

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/cache"
	"k8s.io/client-go/rest"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/kafka/transport"
	"github.com/sluice-kafka/sluice/internal/kube/tunnel"
)

const (
	// rememberFor is how long a failure is remembered, so that retries do not flood the API server.
	rememberFor = 3 * time.Second
	// ForwardedTimeout is the kafka.Config.Timeout that leaves time for a distant API server behind a proxy. The client waits a
	// sixth of it for one broker. openTimeout is shorter, so that a tunnel that hangs gets the blame.
	ForwardedTimeout = time.Minute
	openTimeout      = 8 * time.Second
	listTimeout      = 15 * time.Second
)

// Forwarded is a transport.Hosts that reaches the pods of a Kafka through port-forwards. Unlike Hosts, it never loads the
// operator's certificate.
type Forwarded struct {
	hosts    *Hosts
	config   *rest.Config
	failures *cache.Expiring
	lastPod  atomic.Value
	// arePodsCurrent is cleared by each failure.
	arePodsCurrent atomic.Bool

	mu       sync.Mutex
	pods     []corev1.Pod
	listErr  error
	listedAt time.Time
}

// Forwarded returns the same hosts, reached through the API server of config.
func (h *Hosts) Forwarded(config *rest.Config) *Forwarded {
	return &Forwarded{hosts: h, config: config, failures: cache.NewExpiring()}
}

// Check implements transport.Hosts.
func (f *Forwarded) Check(ctx context.Context, host string) error { return f.hosts.Check(ctx, host) }

// Lookup implements transport.Hosts.
func (f *Forwarded) Lookup(_ context.Context, host, port string) (transport.Host, error) {
	selector, err := f.hosts.parseHost(host)
	return transport.Host{Port: port, Tunnel: podPort{f, selector, port}}, err
}

type podPort struct {
	hosts    *Forwarded
	selector podSelector
	port     string
}

func (p podPort) Dial(ctx context.Context) (net.Conn, error) {
	return p.hosts.dial(ctx, p.selector, p.port)
}

// Pods returns the pods of the Kafka as they were listed after the last failure. A tunnel goes to a pod's name, so
// an outdated list cannot lead to another cluster.
func (f *Forwarded) Pods(ctx context.Context) ([]corev1.Pod, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if time.Since(f.listedAt) > rememberFor && !f.arePodsCurrent.Swap(true) {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), listTimeout) // other dials share the result
		defer cancel()
		f.pods, f.listErr = f.hosts.listPods(ctx, podSelector{})
		f.listedAt = time.Now()
	}
	return f.pods, f.listErr
}

// LastPod returns the name of the pod to which the latest tunnel was opened.
func (f *Forwarded) LastPod() string {
	name, _ := f.lastPod.Load().(string)
	return name
}

// dial returns as soon as ctx ends, and closes a tunnel that opens later.
func (f *Forwarded) dial(ctx context.Context, selector podSelector, port string) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, openTimeout)
	defer cancel()
	var conn net.Conn
	done := make(chan error)
	go func() {
		var err error
		conn, err = f.open(ctx, selector, port)
		select {
		case done <- err:
		case <-ctx.Done():
			if err == nil {
				_ = conn.Close()
			}
		}
	}()
	select {
	case err := <-done:
		return conn, err
	case <-ctx.Done():
		return nil, f.fail(selector.pod, port, ctx.Err())
	}
}

func (f *Forwarded) open(ctx context.Context, selector podSelector, port string) (net.Conn, error) {
	pods, err := f.Pods(ctx)
	if err == nil {
		pods, err = f.hosts.matchingPods(pods, selector)
	}
	if err != nil || len(pods) == 0 {
		return nil, f.fail(selector.pod, port, cmp.Or(err, ErrNoPod))
	}
	pod := f.hosts.next(pods).Name
	if failure, isRecent := f.failures.Get(pod); isRecent {
		return nil, explainTunnel(pod, port, failure.(error))
	}
	fail := func(err error) error { return f.fail(pod, port, err) }
	conn, err := tunnel.Dial(ctx, f.config, types.NamespacedName{Namespace: f.hosts.kafka.Namespace, Name: pod}, port, fail)
	if err != nil {
		return nil, fail(cmp.Or(ctx.Err(), err))
	}
	f.lastPod.Store(pod)
	return conn, nil
}

// fail records a failure, and explains it.
func (f *Forwarded) fail(pod, port string, cause error) error {
	if errors.Is(cause, context.Canceled) {
		return cause
	}
	if errors.Is(cause, context.DeadlineExceeded) || os.IsTimeout(cause) {
		cause = errors.New("the API server or the kubelet does not answer in time")
	}
	f.arePodsCurrent.Store(false)
	if !errors.Is(cause, tunnel.ErrLost) && !errors.Is(cause, ErrNoPod) { // the next tunnel, or a new pod, may work at once
		f.failures.Set(pod, cause, rememberFor)
	}
	return explainTunnel(pod, port, cause)
}

// explainTunnel words a failure for the user. pod is empty if any broker would have done.
func explainTunnel(pod, port string, cause error) error {
	subject := "pod " + pod
	if pod == "" {
		subject = "the pod of any broker"
	}
	switch {
	case errors.Is(cause, ErrNoPod) && pod == "":
		return &transport.TunnelError{Cause: cause, Message: "no pod of a broker is running"}
	case errors.Is(cause, ErrNoPod):
		return &transport.TunnelError{Cause: cause, Message: subject + " is not running"}
	case errors.Is(cause, tunnel.ErrPortClosed):
		return &transport.TunnelError{Cause: cause, Message: fmt.Sprintf("nothing listens at port %s of %s, whose broker may be starting or stopped", port, subject)}
	}
	why := strings.NewReplacer("unable to upgrade connection: ", "", "error sending request: ", "").Replace(cause.Error())
	return &transport.TunnelError{Cause: errors.Join(observed.ErrTunnelBroken, cause), Message: fmt.Sprintf("the port-forward to %s failed: %s", subject, why)}
}
