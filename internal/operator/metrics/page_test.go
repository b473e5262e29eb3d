package metrics_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	"k8s.io/apimachinery/pkg/util/sets"
	"sigs.k8s.io/yaml"

	"github.com/sluice-kafka/sluice/internal/operator/metrics"
)

const (
	monitoringPage = "docs/reference/monitoring.md"
	conditionsPage = "docs/reference/conditions.md"
	runbookPage    = "docs/guides/alerts.md"
	alertsFile     = "charts/sluice/files/alerts.yaml"
	dashboardFile  = "charts/sluice/files/dashboard.json"
)

var repository = os.DirFS("../../..")

func TestDocsListEveryMetricWithItsLabels(t *testing.T) {
	inCode, onPage := sets.New[string](), sets.New[string]()
	for name, labels := range allMetrics() {
		inCode.Insert(name + "{" + labels + "}")
	}
	for name, cells := range rows(t, monitoringPage, "Metrics") {
		onPage.Insert(name + "{" + strings.Join(quoted(cells[1]), ",") + "}")
	}
	agree(t, monitoringPage, inCode, onPage)
}

type alertRule struct {
	Alert, For  string
	Labels      struct{ Severity string }
	Annotations map[string]string
}

func allAlerts(t *testing.T) []alertRule {
	t.Helper()
	var file struct {
		Groups []struct{ Rules []alertRule }
	}
	if err := yaml.Unmarshal([]byte(read(t, alertsFile)), &file); err != nil || len(file.Groups) != 1 {
		t.Fatalf("%s has %d groups, and the chart uses one: %v", alertsFile, len(file.Groups), err)
	}
	return file.Groups[0].Rules
}

func TestDocsListEveryAlert(t *testing.T) {
	inCode, onPage := sets.New[string](), sets.New[string]()
	for _, r := range allAlerts(t) {
		inCode.Insert(r.Alert + ", " + r.Labels.Severity + " after " + r.For)
	}
	for name, cells := range rows(t, monitoringPage, "Alerts") {
		onPage.Insert(name + ", " + cells[1] + " after " + cells[2])
	}
	agree(t, monitoringPage, inCode, onPage)
}

func TestEveryAlertLinksToItsRunbookSection(t *testing.T) {
	const pageURL = "https://github.com/sluice-kafka/sluice/blob/main/" + runbookPage
	inCode, onPage := sets.New[string](), sets.New[string]()
	for _, r := range allAlerts(t) {
		inCode.Insert(r.Alert)
		url := r.Annotations["runbook_url"]
		if want := pageURL + "#" + strings.ToLower(r.Alert); url != want {
			t.Errorf("%s has the runbook_url %q, want %q", r.Alert, url, want)
		}
		if strings.Contains(url, "sluice/sluice") {
			t.Errorf("the chart would replace sluice/sluice in %s with the job name", url)
		}
	}
	for line := range strings.Lines(read(t, runbookPage)) {
		if heading, ok := strings.CutPrefix(line, "## "); ok {
			onPage.Insert(strings.TrimSpace(heading))
		}
	}
	agree(t, runbookPage, inCode, onPage)
}

func TestDocsListEveryConditionAndEventReason(t *testing.T) {
	inCode, events := allReasons(t), sets.KeySet(rows(t, conditionsPage, "Events"))
	agree(t, conditionsPage, inCode.events.Union(inCode.others), events.Union(sets.KeySet(rows(t, conditionsPage, "Conditions"))))
	for _, reason := range sets.List(inCode.events.Difference(events)) {
		t.Errorf("%s lacks the Event %s: add a row", conditionsPage, reason)
	}
}

func TestAlertsAndDashboardUseOnlyExistingMetricsAndConditions(t *testing.T) {
	queries, all, conditions := read(t, alertsFile)+read(t, dashboardFile), allMetrics(), rows(t, conditionsPage, "Conditions")
	for _, name := range regexp.MustCompile(`sluice_\w+`).FindAllString(queries, -1) {
		if _, ok := all[strings.TrimSuffix(name, "_bucket")]; !ok {
			t.Errorf("an alert or the dashboard uses the metric %s, which does not exist", name)
		}
	}
	for _, match := range regexp.MustCompile(`reason=~?"(.+?)"`).FindAllStringSubmatch(queries, -1) {
		for reason := range strings.SplitSeq(match[1], "|") {
			if conditions[reason] == nil {
				t.Errorf("an alert uses the reason %s, which no condition has", reason)
			}
		}
	}
}

func agree(t *testing.T, page string, inCode, onPage sets.Set[string]) {
	t.Helper()
	for _, name := range sets.List(inCode.Difference(onPage)) {
		t.Errorf("%s lacks %s: add its meaning and what to do", page, name)
	}
	for _, name := range sets.List(onPage.Difference(inCode)) {
		t.Errorf("%s has %s, but the code does not: remove or correct it", page, name)
	}
}

func read(t *testing.T, path string) string {
	t.Helper()
	raw, err := fs.ReadFile(repository, path)
	if err != nil {
		t.Fatal(err)
	}
	return string(raw)
}

