// Package status implements `sluice status`. It reads the operator and the Kafka clusters from Kubernetes, and prints what is
// moving, what is waiting and what to do next. The function gather does all the reading, and the later steps are pure functions.
//
// Suggested commands are built from names and fields. They are never taken from a message, because a tenant may have written it.
package status

import (
	"context"
	"fmt"
	"io"
	"reflect"
	"time"

	"k8s.io/utils/clock"

	"github.com/sluice-kafka/sluice/internal/words"
)

// Formats of the output.
const (
	FormatTable = "table"
	FormatJSON  = "json"
)

// Formats are the values of --output.
var Formats = []string{FormatTable, FormatJSON}

// Options are the arguments of the command.
type Options struct {
	// Namespace and Name select the clusters; empty for all.
	Namespace, Name string
	// OperatorNamespace is empty to search for the operator.
	OperatorNamespace string
	Output            string
	// KubectlFlags make the suggested commands use the same Kubernetes cluster.
	KubectlFlags []string
}

// Run prints the status once.
func Run(ctx context.Context, from Kubernetes, opts Options, out io.Writer) error {
	report, err := read(ctx, from, opts)
	if err != nil {
		return err
	}
	return report.write(out, opts.Output, from.Now())
}

func read(ctx context.Context, from Kubernetes, opts Options) (*Report, error) {
	in, err := gather(ctx, from, opts)
	if err != nil {
		return nil, err
	}
	return in.report(), nil
}

func (r *Report) write(out io.Writer, format string, now time.Time) error {
	if format == FormatJSON {
		return words.WriteJSON(out, r, "")
	}
	_, err := io.WriteString(out, r.text(now))
	return err
}

// Watch prints the status repeatedly until its context is done.
type Watch struct {
	Options
	Out, Err io.Writer
	// Redraw replaces the last report on a terminal. Otherwise a report is appended whenever it has changed.
	Redraw bool
	Clock  clock.Clock
}

const (
	watchInterval = 2 * time.Second
	// pausePerReadTime makes the pause after a read this many times as long as the read, so that watching very many topics does
	// not keep the API server busy.
	pausePerReadTime = 5
	clearScreen      = "\x1b[H\x1b[2J"
)

// Run watches the status. A read error is fatal only for the first report, because later the API server may just be restarting.
func (w Watch) Run(ctx context.Context, from Kubernetes) error {
	var last *Report
	for isFirst := true; ; isFirst = false {
		began := w.Clock.Now()
		report, err := read(ctx, from, w.Options)
		switch {
		case ctx.Err() != nil:
			return nil //nolint:nilerr // the user has ended the watch
		case err != nil && isFirst:
			return err
		case err != nil && last != nil:
			fmt.Fprintln(w.Err, words.Line("The status above is out of date, and Sluice keeps trying: "+err.Error()))
		case err == nil && (w.Redraw || !reflect.DeepEqual(report, last)):
			if err := w.show(report, from.Now()); err != nil {
				return err
			}
		}
		last = report
		select {
		case <-ctx.Done():
			return nil
		case <-w.Clock.After(min(max(watchInterval, pausePerReadTime*w.Clock.Since(began)), time.Minute)):
		}
	}
}

func (w Watch) show(report *Report, now time.Time) error {
	if w.Redraw {
		fmt.Fprint(w.Out, clearScreen)
	}
	if w.Output != FormatJSON {
		fmt.Fprintf(w.Out, "--- %s\n", now.Format(time.DateTime))
	}
	return report.write(w.Out, w.Output, now)
}
