package placement

import "slices"

// A sweep changes one partition at a time. So a heavy partition stays where no other broker has room for it, and its
// broker sheds dozens of light ones instead, or cannot. An exchange hands it on although that does not pay, lets the
// partitions of both brokers answer, and takes it all back unless the whole pays.
const (
	// heaviest is how many partitions of a broker take part, and offered how many of them it tries to hand on.
	heaviest, offered = 24, 4
	// lightest is the share of a mean broker's traffic below which sweeps do as well.
	lightest = 2 * margin
	// stuckWeight is the weight from which on a broker also tries exchanges that copy.
	stuckWeight = 10
)

// exchange tries them for the brokers that are above a limit.
func (s *search) exchange(copying bool) {
	s.findHeaviest()
	for b := range s.loads {
		l := &s.loads[b]
		for k := range l.has {
			if l.has[k] > l.limit[k] && l.weight[k] < trafficWeight.highest {
				s.shed(int32(b), k, copying && l.weight[k] > stuckWeight)
			}
		}
	}
}

func (s *search) findHeaviest() {
	for b := range s.loads {
		s.loads[b].heaviest = s.loads[b].heaviest[:0]
	}
	for _, it := range s.byTraffic {
		for _, b := range it.now {
			if l := &s.loads[b]; len(l.heaviest) < heaviest {
				l.heaviest = append(l.heaviest, it)
			}
		}
	}
}

// shed makes the first exchange that pays, and takes a kind of traffic off a broker.
func (s *search) shed(from int32, kind int, copying bool) {
	tried := 0
	for _, it := range s.loads[from].heaviest {
		replica := slices.Index(it.now, from)
		if replica < 0 || replica > 0 && kind != received || it.flows[kind] < lightest {
			continue
		}
		tried++
		if tried > offered {
			return
		}
		if kind != received && s.exchangeLeader(it) {
			return
		}
		if copying && s.exchangeReplica(it, replica) {
			return
		}
	}
}

func (s *search) exchangeLeader(it *item) bool {
	from := it.now[0]
	for i := 1; i < len(it.now); i++ {
		if to := it.now[i]; s.mayTake(it, to) {
			s.begin()
			s.setLeader(it, i, s.leading(it, to)+s.skewing(it, to)-s.leading(it, from)-s.skewing(it, from))
			if s.conclude(it, to, from, false) {
				return true
			}
		}
	}
	return false
}

// exchangeReplica has a leader's copy lead, as exchangeLeader has tried the other replicas.
func (s *search) exchangeReplica(it *item, replica int) bool {
	from := it.now[replica]
	best := offer{to: -1, change: forbidden / 2}
	s.resetBounds(s.parts[len(s.parts)-1].bytes, s.parts[0].bytes)
	s.offerMoves(it, replica, leaderCosts{s.leading(it, it.now[0]) + s.skewing(it, it.now[0]), forbidden}, &best)
	if best.to < 0 {
		return false
	}
	s.begin()
	s.accept(it, best)
	return s.conclude(it, best.to, from, true)
}

// trial has the changes of an exchange.
type trial struct {
	open bool
	// change of the cost so far.
	change float64
	// lists are those that the items had before each change.
	items []*item
	lists []int32
}

func (s *search) begin() {
	s.trial = trial{open: true, items: s.trial.items[:0], lists: s.trial.lists[:0]}
}

// note is called before a partition changes.
func (t *trial) note(it *item, change float64) {
	if t.open {
		t.change = t.change + change
		t.items = append(t.items, it)
		t.lists = append(append(t.lists, it.now[:cap(it.now)]...), it.home[:cap(it.home)]...)
	}
}

// conclude lets the other partitions of two brokers answer, and reports whether the exchange stays.
func (s *search) conclude(handed *item, to, from int32, copying bool) bool {
	for _, b := range []int32{to, from} {
		for _, it := range s.loads[b].heaviest {
			if it != handed {
				s.improve(it, copying)
			}
		}
	}
	s.trial.open = false
	if s.trial.change < -s.perCopy {
		return true
	}
	lists := s.trial.lists
	for _, it := range slices.Backward(s.trial.items) {
		n := cap(it.now)
		s.recountItem(it, -1)
		copy(it.now[:n], lists[len(lists)-2*n:])
		copy(it.home[:n], lists[len(lists)-n:])
		lists = lists[:len(lists)-2*n]
		it.away = !slices.Equal(it.now, it.home)
		s.recountItem(it, 1)
	}
	return false
}

func (s *search) recountItem(it *item, times int) {
	s.carry(it, float64(times))
	s.count(it.partition, times)
	for _, b := range it.now {
		s.setEntry(b)
	}
}
