package rulesdoc

import (
	"go/ast"
	"go/parser"
	"go/token"
	"regexp"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/util/sets"
)

func TestDocumentationListsEveryAnnotationAndLabelThatTheCodeUses(t *testing.T) {
	const page = "docs/reference/annotations.md"
	onPage, bySection := sets.New[string](), sets.New[string]()
	for section := range strings.SplitSeq(read(t, page), "\n## ") {
		heading := strings.Fields(section)[0]
		for _, cells := range tableRows(section) {
			for _, key := range quoted(cells[0]) {
				key = strings.TrimSuffix(strings.TrimSuffix(key, "FILE"), "PORT")
				onPage.Insert(key)
				bySection.Insert(heading + " " + key)
			}
		}
	}
	inCode := sets.New[string]()
	for dir, files := range productPackages(t) {
		p := parsePackage(t, files)
		inCode = inCode.Union(p.keys())
		if dir != "api/v1" {
			continue
		}
		// One key can be both an annotation and a finalizer.
		for name, key := range p.constants {
			for _, kind := range []string{"Annotation", "Label", "Finalizer"} {
				if strings.HasPrefix(name, kind) && !bySection.Has(kind+"s "+key) {
					t.Errorf("%s lacks %s below a heading that begins with %ss", page, key, kind)
				}
			}
		}
	}
	agree(t, page, inCode, onPage)
}

var (
	qualifiedName = regexp.MustCompile(`^[a-z0-9.-]+\.[a-z]+/[A-Za-z0-9][\w.-]*$`)
	apiVersion    = regexp.MustCompile(`/v\d\w*$`)
	// libraryKey matches the constants that Kubernetes and cert-manager have for their keys.
	libraryKey  = regexp.MustCompile(`^(corev1\.(Label\w+|\w*Annotation\w*)|metav1\.Finalizer\w+|certmanagerv1\.\w+(Name|Annotation|Label)Key)$`)
	libraryKeys = map[string]string{
		"corev1.LabelHostname":               "kubernetes.io/hostname",
		"corev1.LabelTopologyZone":           "topology.kubernetes.io/zone",
		"corev1.LabelMetadataName":           "kubernetes.io/metadata.name",
		"corev1.LastAppliedConfigAnnotation": "kubectl.kubernetes.io/last-applied-configuration",
		"certmanagerv1.CertificateNameKey":   "cert-manager.io/certificate-name",
	}
)

// sourcePackage holds a package's syntax nodes, except for imports, and its string constants by name.
type sourcePackage struct {
	nodes     []ast.Node
	constants map[string]string
}

func parsePackage(t *testing.T, files []string) sourcePackage {
	t.Helper()
	p := sourcePackage{constants: map[string]string{}}
	for _, name := range files {
		file, err := parser.ParseFile(token.NewFileSet(), name, read(t, name), parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		ast.Inspect(file, func(node ast.Node) bool {
			if spec, ok := node.(*ast.ValueSpec); ok && len(spec.Values) == 1 {
				if value, known := p.value(spec.Values[0]); known {
					p.constants[spec.Names[0].Name] = value
				}
			}
			p.nodes = append(p.nodes, node)
			_, isImport := node.(*ast.ImportSpec)
			return !isImport
		})
	}
	return p
}

// keys returns the strings that have the form of a key, such as sluice.dev/managed.
func (p sourcePackage) keys() sets.Set[string] {
	keys := sets.New[string]()
	for _, node := range p.nodes {
		value, known := p.value(node)
		if known && (qualifiedName.MatchString(value) && !apiVersion.MatchString(value) || libraryKey.MatchString(value)) {
			keys.Insert(value)
		}
	}
	return keys
}

// value evaluates literals, constants and their sums. For a library's constant that libraryKeys lacks, it returns the name.
func (p sourcePackage) value(node ast.Node) (string, bool) {
	switch n := node.(type) {
	case *ast.BasicLit:
		return strings.Trim(n.Value, "\"`"), n.Kind == token.STRING
	case *ast.Ident:
		value, known := p.constants[n.Name]
		return value, known
	case *ast.BinaryExpr:
		left, knownLeft := p.value(n.X)
		right, knownRight := p.value(n.Y)
		return left + right, n.Op == token.ADD && knownLeft && knownRight
	case *ast.SelectorExpr:
		if library, ok := n.X.(*ast.Ident); ok {
			name := library.Name + "." + n.Sel.Name
			if key, known := libraryKeys[name]; known {
				return key, true
			}
			return name, libraryKey.MatchString(name)
		}
	}
	return "", false
}
