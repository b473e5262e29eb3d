package placement

// Steps is how many replicas and brokers were considered for a plan.
func Steps(brokers []Broker, partitions []Partition, op Operation) (int, error) {
	p, err := newPlanner(brokers, partitions, op)
	if err != nil {
		return 0, err
	}
	p.run()
	return p.steps, nil
}
