package harness

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/prometheus/client_golang/api"
	prometheusv1 "github.com/prometheus/client_golang/api/prometheus/v1"
	"sigs.k8s.io/yaml"
)

// Prometheus is a running server.
type Prometheus struct {
	prometheusv1.API
	process *process
}

// PrometheusBinary returns the path of the Prometheus on the PATH, or else downloads one into the cache.
func PrometheusBinary(ctx context.Context) (string, error) {
	root, err := Root()
	if err != nil {
		return "", err
	}
	cache, err := CacheDir()
	if err != nil {
		return "", err
	}
	var stderr strings.Builder
	cmd := exec.CommandContext(ctx, filepath.Join(root, ".tools", "prometheus"), filepath.Join(cache, "bin"))
	cmd.Stderr = &stderr
	path, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("finding Prometheus: %w\n%s", err, &stderr)
	}
	return strings.TrimSpace(string(path)), nil
}

// StartPrometheus runs Prometheus on loopback with scrape jobs and the contents of a rule file. It scrapes and evaluates every
// three seconds.
func (cp *ControlPlane) StartPrometheus(ctx context.Context, jobs []map[string]any, rules []byte) (*Prometheus, error) {
	path, err := PrometheusBinary(ctx)
	if err != nil {
		return nil, err
	}
	config, err := yaml.Marshal(map[string]any{
		"global":         map[string]any{"scrape_interval": "3s", "evaluation_interval": "3s"},
		"rule_files":     []string{"prometheus-rules.yaml"},
		"scrape_configs": jobs,
	})
	if err != nil {
		return nil, err
	}
	for name, content := range map[string][]byte{"prometheus.yaml": config, "prometheus-rules.yaml": rules} {
		if err := os.WriteFile(filepath.Join(cp.Dir, name), content, 0o600); err != nil {
			return nil, err
		}
	}
	port, err := FreePort()
	if err != nil {
		return nil, err
	}
	address := fmt.Sprintf("127.0.0.1:%d", port)
	client, err := api.NewClient(api.Config{Address: "http://" + address})
	if err != nil {
		return nil, err
	}
	cmd := exec.Command(path, "--config.file=prometheus.yaml", "--storage.tsdb.path=prometheus", "--web.listen-address="+address)
	cmd.Dir = cp.Dir
	p := &Prometheus{API: prometheusv1.NewAPI(client)}
	if p.process, err = startProcess(cmd, filepath.Join(cp.Dir, "prometheus.log")); err != nil {
		return nil, err
	}
	if err := p.process.awaitRunning(ctx, "Prometheus", "Server is ready"); err != nil {
		p.Stop()
		return nil, err
	}
	return p, nil
}

// Stop ends the Prometheus process.
func (p *Prometheus) Stop() { p.process.kill() }
