package rulesdoc

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/spf13/pflag"
	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/sluice-kafka/sluice/internal/operator/options"
)

const configurationPage = "docs/reference/configuration.md"

func TestConfigurationPageListsEveryOperatorFlag(t *testing.T) {
	inCode, onPage := sets.New[string](), sets.New[string]()
	opts, flags := options.Default(), pflag.NewFlagSet("operator", pflag.ContinueOnError)
	opts.AddFlags(flags)
	flags.VisitAll(func(f *pflag.Flag) {
		meaning, _, _ := strings.Cut(strings.ReplaceAll(f.Usage, "`FILE`", "file"), " [SLUICE_")
		if f.Deprecated != "" {
			meaning = "**deprecated**: " + f.Deprecated
		}
		variable := "SLUICE_" + strings.ToUpper(strings.ReplaceAll(f.Name, "-", "_"))
		inCode.Insert(fmt.Sprintf("`--%s` | `%s` | %s | %s", f.Name, variable, defaultOf(f), meaning))
	})
	for _, cells := range tableRows(read(t, configurationPage)) {
		onPage.Insert(strings.Join([]string{cells[0], cells[1], cells[3], cells[4]}, " | "))
	}
	agree(t, configurationPage, inCode, onPage)
}

func defaultOf(f *pflag.Flag) string {
	value := strings.Trim(f.DefValue, "[]")
	if f.Value.Type() == "duration" {
		value = regexp.MustCompile(`([hm])(0m)?0s$`).ReplaceAllString(value, "$1")
	}
	if value == "" {
		return ""
	}
	return "`" + value + "`"
}

func TestConfigurationPageNamesTheChartValueOfEveryFlag(t *testing.T) {
	inChart, onPage := sets.New[string](), sets.New[string]()
	helpers := read(t, "charts/sluice/templates/_helpers.tpl")
	lines := strings.Split(read(t, "charts/sluice/templates/deployment.yaml"), "\n")
	for i, line := range lines {
		flag := submatches(`^ *- (?:\{\{ printf ")?(--[a-z-]+)`, line)
		if flag == nil {
			continue
		}
		// If the flag is alone in an if or with block, the values in that condition also control the flag.
		if regexp.MustCompile(`\{\{- (if|with) `).MatchString(lines[i-1]) && strings.Contains(lines[i+1], "{{- end") {
			line += lines[i-1]
		}
		for _, name := range submatches(`include ("[\w.]+")`, line) {
			_, body, _ := strings.Cut(helpers, "define "+name)
			body, _, _ = strings.Cut(body, "\n\n")
			line += body
		}
		inChart.Insert(fmt.Sprint(flag[0], " from the values ", sets.List(sets.New(submatches(`\.Values\.([\w.]+)`, line)...))))
	}
	for _, cells := range tableRows(read(t, configurationPage)) {
		if cells[2] != "" {
			onPage.Insert(fmt.Sprint(quoted(cells[0])[0], " from the values ", sets.List(sets.New(quoted(cells[2])...))))
		}
	}
	agree(t, configurationPage, inChart, onPage)
}
