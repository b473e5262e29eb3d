// Package leadership decides when Sluice changes partition leaders without the user's approval. It does so when traffic stays
// uneven, and when an annotation demotes a broker. Its plans never copy a replica.
package leadership

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
	"github.com/sluice-kafka/sluice/internal/rebalance/traffic"
)

const (
	// DefaultImbalanceDuration is how long an imbalance must last, and how long the pause after a change of leaders is.
	DefaultImbalanceDuration = 30 * time.Minute
	// overloadRatio is the multiple of the mean traffic above which a broker is overloaded. It is well above the limit that
	// plans try to meet, placement.TargetMaxTrafficRatio, so that measurement errors do not cause one change after another.
	overloadRatio = 1.3
	// negligibleRate is the traffic in bytes per second up to which a broker is never overloaded, however idle the others
	// are.
	negligibleRate = 100 << 10
	// minWindows is the least number of measurement windows that make an imbalance. A window is the period that one
	// measurement of the traffic covers. After more than maxWindowGap without a window, the earlier windows no longer count.
	minWindows   = 3
	maxWindowGap = 15 * time.Minute
	// maxUnmeasuredFraction is the fraction of partitions that a measurement may lack, because some clusters always have new
	// partitions.
	maxUnmeasuredFraction = 0.01
)

// ImbalanceDetector finds traffic imbalances that last. It keeps the daily mean traffic of each topic and, while a broker is overloaded,
// the summed traffic of each partition. The zero value is ready for use.
//
// A broker counts as overloaded only if it is overloaded even in its quietest window. So a burst, however large, is ignored
// unless it shows in every window.
type ImbalanceDetector struct {
	// lastWindowEnd is the end of the last measurement window, and status is the result for that window.
	lastWindowEnd time.Time
	status        Status
	// alreadyReported reports that the present imbalance has been returned before.
	alreadyReported bool
	imbalance       *Imbalance
	daily           dailyMeans
}

// Reset forgets the present imbalance, but keeps the daily means.
func (w *ImbalanceDetector) Reset() { *w = ImbalanceDetector{daily: w.daily} }

// Imbalance is a period during which some broker was overloaded in every measurement window.
type Imbalance struct {
	// window is the whole period, from the start of its first measurement window to the end of its last.
	window traffic.Window
	// since is the end of the first window. The duration of the imbalance is counted from there, because the overload may
	// have begun just before that window ended.
	since time.Time
	// quietestLoads holds each broker's traffic in its quietest window. windowMeans holds the mean of all brokers in each
	// window.
	quietestLoads brokerLoads
	windowMeans   [trafficKinds][]float64
	// rateSums adds up the traffic of each partition over the windows.
	rateSums map[observed.TopicPartition]rateSum
	daily    dailyMeans
}

// rateSum is the sum of a partition's bytes per second in and out over a number of windows.
type rateSum struct{ in, out, windows float32 }

// Add takes the latest measurement, which may be nil or the same as in the last call, and returns the status to report. It
// also returns an Imbalance once an overload has lasted for minDuration, and again after each further minDuration.
//
// From the first returned Imbalance until the overload ends, Add returns the empty Status{}, which tells the caller to keep
// its current status. The exception is the state Waiting, which Add returns whenever the cluster is unstable or the
// measurement is unusable.
func (w *ImbalanceDetector) Add(s *proposal.Snapshot, m *traffic.Measurement, minDuration time.Duration) (Status, *Imbalance) {
	if why := unstableReason(s); why != "" {
		w.Reset()
		return Status{Waiting, why}, nil
	}
	// These cases skip a window without a reset, because a busy broker can answer late, and its followers can drop
	// out of the ISR briefly.
	if why := cmp.Or(unansweredReason(s), underReplicatedReason(s), unmeasuredReason(s, m)); why != "" {
		return Status{Waiting, why}, nil
	}
	if !m.Window.To.After(w.lastWindowEnd) {
		return w.status, nil
	}
	if w.imbalance == nil || m.Window.From.Sub(w.lastWindowEnd) > maxWindowGap {
		w.imbalance = &Imbalance{window: m.Window, since: m.Window.To, rateSums: map[observed.TopicPartition]rateSum{}}
	}
	w.daily.add(m, min(m.Window.To.Sub(w.lastWindowEnd), m.Window.Length()))
	w.lastWindowEnd = m.Window.To
	w.imbalance.daily = w.daily
	lastingImbalance := w.addWindow(s, m, minDuration)
	return w.status, lastingImbalance
}

