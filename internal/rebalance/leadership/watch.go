// Package leadership decides when leaders change without an approval: for traffic that stays uneven, and for
// brokers that an annotation demotes. Its plans never copy a replica.
package leadership

import (
	"fmt"
	"slices"
	"time"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
	"github.com/sluice-kafka/sluice/internal/rebalance/traffic"
)

const (
	// DefaultLasts is how long an imbalance must last, and how long the pause after a change of leaders is.
	DefaultLasts = 30 * time.Minute
	// trigger is how many times the mean a broker must carry. It is far enough above placement.TrafficAim that
	// errors of measurement do not lead from one change to the next.
	trigger = 1.3
	// negligible is the traffic in bytes a second that is no burden for a broker, however little the others have.
	negligible = 100 << 10
	// minWindows are needed, however long they are apart. After maxGap without one, the earlier ones do not count.
	minWindows = 3
	maxGap     = 15 * time.Minute
	// maxUnmeasured is the share of partitions that a window may lack: some clusters always have new ones.
	maxUnmeasured = 0.01
)

// Watch finds imbalances that last. It keeps a mean for each topic and, while a broker is too busy, a sum for each
// partition. The zero value is ready for use.
//
// A broker is judged by its quietest window, so a burst of any size counts only if no window is without it.
type Watch struct {
	// last is the end of the last window, and status what came of it.
	last   time.Time
	status Status
	// repeats reports that the present imbalance has been returned before.
	repeats   bool
	imbalance *Imbalance
	daily     daily
}

// Reset has an imbalance begin again.
func (w *Watch) Reset() { *w = Watch{daily: w.daily} }

// Imbalance is a time in which some broker was always too busy.
type Imbalance struct {
	window traffic.Window
	// since is the end of the first window: the imbalance may have begun only just before.
	since time.Time
	// least is the traffic of the brokers in their quietest windows, and means has their mean in each window.
	least loads
	means [kinds][]float64
	sums  map[observed.TopicPartition]rateSum
	daily daily
}

type rateSum struct{ in, out, windows float32 }

// Add takes the latest measurement, which may be nil or the same as before. It returns an Imbalance once that has
// lasted, and again each time that it has lasted as long. In between, the Status is zero: nothing is new.
func (w *Watch) Add(s *proposal.Snapshot, m *traffic.Measurement, lasts time.Duration) (Status, *Imbalance) {
	if why := disturbance(s); why != "" {
		w.Reset()
		return Status{Waiting, why}, nil
	}
	// These only skip a window: the followers of a busy broker may well fall behind now and then.
	if why := lagging(s); why != "" {
		return Status{Waiting, why}, nil
	}
	if why := incomplete(s, m); why != "" {
		return Status{Waiting, why}, nil
	}
	if !m.Window.To.After(w.last) {
		return w.status, nil
	}
	if w.imbalance == nil || m.Window.From.Sub(w.last) > maxGap {
		w.imbalance = &Imbalance{window: m.Window, since: m.Window.To, sums: map[observed.TopicPartition]rateSum{}}
	}
	w.daily.add(m, min(m.Window.To.Sub(w.last), m.Window.Length()))
	w.last = m.Window.To
	w.imbalance.daily = w.daily
	lasting := w.advance(s, m, lasts)
	return w.status, lasting
}

func (w *Watch) advance(s *proposal.Snapshot, m *traffic.Measurement, lasts time.Duration) (lasting *Imbalance) {
	i := w.imbalance
	i.addLoads(loadsOf(s, m, nil))
	w.status = Status{Watching, fmt.Sprintf("no broker stays above %.1f times the mean traffic", trigger)}
	if len(i.overloads()) == 0 {
		w.imbalance = nil
		w.repeats = false
		return nil
	}
	i.addRates(m)
	switch age := m.Window.To.Sub(i.since); {
	case age >= lasts && len(i.means[0]) >= minWindows:
		w.status = Status{}
		w.imbalance = nil
		w.repeats = true
		return i
	case w.repeats:
		w.status = Status{}
	case age >= lasts/2: // not earlier, or each burst would be written down
		w.status = Status{Uneven, fmt.Sprintf("traffic has been uneven since %s; Sluice acts if that lasts until %s", stamp(i.since), stamp(i.since.Add(lasts)))}
	}
	return nil
}

func (i *Imbalance) addLoads(now loads) {
	for k := range kinds {
		i.means[k] = append(i.means[k], now.mean(k))
		if i.least[k] == nil {
			i.least[k] = now[k]
		}
		for id, least := range i.least[k] {
			i.least[k][id] = min(least, now[k][id])
		}
	}
}

func (i *Imbalance) addRates(m *traffic.Measurement) {
	i.window.To = m.Window.To
	for p := range i.sums {
		if _, there := m.Rates[p]; !there {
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
	kind   kind
}

// overloads compares with the lower quartile of the means, so that bursts on other brokers hide nothing.
func (i *Imbalance) overloads() (all []overload) {
	for k := range kinds {
		usual := slices.Sorted(slices.Values(i.means[k]))[len(i.means[k])/4]
		for id, least := range i.least[k] {
			if least > max(trigger*usual, negligible) {
				all = append(all, overload{id, k})
			}
		}
	}
	return all
}

// mean is the traffic of the whole time.
func (i *Imbalance) mean() *traffic.Measurement {
	m := &traffic.Measurement{Window: i.window, Rates: make(map[observed.TopicPartition]traffic.Rate, len(i.sums))}
	for p, sum := range i.sums {
		m.Rates[p] = traffic.Rate{In: float64(sum.in / sum.windows), Out: float64(sum.out / sum.windows)}
	}
	return m
}

// disturbance says why traffic is not where it will be; empty if it is.
func disturbance(s *proposal.Snapshot) string {
	for i := range s.Brokers {
		if b := &s.Brokers[i]; b.Fenced || b.Unread != "" {
			return fmt.Sprintf("broker %d is down or does not answer", b.ID)
		}
	}
	for i := range s.Partitions {
		if s.Partitions[i].Reassigning() {
			return "partitions are being reassigned"
		}
	}
	return ""
}

func lagging(s *proposal.Snapshot) string {
	for i := range s.Partitions {
		if p := &s.Partitions[i]; len(p.OutOfSync) > 0 {
			return fmt.Sprintf("broker %d has replicas that are not in sync", p.OutOfSync[0])
		}
	}
	return ""
}

func incomplete(s *proposal.Snapshot, m *traffic.Measurement) string {
	if m == nil {
		return "there is no recent measurement of the traffic"
	}
	if spot := m.Incomplete(); spot != nil {
		return "the measurement of the traffic is incomplete: " + spot.Message
	}
	missing := 0
	for i := range s.Partitions {
		if _, there := m.Rates[keyOf(&s.Partitions[i])]; !there {
			missing++
		}
	}
	if float64(missing) > maxUnmeasured*float64(len(s.Partitions)) {
		return "the traffic of some partitions has not been measured"
	}
	return ""
}
