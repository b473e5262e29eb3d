package maintenance

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

func windows(raw string) Windows {
	return Of(&apiv1.Kafka{Spec: apiv1.KafkaSpec{MaintenanceTimeWindows: &apiextensionsv1.JSON{Raw: []byte(raw)}}})
}

// testdata/Record.java wrote the files, with the same probes. Strimzi has Quartz 2.5.0, which skips some months for
// days of the month with L or W; these are compared with other versions.
func TestCronExpressionsMatchTheSameTimesAsInQuartz(t *testing.T) {
	t.Parallel()
	var recorded []byte
	for _, version := range []string{"2.5.0", "2.3.2", "2.5.2"} {
		data, err := os.ReadFile("testdata/quartz-" + version + ".tsv")
		if err != nil {
			t.Fatal(err)
		}
		recorded = append(recorded, data...)
	}
	for line := range strings.Lines(string(recorded)) {
		text, want, _ := strings.Cut(strings.TrimSpace(line), "\t")
		w := windows(fmt.Sprintf("[%q]", text))
		count, sum := 0, 0
		for i := range 3000 {
			if w.Open(time.Date(2027, 1, 1, 0, 367*i, 0, 0, time.UTC)) {
				count, sum = count+1, sum+i
			}
		}
		got := fmt.Sprint(count, sum)
		if len(w.Problems) > 0 && count == 0 {
			got = "unreadable"
		}
		if got != want {
			t.Errorf("%s: got %s %v, and Quartz %s", text, got, w.Problems, want)
		}
	}
}

func TestNextMaintenanceWindowFollowsTheCronExpressions(t *testing.T) {
	t.Parallel()
	const now = "2027-01-01 12:00:30" // a Friday
	for name, tc := range map[string]struct {
		raw, want string
		problems  int
	}{
		"none":                       {`[]`, now, 0},
		"null":                       {`null`, now, 0},
		"open in UTC":                {`["* * 12 * * ?"]`, now, 0},
		"open only in local time":    {`["* * 17 * * ?"]`, "2027-01-01 17:00:00", 0},
		"a second opens its minute":  {`["0 0 12 * * ?"]`, now, 0},
		"the earliest":               {`["* * * ? * MON", "* 30 2 ? * SAT", "* * * ? * SUN"]`, "2027-01-02 02:30:00", 0},
		"in a leap year":             {`["* * * 29 2 ?"]`, "2028-02-29 00:00:00", 0},
		"a day that does not exist":  {`["* * * 30 2 ?"]`, "never", 0},
		"one of two is unreadable":   {`["always", "* * 13 * * ?"]`, "2027-01-01 13:00:00", 1},
		"a step that Quartz ignores": {`["* * * ? * MON-FRI/2"]`, "never", 1},
		"no list":                    {`"* * * * * ?"`, "never", 1},
		"too many":                   {`[` + strings.Repeat(`"* * * * * ?",`, maxWindows) + `""]`, "never", 1},
		"too long":                   {`["` + strings.Repeat("1,", maxExpressionLength) + `* * * * * ?"]`, "never", 1},
	} {
		w, got := windows(tc.raw), "never"
		if next, found := w.Next(time.Date(2027, 1, 1, 17, 30, 30, 0, time.FixedZone("India", 19800))); found {
			got = next.UTC().Format(time.DateTime)
		}
		if got != tc.want || len(w.Problems) != tc.problems {
			t.Errorf("%s: got %s and %q, want %s and %d problems", name, got, w.Problems, tc.want, tc.problems)
		}
	}
}
