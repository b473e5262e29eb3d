package placement

// Steps returns how many replicas and brokers the planner evaluated for a plan.
func Steps(brokers []Broker, partitions []Partition, op Operation) (int, error) {
	p, err := newPlanner(brokers, partitions, op)
	if err != nil {
		return 0, err
	}
	p.run()
	return p.candidatesEvaluated, nil
}
