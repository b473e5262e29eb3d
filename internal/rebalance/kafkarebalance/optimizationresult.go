package kafkarebalance

import (
	"encoding/json"
	"slices"
	"strings"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
)

// result summarizes a proposal with Cruise Control's names, and adds a readable description.
func result(r *apiv1.KafkaRebalance, p *proposal.Proposal) (*apiextensionsv1.JSON, error) {
	var moves, leaders, within int
	var bytesWithin int64
	for i := range p.Steps {
		s := &p.Steps[i]
		for _, id := range s.To {
			switch {
			case !slices.Contains(s.From, id):
				moves++
			case s.LogDirs[id] != "":
				within++
				bytesWithin += s.Bytes
			}
		}
		if s.From[0] != s.To[0] {
			leaders++
		}
	}
	var text strings.Builder
	if err := p.Write(&text, rate(r)); err != nil {
		return nil, err
	}
	raw, err := json.Marshal(map[string]any{
		"engine":                         apiv1.EngineBuiltin,
		"numReplicaMovements":            moves,
		"numLeaderMovements":             leaders,
		"numIntraBrokerReplicaMovements": within,
		"dataToMoveMB":                   megabytes(p.Bytes()),
		"intraBrokerDataToMoveMB":        megabytes(bytesWithin),
		"afterBeforeLoadConfigMap":       r.Name,
		"proposal":                       strings.Split(strings.TrimRight(text.String(), "\n"), "\n"),
	})
	return &apiextensionsv1.JSON{Raw: raw}, err
}

func megabytes(bytes int64) int64 { return bytes >> 20 }
