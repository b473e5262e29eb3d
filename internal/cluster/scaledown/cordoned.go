package scaledown

import "github.com/sluice-kafka/sluice/internal/kafka/observed"

// A cordoned broker accepts no new replicas (KIP-1066). Before a broker is removed, it must be found empty in two
// observations of Kafka. This file determines whether the broker could still get a replica in between.

// cordonState says whether a broker is cordoned, cannot be cordoned, or is fenced. It decides how far apart the two
// observations must be. Both observations, and all between them, must show the same state.
type cordonState int

const (
	// stateUndetermined means that the observation does not count: data is missing, or the cordon has not taken effect yet.
	stateUndetermined cordonState = iota
	// stateCordoned means that the broker is registered and not fenced, and reports all of its online log directories as
	// cordoned.
	stateCordoned
	// stateCordonUnsupported means that the broker is registered and not fenced, but cannot be cordoned, because Kafka or its
	// metadata version is older than 4.3.
	stateCordonUnsupported
	// stateFenced means that the broker is fenced or not registered, so its own answers cannot be trusted. The controller places
	// a replica on a fenced broker only if there are too few other brokers.
	stateFenced
)

// brokerIndex holds the registrations, log directories and cordons of one observation of Kafka, for lookups by broker ID.
type brokerIndex struct {
	registered         map[int32]observed.Broker
	registrationKnown  bool
	logDirs            map[int32]observed.Value[[]observed.LogDir]
	isCordoned         func(int32) (yes, known bool)
	supportsCordons    bool
	cordonSupportKnown bool
}

func (in Input) indexBrokers() brokerIndex {
	index := brokerIndex{logDirs: in.Observed.LogDirs, isCordoned: in.Observed.Cordoned, cordonSupportKnown: true}
	registration, known := in.Observed.Registration.Get()
	index.registrationKnown = known
	index.registered = make(map[int32]observed.Broker, len(registration.Brokers))
	for _, b := range registration.Brokers {
		index.registered[b.ID] = b
	}
	if in.VersionSupportsCordons {
		features, known := in.Observed.Features.Get()
		index.cordonSupportKnown = known
		index.supportsCordons = known && features.Cordons()
	}
	return index
}

// cordonStateOf returns the cordon state of a broker. With stateUndetermined, it also returns what the removal is waiting for.
func (index brokerIndex) cordonStateOf(id int32) (cordonState, Awaits) {
	if !index.registrationKnown {
		return stateUndetermined, AwaitsRegistration
	}
	if b, ok := index.registered[id]; !ok || b.Fenced {
		return stateFenced, ""
	}
	_, answered := index.logDirs[id].Get() // a broker reports its cordon in its DescribeLogDirs response
	isCordoned, _ := index.isCordoned(id)
	switch {
	case isCordoned:
		// A broker reports a cordon only if the metadata version supports cordons, so the report is enough even if the
		// features could not be observed.
		return stateCordoned, ""
	case !index.cordonSupportKnown:
		return stateUndetermined, AwaitsFeatures
	case !index.supportsCordons:
		return stateCordonUnsupported, ""
	case answered:
		return stateUndetermined, AwaitsCordon
	}
	return stateUndetermined, AwaitsLogDirsResponse
}

// logCount returns the number of partition logs that a broker reports, including future logs (copies that are moving between
// its disks). The logs reveal topics that an authorizer hides from the metadata. An offline directory counts as having no
// logs, because it must not block the removal of its broker.
func (index brokerIndex) logCount(id int32) (n int) {
	dirs, _ := index.logDirs[id].Get()
	for _, d := range dirs {
		n += int(d.Replicas)
	}
	return n
}

// logBytes returns the total size of the logs that a broker reports.
func (index brokerIndex) logBytes(id int32) observed.Value[int64] {
	dirs, answered := index.logDirs[id].Get()
	if !answered {
		return observed.Unknown[int64](index.logDirs[id].Err())
	}
	var sum int64
	for _, d := range dirs {
		sum += d.Bytes
	}
	return observed.Known(sum)
}
