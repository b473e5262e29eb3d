package sequences

// StrimziContract has a sequence for each behavior of Strimzi's Topic Operator that admission relies on. No topic is
// protected, so every step reaches the operator.
func StrimziContract() Scenario {
	edit := func(resource string, fields Fields) Step {
		return Step{Action: Edit, Resource: resource, Fields: fields}
	}
	remove := func(resource string) Step { return Step{Action: Delete, Resource: resource} }
	unlimited, limited := Fields{retention: "-1"}, Fields{retention: year}
	s := Scenario{Operator: Strimzi, Rounds: [][]Step{nil, nil, {{Action: RestartOperator}}}}
	for topic, sequence := range []struct {
		start Start
		steps []Step
	}{
		// Strimzi resets a config regardless of Sluice's annotations.
		{Start{unlimited, unlimited, nil}, []Step{edit("a", Fields{retention: Removed, unmanaged: retention})}},
		// Strimzi does not write a value that the topic inherits.
		{Start{nil, Fields{}, nil}, []Step{edit("a", Fields{retention: month})}},
		// Strimzi keeps the topic only for the exact text "false".
		{Start{nil, Fields{}, nil}, []Step{edit("a", Fields{managed: "False"}), remove("a")}},
		{Start{nil, Fields{}, nil}, []Step{edit("a", Fields{managed: "false"}), remove("a")}},
		// Strimzi deletes the topic with a paused resource, and with the older of two resources, but not with the newer one.
		{Start{nil, Fields{}, nil}, []Step{edit("a", Fields{pause: "true"}), remove("a")}},
		{Start{unlimited, unlimited, limited}, []Step{remove("a")}},
		{Start{unlimited, unlimited, limited}, []Step{remove("b")}},
		// Strimzi remembers an unmanaged resource until it restarts, and then applies the newer one.
		{Start{unlimited, unlimited, limited}, []Step{edit("a", Fields{managed: "false"})}},
		// After a restart, Strimzi may apply the newer of two resources for a moment.
		{Start{unlimited, unlimited, limited}, nil},
	} {
		s.Starts = append(s.Starts, sequence.start)
		for round, step := range sequence.steps {
			step.Topic = topic
			s.Rounds[round] = append(s.Rounds[round], step)
		}
	}
	return s
}
