package main

import "fmt"

// column compares one figure with Cruise Control's.
type column struct {
	name, format string
	width        int
	of           func(figures) float64
	// unit is what the figure is multiplied by to be shown.
	unit float64
	// slack is the absolute difference that counts as equal, because a ratio is meaningless near zero.
	slack float64
}

var columns = []column{
	{"GiB moved", "%.0f", 15, func(f figures) float64 { return f.moved }, 1.0 / (1 << 30), 0},
	{"fullest %", "%.1f", 13, func(f figures) float64 { return f.fullest }, 100, 0.002},
	{"σ fill %", "%.1f", 13, func(f figures) float64 { return f.fill }, 100, 0.002},
	{"σ replicas", "%.1f", 13, func(f figures) float64 { return f.replicas }, 1, 1},
	{"σ leaders", "%.1f", 11, func(f figures) float64 { return f.leaders }, 1, 1},
	{"crowded", "%.0f", 13, func(f figures) float64 { return f.crowded }, 1, 1},
}

// same is up to which ratio two figures are equal.
const same = 1.02

func (c *column) worse(ours, theirs figures) bool {
	return c.of(ours) > max(same*c.of(theirs), c.of(theirs)+c.slack)
}

// summary adds up what the models show.
type summary struct {
	models, broken, again, worse, better int
	largest, slowest, skewed             float64
}

func printHeader() {
	fmt.Println("Sluice / Cruise Control; * marks where Sluice is worse. σ: standard deviation over the brokers that stay.")
	fmt.Println("crowded: replicas of a topic on one broker beyond the topic's mean + 2. seconds: processor time of the planning thread.")
	fmt.Println("skewed: partitions of a topic that one broker leads beyond the topic's mean + 1, but for excluded topics; only Sluice's.")
	fmt.Println()
	fmt.Printf("%-14s", "model")
	for _, c := range columns {
		fmt.Printf("  %*s", c.width, c.name)
	}
	fmt.Printf("  %6s  %14s  %6s  %6s\n", "skewed", "seconds", "MiB", "broken")
}

// add prints the row of a model; ref is nil where nothing is known of Cruise Control.
func (s *summary) add(name string, r measured, ref *reference) {
	s.models++
	s.broken += r.broken
	s.again += r.again
	s.skewed += r.skewed
	s.largest = max(s.largest, r.seconds)
	fmt.Printf("%-14s", name)
	seconds := fmt.Sprintf("%.4f", r.seconds)
	for _, c := range columns {
		cell := fmt.Sprintf(c.format, c.of(r.figures)*c.unit)
		if ref != nil {
			theirs := ref.figures()
			cell += " / " + fmt.Sprintf(c.format, c.of(theirs)*c.unit)
			switch {
			case c.worse(r.figures, theirs):
				s.worse++
				cell = "*" + cell
			case c.worse(theirs, r.figures):
				s.better++
			}
		}
		fmt.Printf("  %*s", c.width, cell)
	}
	if ref != nil {
		theirs := ref.CruiseControl.Seconds.Processor
		s.slowest = max(s.slowest, r.seconds/theirs)
		seconds += fmt.Sprintf(" / %.2f", theirs)
	}
	fmt.Printf("  %6.0f  %14s  %6.1f  %6d\n", r.skewed, seconds, r.mib, r.broken)
	if r.leftOut > 0 {
		fmt.Printf("  %d partitions of %s cannot be changed as they should\n", r.leftOut, name)
	}
}

func (s *summary) print(peak float64) {
	fmt.Println("\nplan_changed_again: partitions that change if the results are planned once more.")
	fmt.Println("\nMiB: allocated by the planner. plan_peak_mib: resident peak of this process, which also reads the models.")
	fmt.Printf("\nplan_models: %d\nplan_broken_rules: %d\nplan_changed_again: %d\n", s.models, s.broken, s.again)
	fmt.Printf("plan_skewed_leaders: %.0f\n", s.skewed)
	fmt.Printf("plan_worse_columns: %d\nplan_better_columns: %d\n", s.worse, s.better)
	fmt.Printf("plan_largest_seconds: %.3f\nplan_slowest_ratio: %.4f\nplan_peak_mib: %.1f\n", s.largest, s.slowest, peak)
}
