package kubernetes

import (
	"context"
	"flag"
	"fmt"
	"os"
	"runtime"
	"syscall"
	"testing"

	"github.com/sluice-kafka/sluice/test/programs"
	"github.com/sluice-kafka/sluice/test/suite"
)

const (
	// envContext names the context of the test cluster in the kubeconfig. The current context is never assumed.
	envContext = "CONTEXT"
	// envImage names the repository that the images of Sluice are pushed to, and that the cluster pulls from.
	envImage = "IMAGE"
	// ownContext is the context of the cluster that the tests start themselves.
	ownContext = "sluice-node"
)

func TestMain(m *testing.M) {
	if err := enterCluster(); err != nil {
		fmt.Fprintln(os.Stderr, "kubernetes:", err)
		os.Exit(1)
	}
	os.Exit(m.Run())
}

// enterCluster builds the command and the images. Unless the user has named a cluster, it then executes this program again in a new one.
func enterCluster() error {
	flag.Parse()
	ownCluster, hasTests := os.Getenv(envContext) == "" && os.Getenv(envImage) == "", suite.Prepared()
	if err := suite.Prepare(func([]suite.Test) error {
		hasTests = true
		args := []string{"build", "image", "previous", "ARCHS=" + runtime.GOARCH}
		if ownCluster {
			args = append(args, "bin/node")
		}
		return programs.Make(context.Background(), os.Stderr, args...)
	}); err != nil {
		return err
	}
	root, err := programs.Root()
	if err != nil {
		return err
	}
	if err := os.Chdir(root); err != nil || !ownCluster || !hasTests {
		return err
	}
	self, err := os.Executable()
	if err != nil {
		return err
	}
	// The runner's preparation gets here, too. It thus downloads the node's programs, and fails early if no node can run.
	line := []string{"bin/node", "env", envContext + "=" + ownContext, envImage + "=localhost:5000/sluice", envStrimziClone + "=" + os.Getenv(envStrimziClone),
		suite.EnvPrepared + "=true", suite.EnvLevel + "=" + os.Getenv(suite.EnvLevel), self}
	return syscall.Exec(line[0], append(line, os.Args[1:]...), os.Environ())
}
