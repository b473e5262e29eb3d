package clients

import (
	"math"

	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

var bridgeHTTP = rule.Rule[input]{
	Name:    "bridge-http",
	Summary: "A bridge needs `spec.http`, with a port of at most 65535.",
	Kinds:   bridgeKind,
	Check:   checkHTTP,
}

func checkHTTP(in input) []rule.Finding {
	http := in.spec.Get("http")
	if in.spec.Exists() && !http.Exists() {
		return []rule.Finding{http.Refuse("Strimzi rejects a bridge without it: add http with a port, such as 8080")}
	}
	if port, _ := http.Get("port").Number(); port > math.MaxUint16 {
		return []rule.Finding{http.Get("port").Refuse("Kubernetes rejects a port above 65535: use a lower one")}
	}
	return nil
}
