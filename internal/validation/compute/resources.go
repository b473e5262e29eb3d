package compute

import (
	"encoding/json"
	"fmt"
	"regexp"
	"strings"

	"k8s.io/apimachinery/pkg/api/resource"
	utiljson "k8s.io/apimachinery/pkg/util/json"

	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

var resourcesAmount = rule.Rule[Container]{
	Name: "resources-amount",
	Summary: "Kubernetes rejects a pod if a resource request exceeds its limit, or if a quantity is negative. Strimzi also rejects a quantity of " +
		"zero for CPU and memory.",
	ChecksPartialManifests: rule.IncludingPatches,
	BlocksPodUpdates:       false, // the fault blocks only this pool's pods, so other pods may still be updated
	Check:                  checkResources,
}

// quantityPattern matches the quantities that are worth parsing. It excludes very long numbers and large exponents, because
// resource.Quantity takes very long to parse and compare them.
var quantityPattern = regexp.MustCompile(`^[-+]?[0-9.]{1,40}(?:[A-Za-z]{0,2}|[eE][-+]?[0-9]{1,2})$`)

// amount is a request or a limit as it is written: a string or a number.
type amount struct{ json.RawMessage }

func (a amount) String() string { return strings.Trim(string(a.RawMessage), `" `) }

// quantity parses the amount. It returns false for an invalid quantity, which the check against the CRD's schema reports.
func (a amount) quantity() (resource.Quantity, bool) {
	if !quantityPattern.MatchString(a.String()) {
		return resource.Quantity{}, false
	}
	q, err := resource.ParseQuantity(a.String())
	return q, err == nil
}

// checkResources reports negative amounts, zero CPU or memory, and requests above their limit. It follows
// validateResourceRequirements in Kubernetes and ModelUtils.validateComputeResources in Strimzi.
func checkResources(c Container) []rule.Finding {
	requests, limits := c.amounts()
	return append(c.checkAmounts("requests", requests, limits), c.checkAmounts("limits", limits, nil)...)
}

func (c Container) amounts() (requests, limits map[string]amount) {
	if c.Resources == nil {
		return nil, nil
	}
	var resources struct {
		Requests map[string]amount `json:"requests"`
		Limits   map[string]amount `json:"limits"`
	}
	_ = utiljson.Unmarshal(c.Resources.Raw, &resources) // the check against the CRD's schema reports malformed values
	return resources.Requests, resources.Limits
}

// Memory is a memory request or limit. Bytes is 0 if the amount is missing or invalid.
type Memory struct {
	OriginalText string
	Bytes        float64
}

// Memory returns the memory request and the memory limit of a container.
func (c Container) Memory() (request, limit Memory) {
	toMemory := func(a amount) Memory {
		q, _ := a.quantity()
		return Memory{a.String(), max(0, q.AsApproximateFloat64())}
	}
	requests, limits := c.amounts()
	return toMemory(requests["memory"]), toMemory(limits["memory"])
}

func (c Container) checkAmounts(section string, amounts, limits map[string]amount) []rule.Finding {
	var found []rule.Finding
	for name, a := range amounts {
		q, ok := a.quantity()
		if !ok {
			continue
		}
		f := rule.Finding{Severity: rule.Refuse, Value: a.String()}
		switch limit, hasLimit := limits[name].quantity(); {
		case q.Sign() < 0:
			f.Message = "must not be negative: set a positive amount, or remove it"
		case q.IsZero() && (name == "cpu" || name == "memory"):
			f.Message = "Strimzi rejects zero: set a positive amount, or remove it"
			if c.OnlyWarnOnZeroCPUOrMemory {
				f.Severity = rule.Warn
			}
		case hasLimit && q.Cmp(limit) > 0:
			f.Message = fmt.Sprintf("must not be above the limit, which is %s: lower the request, or raise the limit", limits[name])
		default:
			continue
		}
		f.Path = c.Path.Child("resources", section).Key(name)
		f.DedupKey = f.Path.String()
		found = append(found, f)
	}
	return found
}