// addWindow adds a new measurement window to w.imbalance, and sets w.status. It returns the imbalance if that has lasted for
// minDuration, and otherwise nil.
func (w *ImbalanceDetector) addWindow(s *proposal.Snapshot, m *traffic.Measurement, minDuration time.Duration) (lastingImbalance *Imbalance) {
	i := w.imbalance
	i.addLoads(loadsOf(s, m, nil))
	w.status = Status{Watching, fmt.Sprintf("no broker stays above %.1f times the mean traffic", overloadRatio)}
	if len(i.overloads()) == 0 {
		w.imbalance = nil
		w.alreadyReported = false
		return nil
	}
	i.addRates(m)
	switch age := m.Window.To.Sub(i.since); {
	case age >= minDuration && len(i.windowMeans[0]) >= minWindows:
		w.status = Status{}
		w.imbalance = nil
		w.alreadyReported = true
		return i
	case w.alreadyReported:
		w.status = Status{}
	case age >= minDuration/2: // Reporting the imbalance earlier would write a status for each burst.
		w.status = Status{Uneven, fmt.Sprintf("traffic has been uneven since %s; Sluice acts if that lasts until %s",
			formatTime(i.since), formatTime(i.since.Add(minDuration)))}
	}
	return nil
}

func (i *Imbalance) addLoads(loads brokerLoads) {
	for k := range trafficKinds {
		i.windowMeans[k] = append(i.windowMeans[k], loads.mean(k))
		if i.quietestLoads[k] == nil {
			i.quietestLoads[k] = loads[k]
		}
		for id, lowest := range i.quietestLoads[k] {
			i.quietestLoads[k][id] = min(lowest, loads[k][id])
		}
	}
}

func (i *Imbalance) addRates(m *traffic.Measurement) {
	i.window.To = m.Window.To
	for p := range i.rateSums {
		if _, measured := m.Rates[p]; !measured {
			delete(i.rateSums, p)
		}
	}
	for p, rate := range m.Rates {
		sum := i.rateSums[p]
		i.rateSums[p] = rateSum{sum.in + float32(rate.In), sum.out + float32(rate.Out), sum.windows + 1}
	}
}

// overload is a kind of traffic of which a broker has too much.
type overload struct {
	broker int32
	kind   trafficKind
}

// overloads returns the brokers that were overloaded in every window. It compares each broker's quietest window with the
// usual mean of all brokers, which is the lower quartile of the windows' means. A plain average would be raised by bursts on
// other brokers, and could hide the overload.
func (i *Imbalance) overloads() (all []overload) {
	for k := range trafficKinds {
		usualMean := slices.Sorted(slices.Values(i.windowMeans[k]))[len(i.windowMeans[k])/4]
		for id, lowest := range i.quietestLoads[k] {
			if lowest > max(overloadRatio*usualMean, negligibleRate) {
				all = append(all, overload{id, k})
			}
		}
	}
	return all
}

// meanTraffic returns the mean traffic of each partition during the imbalance.
func (i *Imbalance) meanTraffic() *traffic.Measurement {
	m := &traffic.Measurement{Window: i.window, Rates: make(map[observed.TopicPartition]traffic.Rate, len(i.rateSums))}
	for p, sum := range i.rateSums {
		m.Rates[p] = traffic.Rate{In: float64(sum.in / sum.windows), Out: float64(sum.out / sum.windows)}
	}
	return m
}

// unstableReason explains why the present distribution of traffic is temporary. It returns "" for a stable
// cluster.
func unstableReason(s *proposal.Snapshot) string {
	for i := range s.Brokers {
		if b := &s.Brokers[i]; b.Fenced {
			return fmt.Sprintf("broker %d is down", b.ID)
		}
	}
	for i := range s.Partitions {
		if s.Partitions[i].Reassigning() {
			return "partitions are being reassigned"
		}
	}
	return ""
}

func unansweredReason(s *proposal.Snapshot) string {
	for i := range s.Brokers {
		if b := &s.Brokers[i]; b.DiskReadError != "" {
			return fmt.Sprintf("broker %d does not answer", b.ID)
		}
	}
	return ""
}

func underReplicatedReason(s *proposal.Snapshot) string {
	for i := range s.Partitions {
		if p := &s.Partitions[i]; len(p.OutOfSync) > 0 {
			return fmt.Sprintf("broker %d has replicas that are not in sync", p.OutOfSync[0])
		}
	}
	return ""
}

func unmeasuredReason(s *proposal.Snapshot, m *traffic.Measurement) string {
	if m == nil {
		return "there is no recent measurement of the traffic"
	}
	if failure := m.Incomplete(); failure != nil {
		return "the measurement of the traffic is incomplete: " + failure.Message
	}
	missing := 0
	for i := range s.Partitions {
		if _, measured := m.Rates[topicPartitionOf(&s.Partitions[i])]; !measured {
			missing++
		}
	}
	if float64(missing) > maxUnmeasuredFraction*float64(len(s.Partitions)) {
		return "the traffic of some partitions has not been measured"
	}
	return ""
}
