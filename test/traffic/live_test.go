package traffic_test

import (
	"bytes"
	"context"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"testing"
	"time"

	"github.com/charmbracelet/x/ansi"

	"github.com/sluice-kafka/sluice/test/harness"
	"github.com/sluice-kafka/sluice/test/kafka/kafkatest"
	"github.com/sluice-kafka/sluice/test/suite"
)

var renderWith = flag.String("render-with", "", "render the picture of the live view with this binary of freeze; `make pictures` sets it")

// terminal is a tmux server of its own.
type terminal struct {
	*testing.T
	socket string
}

func openTerminal(t *testing.T, command string) terminal {
	term := terminal{t, filepath.Join(t.TempDir(), "tmux")}
	term.tmux("new-session", "-d", "-x", "80", "-y", "24", command+`; echo "exit code $?"; read line`)
	t.Cleanup(func() { term.tmux("kill-server") })
	return term
}

func (t terminal) tmux(args ...string) string {
	t.Helper()
	out, err := exec.CommandContext(context.WithoutCancel(t.Context()), "tmux", append([]string{"-u", "-f", os.DevNull, "-S", t.socket}, args...)...).CombinedOutput()
	if err != nil {
		t.Fatalf("tmux %v: %v: %s", args, err, out)
	}
	return string(out)
}

// shows waits until the screen matches, and logs how long that took.
func (t terminal) shows(pattern string) {
	t.Helper()
	began, screen := time.Now(), ""
	kafkatest.Eventually(t.T, func(context.Context) error {
		if screen = t.tmux("capture-pane", "-p", "-S", "-"); !regexp.MustCompile("(?m)" + pattern).MatchString(screen) {
			return fmt.Errorf("%s is not on the screen:\n%s", pattern, screen)
		}
		return nil
	})
	t.Logf("after %s:\n%s", time.Since(began).Round(time.Millisecond), screen)
}

var colors = regexp.MustCompile(`\x1b\[(\d+;)*3[0-8][;m]`)

func TestLiveViewOfSluiceTopShowsTrafficAndRespondsToTheKeyboard(t *testing.T) {
	suite.Declare(t, suite.Nightly, suite.Traffic)
	i := startIncidents(t)
	i.topic("archive", 300, 1)
	i.replay("backfill", "archive", 2000)
	command := "../../bin/sluice top --bootstrap-server " + i.cluster.Bootstrap()[0]
	term, plain := openTerminal(t, "env -u NO_COLOR "+command), openTerminal(t, "NO_COLOR=1 "+command)
	term.shows(`^> \d .*kB/s`)
	term.shows(`mean of 3\ds(.*\n)+> 1 .*MB/s`)
	styled := term.tmux("capture-pane", "-p", "-e")
	if !colors.MatchString(styled) || colors.MatchString(plain.tmux("capture-pane", "-p", "-e")) {
		t.Error("NO_COLOR does not decide whether there are colors")
	}
	term.tmux("send-keys", "Enter")
	term.shows(`^> backfill .*MB/s(.*\n)+  backfill-1@127.0.0.1 `)
	if *renderWith != "" {
		i.check(harness.RenderPicture(t.Context(), *renderWith, "top-live", styled))
	}
	picture, err := os.ReadFile("../../docs/images/top-live.svg")
	i.check(err)
	for _, word := range regexp.MustCompile(`\b[A-Za-z]{4,12}\b`).FindAllString(regexp.MustCompile(`Cluster \S+|\? [a-z].*`).ReplaceAllString(ansi.Strip(styled), ""), -1) {
		if !bytes.Contains(picture, []byte(word)) {
			t.Errorf("the picture lacks %q: run make pictures", word)
		}
	}
	term.tmux("resize-window", "-x", "120", "-y", "40")
	term.shows(`\A(.*\n){39}.*q quit`)
	term.tmux("send-keys", "q")
	term.shows(`^backfill .*█(.*\n)+exit code 0`)

	i.check(i.cluster.Freeze(2, true))
	plain.tmux("send-keys", "4")
	plain.shows(`^> archive-0 `)
	plain.tmux("send-keys", "1")
	plain.shows(`^  2 .*(no answer|down)`)
	plain.shows(`^> 1 .*MB/s(.*\n)+  2 \(down\)`)
	i.check(i.cluster.Freeze(2, false))
	plain.shows(`^  2  .*kB/s`)
	plain.tmux("send-keys", "C-c")
	plain.shows(`^BROKER (.*\n)+exit code 0`)

	openTerminal(t, command+" --window 5s").shows(`\AMeasuring(.*\n)+exit code 0`)
	openTerminal(t, command+" --topic missing").shows(`--topic=missing(.*\n)+exit code 1`)
}