// rows returns the cells of the tables below a heading, by each name in the first column.
func rows(t *testing.T, page, heading string) map[string][]string {
	t.Helper()
	_, section, _ := strings.Cut(read(t, page), "\n## "+heading+"\n")
	section, _, _ = strings.Cut(section, "\n## ")
	found := map[string][]string{}
	for line := range strings.Lines(section) {
		if !strings.HasPrefix(line, "| `") {
			continue
		}
		cells := regexp.MustCompile(`\s*\|\s*`).Split(line, -1)
		cells = cells[1 : len(cells)-1]
		if n := len(cells); n < 3 || cells[n-2] == "" || cells[n-1] == "" {
			t.Fatalf("%s: the meaning or what to do is missing in %s", page, line)
		}
		for _, name := range quoted(cells[0]) {
			found[name] = cells
		}
	}
	return found
}

func quoted(cell string) []string { return regexp.MustCompile(`\w+`).FindAllString(cell, -1) }

// described records the labels of metrics by their names. A registry shows only those that have series.
type described struct {
	prometheus.Registerer
	labels map[string]string
}

func (d described) MustRegister(collectors ...prometheus.Collector) {
	descriptions := make(chan *prometheus.Desc)
	go func() {
		defer close(descriptions)
		for _, c := range collectors {
			c.Describe(descriptions)
		}
	}()
	for description := range descriptions {
		match := regexp.MustCompile(`fqName: "(\w+)".*variableLabels: \{(.*?)\}`).FindStringSubmatch(description.String())
		d.labels[match[1]] = match[2]
	}
}

func allMetrics() map[string]string {
	d := described{labels: map[string]string{}}
	metrics.NewAdmission(d)
	metrics.NewCluster(d)
	metrics.NewRebalance(d)
	metrics.NewTopic(d)
	metrics.RegisterBuild(d, "")
	metrics.RegisterServingCertificate(d, nil)
	return d.labels
}

// reasons collects the strings in CamelCase that the source uses as reasons.
type reasons struct {
	// events are certain to be Event reasons, whereas others may be reasons of Events or of conditions.
	events, others sets.Set[string]
}

func allReasons(t *testing.T) reasons {
	t.Helper()
	found := reasons{sets.New[string](), sets.New[string]()}
	for _, dir := range []string{"api", "certs", "cmd", "controllers", "internal", "webhooks"} {
		err := fs.WalkDir(repository, dir, func(path string, _ fs.DirEntry, err error) error {
			if err != nil || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
				return err
			}
			file, err := parser.ParseFile(token.NewFileSet(), path, read(t, path), parser.SkipObjectResolution)
			if err == nil {
				ast.Inspect(file, found.visit)
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	return found
}

func (r reasons) visit(node ast.Node) bool {
	switch n := node.(type) {
	case *ast.ValueSpec:
		// The types reason and EventReason hold Event reasons, and the type Reason holds the reasons why a rebalance waits.
		if kind, _ := n.Type.(*ast.Ident); kind != nil && (kind.Name == "reason" || kind.Name == "EventReason") {
			collect(r.events, n.Values...)
		} else if nameOf(n.Type) == "reason" || strings.HasPrefix(nameOf(n.Names[0]), "reason") {
			collect(r.others, n.Values...)
		}
	case *ast.KeyValueExpr:
		if nameOf(n.Key) == "reason" {
			collect(r.others, n.Value)
		}
	case *ast.AssignStmt:
		if nameOf(n.Lhs[0]) == "reason" {
			collect(r.others, n.Rhs[0])
		}
	case *ast.CompositeLit:
		if name := nameOf(n.Type); name == "warning" || name == "problem" {
			collect(r.others, n.Elts...)
		}
	case *ast.CallExpr:
		switch nameOf(n.Fun) {
		case "eventf":
			collect(r.events, n.Args[3])
		case "event", "eventonce", "record":
			collect(r.events, n.Args...)
		case "warn", "wait", "condition":
			collect(r.others, n.Args...)
		}
	case *ast.FuncDecl:
		if results := n.Type.Results; results != nil && len(results.List[0].Names) > 0 && nameOf(results.List[0].Names[0]) == "reason" {
			collect(r.others, n.Body)
		}
	}
	return true
}

// nameOf returns the last name in an expression, in lower case.
func nameOf(e ast.Expr) string {
	switch e := e.(type) {
	case *ast.Ident:
		return strings.ToLower(e.Name)
	case *ast.SelectorExpr:
		return nameOf(e.Sel)
	case *ast.ArrayType:
		return nameOf(e.Elt)
	}
	return ""
}

var camelCase = regexp.MustCompile(`^"[A-Z][a-z][A-Za-z]+"$`)

func collect[N ast.Node](into sets.Set[string], nodes ...N) {
	for _, root := range nodes {
		for node := range ast.Preorder(root) {
			if literal, ok := node.(*ast.BasicLit); ok && camelCase.MatchString(literal.Value) {
				into.Insert(strings.Trim(literal.Value, `"`))
			}
		}
	}
}
