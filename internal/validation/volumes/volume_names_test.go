package volumes

import (
	"strings"
	"testing"

	utilvalidation "k8s.io/apimachinery/pkg/util/validation"
)

func FuzzNamesAreValidAsInKubernetes(f *testing.F) {
	for _, name := range []string{
		"", "a", "a-b", "a.b", "-", "-a", "a-", "a--b", "a..b", ".a", "a.", "a.-b", "a-.b", "A", "a_b", "a b", "ä", "a\n", "0",
		strings.Repeat("a", 63), strings.Repeat("a", 64), strings.Repeat("a", 253), strings.Repeat("a", 254), strings.Repeat("a.", 126) + "a",
	} {
		f.Add(name)
	}
	f.Fuzz(func(t *testing.T, name string) {
		if got, want := isDNSLabel(name), len(utilvalidation.IsDNS1123Label(name)) == 0; got != want {
			t.Errorf("isLabel(%q) = %t, want %t", name, got, want)
		}
		if got, want := isDNSSubdomain(name), len(utilvalidation.IsDNS1123Subdomain(name)) == 0; got != want {
			t.Errorf("isSubdomain(%q) = %t, want %t", name, got, want)
		}
	})
}
