// Package leadership decides when leaders change without an approval: for traffic that stays uneven, and for
// brokers that an annotation demotes. Its plans never copy a replica.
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
	// triggerRatio is the multiple of the mean traffic above which a broker is overloaded. It is far enough above
	// placement.TrafficAim that measurement errors do not cause one change after another.
	triggerRatio = 1.3
	// negligibleRate is the traffic in bytes per second that never overloads a broker, however little the others have.
	negligibleRate = 100 << 10
	// minWindows is the least number of measurement windows that make an imbalance. A window is the period that one
	// measurement of the traffic covers. After a gap of more than maxGap, the earlier windows no longer count.
	minWindows = 3
	maxGap     = 15 * time.Minute
	// maxUnmeasured is the fraction of partitions that a measurement may lack, because some clusters always have new
	// partitions.
	maxUnmeasured = 0.01
)

// Watch finds traffic imbalances that last. It keeps the daily mean traffic of each topic and, while a broker is overloaded,
// the summed traffic of each partition. The zero value is ready for use.
//
// A broker counts as overloaded only if it is overloaded even in its quietest window. So a burst, however large, is ignored
// unless it shows in every window.
type Watch struct {
	// lastWindowEnd is the end of the last measurement window, and status is the result for that window.
	lastWindowEnd time.Time
	status        Status
	// alreadyReported reports that the present imbalance has been returned before.
	alreadyReported bool
	imbalance       *Imbalance
	daily           dailyMeans
}

// Reset forgets the present imbalance, but keeps the daily means.
func (w *Watch) Reset() { *w = Watch{daily: w.daily} }

// Imbalance is a period during which some broker was overloaded in every measurement window.
type Imbalance struct {
	// window is the whole period, from the start of its first measurement window to the end of its last.
	window traffic.Window
	// since is the end of the first window. The duration is counted from there, because the imbalance may have begun just
	// before.
	since time.Time
	// quietest holds each broker's traffic in its quietest window, and means holds the mean of all brokers in each
	// window.
	quietest brokerLoads
	means    [trafficKinds][]float64
	// sums adds up the traffic of each partition over the windows.
	sums  map[observed.TopicPartition]rateSum
	daily dailyMeans
}

type rateSum struct{ in, out, windows float32 }

// Add takes the latest measurement, which may be nil or the same as before. It returns an Imbalance each time one has lasted
// for minDuration. While an imbalance continues after such a report, the returned Status is zero, which means that the caller
// should keep the status that it has.
func (w *Watch) Add(s *proposal.Snapshot, m *traffic.Measurement, minDuration time.Duration) (Status, *Imbalance) {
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
	if w.imbalance == nil || m.Window.From.Sub(w.lastWindowEnd) > maxGap {
		w.imbalance = &Imbalance{window: m.Window, since: m.Window.To, sums: map[observed.TopicPartition]rateSum{}}
	}
	w.daily.add(m, min(m.Window.To.Sub(w.lastWindowEnd), m.Window.Length()))
	w.lastWindowEnd = m.Window.To
	w.imbalance.daily = w.daily
	lasting := w.advance(s, m, minDuration)
	return w.status, lasting
}

func (w *Watch) advance(s *proposal.Snapshot, m *traffic.Measurement, minDuration time.Duration) (lasting *Imbalance) {
	i := w.imbalance
	i.addLoads(loadsOf(s, m, nil))
	w.status = Status{Watching, fmt.Sprintf("no broker stays above %.1f times the mean traffic", triggerRatio)}
	if len(i.overloads()) == 0 {
		w.imbalance = nil
		w.alreadyReported = false
		return nil
	}
	i.addRates(m)
	switch age := m.Window.To.Sub(i.since); {
	case age >= minDuration && len(i.means[0]) >= minWindows:
		w.status = Status{}
		w.imbalance = nil
		w.alreadyReported = true
		return i
	case w.alreadyReported:
		w.status = Status{}
	case age >= minDuration/2: // Reporting it earlier would write a status for each burst.
		w.status = Status{Uneven, fmt.Sprintf("traffic has been uneven since %s; Sluice acts if that lasts until %s", formatTime(i.since), formatTime(i.since.Add(minDuration)))}
	}
	return nil
}

func (i *Imbalance) addLoads(now brokerLoads) {
	for k := range trafficKinds {
		i.means[k] = append(i.means[k], now.mean(k))
		if i.quietest[k] == nil {
			i.quietest[k] = now[k]
		}
		for id, least := range i.quietest[k] {
			i.quietest[k][id] = min(least, now[k][id])
		}
	}
}

func (i *Imbalance) addRates(m *traffic.Measurement) {
	i.window.To = m.Window.To
	for p := range i.sums {
		if _, measured := m.Rates[p]; !measured {
			delete(i.sums, p)
		}
	}
	for p, rate := range m.Rates {
		sum := i.sums[p]
		i.sums[p] = rateSum{sum.in + float32(rate.In), sum.out + float32(rate.Out), sum.windows + 1}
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
		usual := slices.Sorted(slices.Values(i.means[k]))[len(i.means[k])/4]
		for id, least := range i.quietest[k] {
			if least > max(triggerRatio*usual, negligibleRate) {
				all = append(all, overload{id, k})
			}
		}
	}
	return all
}

// mean returns the mean traffic of each partition during the imbalance.
func (i *Imbalance) mean() *traffic.Measurement {
	m := &traffic.Measurement{Window: i.window, Rates: make(map[observed.TopicPartition]traffic.Rate, len(i.sums))}
	for p, sum := range i.sums {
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
		if b := &s.Brokers[i]; b.Unread != "" {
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
	if spot := m.Incomplete(); spot != nil {
		return "the measurement of the traffic is incomplete: " + spot.Message
	}
	missing := 0
	for i := range s.Partitions {
		if _, measured := m.Rates[keyOf(&s.Partitions[i])]; !measured {
			missing++
		}
	}
	if float64(missing) > maxUnmeasured*float64(len(s.Partitions)) {
		return "the traffic of some partitions has not been measured"
	}
	return ""
}
