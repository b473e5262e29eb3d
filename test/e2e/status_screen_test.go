package e2e

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/sluice-kafka/sluice/internal/cli/status"
	"github.com/sluice-kafka/sluice/internal/cluster/health"
)

// screen is what `sluice status` has printed.
type screen struct {
	*cluster
	text string
}

// shell runs a script that has kubectl, with Sluice as its plugin.
func (c *cluster) shell(script string) string {
	c.t.Helper()
	bin := c.t.TempDir()
	err := errors.Join(os.Symlink(kubectl(c.t, c.plane).Path, filepath.Join(bin, "kubectl")), os.Symlink(c.chart.Executable, filepath.Join(bin, "kubectl-sluice")))
	if err != nil {
		c.t.Fatal(err)
	}
	cmd := exec.CommandContext(c.t.Context(), "sh", "-ec", script)
	cmd.Dir = bin
	cmd.Env = append(os.Environ(), "PATH="+bin+":"+os.Getenv("PATH"), "KUBECONFIG="+c.plane.Kubeconfig)
	out, err := cmd.CombinedOutput()
	if err != nil {
		c.t.Fatalf("%s: %v\n%s", script, err, out)
	}
	return string(out)
}

const statusCommand = "kubectl sluice status -n " + namespace

// statusCommandAsReader runs the command as the user reader.
const statusCommandAsReader = `kubectl config view --raw > config; export KUBECONFIG=config
	kubectl config set "users.$(kubectl config view -o 'jsonpath={.users[0].name}').act-as" reader > /dev/null; ` + statusCommand

func (c *cluster) statusReport(script string) (report status.Report) {
	c.t.Helper()
	if err := json.Unmarshal([]byte(c.shell(script+" -o json")), &report); err != nil {
		c.t.Fatal(err)
	}
	return report
}

// awaitStatus waits for an item with a reason.
func (c *cluster) awaitStatus(reason string) screen {
	c.t.Helper()
	return c.awaitReport(func(r status.Report) bool {
		k := r.Clusters[0]
		all := slices.Concat(r.Operators[0].Problems, k.PodDownCauses, k.Health.Problems, k.Topics.NotReady, k.Moving, k.Waiting, k.Warnings)
		return slices.ContainsFunc(all, func(item status.Item) bool { return item.Reason == reason })
	})
}

// awaitQuietStatus waits until the cluster is healthy, and nothing moves or waits.
func (c *cluster) awaitQuietStatus() {
	c.t.Helper()
	c.awaitReport(func(r status.Report) bool {
		k := r.Clusters[0]
		return k.Health.State == health.Healthy && len(k.Topics.NotReady)+len(k.Moving)+len(k.Waiting)+len(r.FailedRequests) == 0
	})
}

func (c *cluster) awaitReport(isReached func(status.Report) bool) screen {
	c.t.Helper()
	c.await(2*time.Minute, func(context.Context) error {
		if r := c.statusReport(statusCommand); !isReached(r) {
			return fmt.Errorf("the status is %+v", r)
		}
		return nil
	})
	s := screen{c, c.shell(statusCommand)}
	c.t.Logf("$ %s\n%s", statusCommand, s.text)
	for line := range strings.SplitSeq(s.text, "\n") {
		if utf8.RuneCountInString(line) > 80 {
			c.t.Errorf("this line has more than 80 columns: %s", line)
		}
	}
	return s
}

// says expects names and values, wherever the lines are broken.
func (s screen) says(facts ...string) screen {
	s.t.Helper()
	for _, fact := range facts {
		if !strings.Contains(strings.Join(strings.Fields(s.text), " "), fact) {
			s.t.Errorf("the status does not say %q", fact)
		}
	}
	return s
}

// paste runs the first suggested kubectl command that begins with some words, exactly as it was printed.
func (s screen) paste(begin string) screen {
	s.t.Helper()
	command := regexp.MustCompile(`(?m)^ {17}kubectl ` + begin + `(.*\\\n)*.*`).FindString(s.text)
	if command == "" {
		s.t.Fatalf("the status suggests no kubectl %s", begin)
	}
	if s.shell(command) == "" {
		s.t.Errorf("%s has printed nothing", command)
	}
	return s
}
