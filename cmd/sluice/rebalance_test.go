package main

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"slices"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	ctrl "sigs.k8s.io/controller-runtime"

	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
)

const snapshot = `{"at":"2026-05-04T03:02:01Z","clusterID":"abc","metadataVersion":"4.3-IV0","brokers":[
{"id":0,"logDirs":[{"path":"/a","total":1000,"usable":900},{"path":"/b","total":1000,"usable":1000}]},
{"id":1,"logDirs":[{"path":"/a","total":1000,"usable":1000}]}],"throttles":{}}
{"topic":"t","id":0,"replicas":[0],"leader":0,"bytes":100,"logDirs":[0]}
`

func TestRebalanceCanBePlannedOfflineFromASnapshotFile(t *testing.T) {
	file := write(t, t.TempDir(), "cluster.json", snapshot)
	for name, c := range map[string]struct {
		args []string
		code int
		want string
	}{
		"a removal":                        {args: []string{"--remove-brokers", "0"}, want: "1 partition to change, 100 bytes to copy"},
		"an impossible removal":            {args: []string{"--remove-brokers", "0,1"}, code: 1, want: "1 partition cannot be changed as requested"},
		"a log directory":                  {args: []string{"--remove-disks", "0:/a"}, want: "nothing to copy between brokers, 100 bytes within them"},
		"nothing to do":                    {args: []string{"--relieve", "85%"}, want: "Nothing moves."},
		"a limit without percent":          {args: []string{"--relieve", "85"}, code: 2, want: "--relieve=85: "},
		"an empty limit":                   {args: []string{"--relieve", ""}, code: 2, want: "--relieve is empty"},
		"a log directory without a broker": {args: []string{"--remove-disks", "/a"}, code: 2, want: "write BROKER:PATH"},
		"bytes instead of megabytes":       {args: []string{"--throttle", "50"}, code: 2, want: "--throttle=50: "},
		"a throttle in mebibytes":          {args: []string{"--throttle", "50MiB/s", "--remove-brokers", "0"}, want: "at 52.4 MB/s"},
		"topics to brokers":                {args: []string{"--topics", "t", "--to-brokers", "1"}, want: "move topic t to broker 1"},
		"an excluded topic":                {args: []string{"--exclude-topics", "u{1,2}"}, code: 2, want: `matches "u{1,2}"`},
		"an excluded broker":               {args: []string{"--remove-brokers", "0", "--exclude-brokers", "1"}, code: 1, want: "off broker 0; not to broker 1"},
		"an unknown broker":                {args: []string{"--remove-brokers", "3"}, code: 2, want: "sluice: there is no broker 3: the cluster has 0 1\n"},
		"two operations":                   {args: []string{"--remove-brokers", "0", "--add-brokers", "1"}, code: 2, want: "--remove-brokers does not go with --add-brokers"},
		"a cluster and a snapshot":         {args: []string{"--bootstrap-server", "x:1"}, code: 2, want: "from-snapshot"},
		"leaders alone":                    {args: []string{"--leaders-only"}, want: "balance the leaders"},
		"a demotion of the only replica":   {args: []string{"--demote-brokers", "0"}, code: 1, want: "1 partition cannot be changed"},
		"a demotion of all":                {args: []string{"--demote-brokers", "0,1"}, code: 2, want: "leaves no running broker"},
		"a demotion of one topic":          {args: []string{"--demote-brokers", "0", "--topics", "t"}, code: 2, want: "is for all topics"},
		"a promotion":                      {args: []string{"--promote-brokers", "1"}, want: "give leadership back to broker 1"},
		"promoted and excluded":            {args: []string{"--promote-brokers", "1", "--exclude-brokers", "1"}, code: 2, want: "both name broker 1"},
		"removed brokers and disks":        {args: []string{"--remove-brokers", "0", "--remove-disks", "1:/a"}, code: 2, want: "does not go with"},
		"added brokers and removed disks":  {args: []string{"--add-brokers", "0", "--remove-disks", "1:/a"}, code: 2, want: "does not go with"},
		"demoted and promoted":             {args: []string{"--promote-brokers", "1", "--demote-brokers", "0"}, code: 2, want: "--demote-brokers does not go with --promote-brokers"},
		"a throttle for leaders":           {args: []string{"--leaders-only", "--throttle", "5MB"}, code: 2, want: "copies nothing"},
		"traffic for disks":                {args: []string{"--traffic", "--relieve", "85%"}, code: 2, want: "plans by disk usage alone"},
		"traffic without rates":            {args: []string{"--traffic"}, code: 2, want: "has no bytesIn"},
		"a window of a snapshot":           {args: []string{"--traffic", "--window", "1m"}, code: 2, want: "uses the rates in its file"},
		"a higher factor":                  {args: []string{"--topics", "t", "--replication-factor", "2"}, want: "change the replication factor of topic t to 2"},
		"a factor without topics":          {args: []string{"--replication-factor", "2"}, code: 2, want: "--replication-factor needs --topics"},
		"a factor of zero":                 {args: []string{"--topics", "t", "--replication-factor", "0"}, code: 2, want: "--replication-factor=0: "},
		"an empty factor":                  {args: []string{"--topics", "t", "--replication-factor", ""}, code: 2, want: "--replication-factor is empty"},
		"a factor above the brokers":       {args: []string{"--topics", "t", "--replication-factor", "3"}, code: 2, want: "the cluster has 2"},
		"a factor of an unknown topic":     {args: []string{"--topics", "u", "--replication-factor", "2"}, code: 2, want: `there is no topic "u"`},
		"a factor and a removal":           {args: []string{"--topics", "t", "--replication-factor", "2", "--remove-brokers", "0"}, code: 2, want: "--remove-brokers does not go with --replication-factor"},
		"an unknown format":                {args: []string{"-o", "xml"}, code: 2, want: "--output=xml: "},
	} {
		t.Run(name, func(t *testing.T) {
			out, errOut, code := run(t, "", append([]string{"rebalance", "--from-snapshot", file}, c.args...)...)
			if code != c.code || !strings.Contains(out+errOut, c.want) {
				t.Errorf("exit code %d, want %d and %q in\n%s%s", code, c.code, c.want, out, errOut)
			}
		})
	}
	out, _, _ := run(t, "", "rebalance", "--from-snapshot", file, "--remove-brokers", "0", "-o", "json")
	var p proposal.Proposal
	if err := json.Unmarshal([]byte(out), &p); err != nil || len(p.Steps) != 1 {
		t.Errorf("%v in\n%s", err, out)
	}
}

