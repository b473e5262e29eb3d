package topic

import (
	"encoding/json"
	"net/http"
)

// pathResync is the path on the metrics server that triggers a full resync. It is enabled by the same flag as /debug/pprof.
const pathResync = "/debug/resync"

// clusterProgress says how many KafkaTopics of one Kafka cluster still have to be reconciled. It is the JSON that pathResync
// returns.
type clusterProgress struct {
	Cluster string `json:"cluster"`
	// Topics is the number of known KafkaTopics. It is zero in an operator pod that is not the leader.
	Topics int `json:"topics"`
	// Waiting topics are ready to be reconciled, Delayed topics are scheduled for later, and InFlight topics are being
	// reconciled.
	Waiting  int `json:"waiting"`
	Delayed  int `json:"delayed"`
	InFlight int `json:"inFlight"`
}

// resyncHandler serves pathResync. It answers with the progress of each Kafka cluster's reconcile loop. A POST first queues
// every topic.
func (c *Controller) resyncHandler() http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		switch req.Method {
		case http.MethodGet, http.MethodHead:
		case http.MethodPost:
			for _, l := range c.allLoops() {
				l.resyncAll()
			}
		default:
			w.Header().Set("Allow", "GET, POST")
			http.Error(w, "use POST to reconcile all topics, GET to read the progress", http.StatusMethodNotAllowed)
			return
		}
		loops := c.allLoops()
		progress := make([]clusterProgress, len(loops))
		for i, l := range loops {
			progress[i] = l.progress()
		}
		w.Header().Set("Content-Type", "application/json")
		if err := json.NewEncoder(w).Encode(progress); err != nil {
			return // the client is gone
		}
	})
}

func (l *loop) progress() clusterProgress {
	s := l.queue.Counts()
	return clusterProgress{
		Cluster: l.id(), Topics: l.index.Len(),
		Waiting: s.Waiting, Delayed: s.Delayed, InFlight: s.InFlight,
	}
}
