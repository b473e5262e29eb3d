//go:build linux

// Command node-agent runs the pods of a test API server as processes of this
// machine, on as many nodes as it is configured to register.
package main

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"log/slog"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sync/errgroup"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/tools/clientcmd"

	"github.com/sluice-kafka/sluice/test/nodeagent/agent"
	"github.com/sluice-kafka/sluice/test/nodeagent/sandbox"
)

// ready is printed once the agent accepts pods.
const ready = "node-agent is running"

func main() {
	sandbox.Main()
	if err := run(os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, "node-agent:", err)
		os.Exit(1)
	}
}

func run(args []string) error {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	config := agent.Config{
		Images: map[string]agent.Image{}, Env: map[string]string{},
		Log: slog.New(slog.NewTextHandler(os.Stdout, &slog.HandlerOptions{Level: slog.LevelDebug})),
	}
	flags := flag.NewFlagSet("node-agent", flag.ExitOnError)
	kubeconfig := flags.String("kubeconfig", "", "path of the kubeconfig file")
	network := flags.String("network", "10.200.0.1/16", "address and prefix of the pod network's bridge")
	control := flags.String("control", "@node-agent", "Unix socket for the commands of tests; @NAME is an abstract socket")
	flags.StringVar(&config.Root, "root", "", "folder of pods and claims")
	flags.StringVar(&config.Logs, "logs", "", "folder of the containers' output")
	flags.StringVar(&config.Hosts, "hosts", "", "file to keep the names of services and pods in")
	flags.DurationVar(&config.BackOff, "back-off", time.Second, "wait before the second restart in a row; it doubles")
	flags.DurationVar(&config.MaxBackOff, "max-back-off", 10*time.Second, "longest wait before a restart")
	flags.Func("node", "NAME[,LABEL=VALUE]..., once for each node", func(s string) error {
		name, rest, _ := strings.Cut(s, ",")
		node := agent.Node{Name: name, Labels: map[string]string{}}
		for rest != "" {
			var pair string
			pair, rest, _ = strings.Cut(rest, ",")
			key, value, _ := strings.Cut(pair, "=")
			node.Labels[key] = value
		}
		config.Nodes = append(config.Nodes, node)
		return nil
	})
	flags.Func("images", "JSON object with an agent.Image for each name of an image", func(s string) error {
		return json.Unmarshal([]byte(s), &config.Images)
	})
	flags.Func("env", "NAME=VALUE, set in every container that does not set it", func(s string) error {
		name, value, _ := strings.Cut(s, "=")
		config.Env[name] = value
		return nil
	})
	if err := flags.Parse(args); err != nil {
		return err
	}
	return serve(ctx, config, *kubeconfig, *network, *control)
}

func serve(ctx context.Context, config agent.Config, kubeconfig, network, control string) error {
	rest, err := clientcmd.BuildConfigFromFlags("", kubeconfig)
	if err != nil {
		return fmt.Errorf("reading the kubeconfig: %w", err)
	}
	// Raise the client's rate limit, because tests create many pods at once.
	rest.QPS, rest.Burst = 200, 400
	if config.Client, err = kubernetes.NewForConfig(rest); err != nil {
		return err
	}
	if config.Network, err = sandbox.NewNetwork("pods", network); err != nil {
		return err
	}
	if err := os.MkdirAll(config.Root, 0o755); err != nil {
		return err
	}
	a := agent.New(config)
	group, ctx := errgroup.WithContext(ctx)
	group.Go(func() error { return a.ServeControl(ctx, control) })
	group.Go(func() error { return a.Run(ctx, func() { fmt.Println(ready) }) })
	return group.Wait()
}