func TestRebalanceRefusesAnInvalidWindowFlagBeforeItConnects(t *testing.T) {
	for args, want := range map[string]string{"--window 1m": "add --traffic", "--traffic --window 0s": "--window=0s is out of range"} {
		_, errOut, code := run(t, "", strings.Fields("rebalance --bootstrap-server unused --command-config missing "+args)...)
		if code != 2 || !strings.Contains(errOut, want) {
			t.Errorf("%s: exit code %d\n%s", args, code, errOut)
		}
	}
}

func TestRebalanceReadsThePlanFileGivenToTheExecuteFlag(t *testing.T) {
	dir := t.TempDir()
	offline := []string{"rebalance", "--from-snapshot", write(t, dir, "cluster.json", snapshot)}
	plan, _, _ := run(t, "", append(offline, "--remove-brokers", "0", "-o", "json")...)
	offline = append(offline, "--execute", write(t, dir, "plan.json", plan))
	want := "{\"version\":1,\"partitions\":[\n" + `{"topic":"t","partition":0,"replicas":[1],"log_dirs":["any"]}` + "\n]}\n"
	if out, errOut, code := run(t, "", append(offline, "-o", "kafka")...); code != 0 || out != want {
		t.Errorf("exit code %d\n%s%s", code, out, errOut)
	}
	if _, errOut, code := run(t, "", append(offline, "--balance", "2%")...); code != 2 || !strings.Contains(errOut, "--balance says what to plan") {
		t.Errorf("exit code %d\n%s", code, errOut)
	}
}

