// Package status implements `sluice status`. It reads the operator and the Kafka clusters from Kubernetes, and prints which
// replicas and leaders are being moved, which changes are blocked or pending, and what to do next. The function gather does all
// the reading, and the later steps are pure functions.
//
// The kubectl commands that the status suggests are built from the names and fields of objects. They are never copied from the
// message of a condition, because an untrusted tenant may have written that text, and an administrator would run the command.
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
	// Namespace and Name select the Kafkas to show. An empty value selects all namespaces, or all names.
	Namespace, Name string
	// OperatorNamespace is the namespace of Sluice's operator. If it is empty, the command searches for the operator.
	OperatorNamespace string
	Output            string
	// KubectlFlags are the user's --kubeconfig and --context flags. They are added to the suggested kubectl commands, so that
	// these address the same Kubernetes cluster.
	KubectlFlags []string
	// Connection has the program and the context for the suggested commands of Sluice.
	Connection words.Connection
}

// Run prints the status once.
func Run(ctx context.Context, api Kubernetes, opts Options, out io.Writer) error {
	report, err := readReport(ctx, api, opts)
	if err != nil {
		return err
	}
	return report.write(out, opts.Output, api.Now())
}

func readReport(ctx context.Context, api Kubernetes, opts Options) (*Report, error) {
	in, err := gather(ctx, api, opts)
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
	// Redraw clears the terminal before each report. If it is false, a report is printed only when it differs from the previous
	// one.
	Redraw bool
	Clock  clock.Clock
}

const (
	watchInterval = 2 * time.Second
	// The pause between two reports is pauseFactor times as long as reading the status took, but at least watchInterval and at
	// most a minute. This keeps a watch of very many KafkaTopics from overloading the API server.
	pauseFactor = 5
	clearScreen = "\x1b[H\x1b[2J"
)

// Run watches the status. A read error is fatal only for the first report, because later the API server may just be restarting.
func (w Watch) Run(ctx context.Context, api Kubernetes) error {
	var lastReport *Report
	for isFirst := true; ; isFirst = false {
		began := w.Clock.Now()
		report, err := readReport(ctx, api, w.Options)
		switch {
		case ctx.Err() != nil:
			return nil //nolint:nilerr // the user has ended the watch
		case err != nil && isFirst:
			return err
		case err != nil && lastReport != nil:
			fmt.Fprintln(w.Err, words.Line("The status above is out of date, and Sluice keeps trying: "+err.Error()))
		case err == nil && (w.Redraw || !reflect.DeepEqual(report, lastReport)):
			if err := w.show(report, api.Now()); err != nil {
				return err
			}
		}
		lastReport = report
		select {
		case <-ctx.Done():
			return nil
		case <-w.Clock.After(min(max(watchInterval, pauseFactor*w.Clock.Since(began)), time.Minute)):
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
