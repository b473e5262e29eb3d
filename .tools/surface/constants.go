package main

import (
	"errors"
	"go/ast"
	"go/constant"
	"go/token"
	"go/types"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

var (
	// annotationForm also matches labels and finalizers.
	annotationForm = regexp.MustCompile(`^([a-z.]+\.)?(sluice\.dev|strimzi\.io)/[a-zA-Z.-]+$`)
	metricForm     = regexp.MustCompile(`^(sluice|strimzi)(_[a-z0-9]+)+$`)
	variableForm   = regexp.MustCompile(`^(SLUICE|STRIMZI)(_[A-Z0-9]+)+$`)
	reasonForm     = regexp.MustCompile(`^[A-Z][a-z][A-Za-z]+$`)
	ruleForm       = regexp.MustCompile(`^[a-z]+(-[a-z0-9]+)*$`)
	// rulePlace matches where the name of a rule stands: see placeOf.
	rulePlace = regexp.MustCompile(`(^| )(rule\w*|rule\.name|\w+\.rule)( |$)`)
	word      = regexp.MustCompile(`\w+`)
)

// addConstants adds the annotations, metrics, variables, reasons and rules. They are the constant
// strings that the product uses: a constant that is only declared does not count.
func (n names) addConstants(source string, m module) error {
	// Tests hold these pages equal to the code. Releases up to 0.2.0 have them outside of reference, or lack them.
	var pages string
	for _, name := range []string{"monitoring.md", "conditions.md", "reference/monitoring.md", "reference/conditions.md"} {
		page, err := os.ReadFile(filepath.Join(source, "docs", name))
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		pages += "\n## " + name + "\n" + string(page)
	}
	metrics, reasons := rows(pages, "Metrics"), rows(pages, "Conditions", "Events")
	for _, p := range m.product() {
		for _, file := range p.Syntax {
			visitStrings(p.TypesInfo, file, func(value, place string) {
				_, isListed := reasons[value]
				if kind := kindOf(value, place, isListed); kind != "" {
					n[kind+" "+value] = ""
				}
				for _, label := range word.FindAllString(metrics[value], -1) {
					n["metric "+value+"{"+label+"}"] = ""
				}
			})
		}
	}
	return nil
}

func kindOf(value, place string, isListedReason bool) string {
	switch {
	case annotationForm.MatchString(value):
		return "annotation"
	case metricForm.MatchString(value):
		return "metric"
	case variableForm.MatchString(value):
		return "variable"
	case reasonForm.MatchString(value) && (isListedReason || strings.Contains(place, "reason")):
		return "reason"
	case ruleForm.MatchString(value) && rulePlace.MatchString(place):
		return "rule"
	}
	return ""
}

// rows returns the second cell of the rows below the headings, by each name in the first cell.
func rows(page string, headings ...string) map[string]string {
	found, isBelow := map[string]string{}, false
	for line := range strings.Lines(page) {
		if heading, ok := strings.CutPrefix(line, "## "); ok {
			isBelow = slices.Contains(headings, strings.TrimSpace(heading))
		}
		if cells := strings.Split(line, "|"); isBelow && strings.HasPrefix(line, "| `") && len(cells) > 2 {
			for _, name := range word.FindAllString(cells[1], -1) {
				found[name] = cells[2]
			}
		}
	}
	return found
}

// visitStrings calls visit for each constant string outside of the declarations of constants.
func visitStrings(info *types.Info, file *ast.File, visit func(value, place string)) {
	ast.PreorderStack(file, nil, func(node ast.Node, stack []ast.Node) bool {
		if decl, ok := node.(*ast.GenDecl); ok {
			return decl.Tok != token.CONST
		}
		e, ok := node.(ast.Expr)
		if !ok || info.Types[e].Value == nil || info.Types[e].Value.Kind() != constant.String {
			return true
		}
		visit(constant.StringVal(info.Types[e].Value), placeOf(info, e, stack))
		return false
	})
}

// placeOf returns the names that say what a string is, in lower case: those of its constant, of its
// type, and of the variable, parameter or type.field that gets it.
func placeOf(info *types.Info, e ast.Expr, stack []ast.Node) string {
	place := []string{lastName(e), typeName(info.TypeOf(e))}
	switch p := stack[len(stack)-1].(type) {
	case *ast.CompositeLit:
		place = append(place, fieldOf(info, p, e))
	case *ast.KeyValueExpr:
		if literal, ok := stack[len(stack)-2].(*ast.CompositeLit); ok {
			place = append(place, fieldOf(info, literal, p))
		}
	case *ast.AssignStmt:
		if i := slices.Index(p.Rhs, e); i >= 0 {
			place = append(place, lastName(p.Lhs[i]))
		}
	case *ast.CallExpr:
		if f, ok := info.TypeOf(p.Fun).(*types.Signature); ok && f.Params().Len() > 0 {
			place = append(place, f.Params().At(min(slices.Index(p.Args, e), f.Params().Len()-1)).Name())
		}
	}
	return strings.ToLower(strings.Join(place, " "))
}

func lastName(e ast.Expr) string {
	switch e := e.(type) {
	case *ast.Ident:
		return e.Name
	case *ast.SelectorExpr:
		return e.Sel.Name
	case *ast.CallExpr:
		if len(e.Args) == 1 {
			return lastName(e.Args[0]) // a conversion
		}
	}
	return ""
}

func typeName(t types.Type) string {
	if named, ok := types.Unalias(t).(*types.Named); ok {
		return named.Obj().Name()
	}
	return ""
}

// fieldOf returns type.field for an element of the literal of a struct.
func fieldOf(info *types.Info, literal *ast.CompositeLit, element ast.Expr) string {
	t := info.TypeOf(literal)
	fields, ok := t.Underlying().(*types.Struct)
	if !ok {
		return ""
	}
	if pair, ok := element.(*ast.KeyValueExpr); ok {
		return typeName(t) + "." + lastName(pair.Key)
	}
	return typeName(t) + "." + fields.Field(slices.Index(literal.Elts, element)).Name()
}
