package rulesdoc

import (
	"slices"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/util/sets"
)

const contributing = "CONTRIBUTING.md"

// codeMap returns the product's rows of the code map. Each row has a folder, and a description that names its packages in backticks.
func codeMap(t *testing.T) [][]string {
	t.Helper()
	_, section, _ := strings.Cut(read(t, contributing), "\n## Where to find what in the code\n")
	section, _, _ = strings.Cut(section, "\nAround the product")
	return tableRows(section)
}

func TestContributingGuideListsEveryPackage(t *testing.T) {
	inCode, onPage := sets.KeySet(productPackages(t)), sets.New[string]()
	for _, cells := range codeMap(t) {
		folder, below := quoted(cells[0])[0], submatches("`([a-z/]+)`", cells[1])
		if inCode.Has(folder) || len(below) == 0 {
			onPage.Insert(folder)
		}
		for _, name := range below {
			onPage.Insert(folder + "/" + name)
		}
	}
	agree(t, contributing, inCode, onPage)
}

func TestContributingGuideListsFoldersInTheImportOrderThatTheLinterEnforces(t *testing.T) {
	var onPage []string
	for _, cells := range codeMap(t) {
		onPage = append(onPage, submatches("`internal/(\\w+)`", cells[0])...)
	}
	config := read(t, ".golangci.yml")
	if layers := submatches(`layer-(\w+):`, config); !slices.Equal(onPage, layers) {
		t.Fatalf("%s has the folders %v, and .golangci.yml has %v", contributing, onPage, layers)
	}
	for i, layer := range strings.Split(config, " layer-")[1:] {
		for _, allowed := range submatches(`(?m)^ +- github\S+/internal/(\w+)$`, layer) {
			if !slices.Contains(onPage[i:], allowed) {
				t.Errorf(".golangci.yml lets %s import %s, which is not below it", onPage[i], allowed)
			}
		}
	}
}