func TestRebalanceJSONLOutputAlwaysEndsWithTheExitCode(t *testing.T) {
	file := write(t, t.TempDir(), "cluster.json", snapshot)
	for args, want := range map[string]int{
		"--remove-brokers 0": 0, "--remove-brokers 0,1": 1, "--remove-brokers 7": 2, "--remove-brokers x": 2,
		"--unknown": 2, "-y --dry-run": 2, "--throttle 5": 2, "--execute missing.json": 2, "extra": 2,
	} {
		out, _, code := run(t, "", slices.Concat([]string{"rebalance", "--from-snapshot", file}, strings.Fields(args), []string{"-o", "jsonl"})...)
		var last struct {
			Type     string
			ExitCode int
		}
		for line := range strings.Lines(out) {
			if last.Type == "result" || json.Unmarshal([]byte(line), &last) != nil {
				t.Errorf("%s: unexpected line %q", args, line)
			}
		}
		if last.Type != "result" || last.ExitCode != want || code != want {
			t.Errorf("%s: exit code %d, want %d\n%s", args, code, want, out)
		}
	}
}

// The test runs in a separate process, with the same signal handler as main.
func TestFirstAndSecondSignalCancelSeparateContexts(t *testing.T) {
	if os.Getenv("SLUICE_TEST_SIGNALS") != "" {
		first, second := stopAndAbandonContexts(ctrl.SetupSignalHandler())
		fmt.Println("ready")
		<-first.Done()
		fmt.Println("first, second:", second.Err())
		<-second.Done()
		fmt.Println("second")
		return
	}
	for _, first := range []syscall.Signal{syscall.SIGINT, syscall.SIGHUP} {
		t.Run(first.String(), func(t *testing.T) { testTwoSignals(t, first, syscall.SIGINT) })
	}
}

func testTwoSignals(t *testing.T, signals ...os.Signal) {
	// Catch SIGHUP here, because under nohup the child would otherwise inherit that the signal is ignored.
	caught := make(chan os.Signal, 1)
	signal.Notify(caught, signals...)
	defer signal.Stop(caught)
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	child := exec.CommandContext(ctx, os.Args[0], "-test.run=^"+t.Name()+"$")
	child.Env = append(os.Environ(), "SLUICE_TEST_SIGNALS=1")
	out, err := child.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := child.Start(); err != nil {
		t.Fatal(err)
	}
	lines := bufio.NewScanner(out)
	for i, want := range []string{"ready", "first, second: <nil>", "second"} {
		if !lines.Scan() || lines.Text() != want {
			t.Fatalf("got %q, want %q", lines.Text(), want)
		}
		switch i {
		case 0:
			if err := child.Process.Signal(signals[0]); err != nil {
				t.Fatal(err)
			}
		case 1:
			go func() { // early repetitions are ignored, so repeat the signal until the child has ended
				for tick := time.Tick(100 * time.Millisecond); child.Process.Signal(signals[1]) == nil && ctx.Err() == nil; {
					<-tick
				}
			}()
		}
	}
	if err := child.Wait(); err != nil {
		t.Error(err)
	}
}

func TestSignalThatIsDeliveredTwiceCountsOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		signals := make(chan os.Signal, 3)
		for _, delay := range []time.Duration{0, 500 * time.Millisecond, time.Minute} {
			time.AfterFunc(delay, func() { signals <- syscall.SIGTERM })
		}
		began := time.Now()
		awaitSecondSignal(signals)
		if got := time.Since(began); got != time.Minute {
			t.Errorf("the signal after %s counted as the second", got)
		}
	})
}
