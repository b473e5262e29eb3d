package scaledown

import "github.com/sluice-kafka/sluice/internal/kafka/observed"

// mode is a broker's state with regard to getting new replicas. A broker is removed only after two observations have found it
// empty, and its mode decides how far apart they must be. Both observations, and all between them, must show the same mode.
type mode int

const (
	// inconclusive observations prove nothing.
	inconclusive mode = iota
	// cordoned means that the broker is registered and not fenced, and reports all of its online log directories as
	// cordoned.
	cordoned
	// open means that the broker is registered and not fenced, but cannot be cordoned, because Kafka or its metadata version
	// is older than 4.3.
	open
	// fenced means that the broker is fenced or not registered, so its own answers cannot be trusted. The controller places
	// a replica on a fenced broker only if there are too few other brokers.
	fenced
)

// view holds the broker registrations, log directories and cordons of one observation of Kafka.
type view struct {
	registered   map[int32]observed.Broker
	known        bool // the registrations could be observed
	logDirs      map[int32]observed.Value[[]observed.LogDir]
	cordoned     func(int32) (yes, known bool)
	cordons      bool // the cluster supports cordons
	cordonsKnown bool // it is known whether the cluster supports cordons
}

func (in Input) view() view {
	v := view{logDirs: in.Observed.LogDirs, cordoned: in.Observed.Cordoned, cordonsKnown: true}
	registration, known := in.Observed.Registration.Get()
	v.known = known
	v.registered = make(map[int32]observed.Broker, len(registration.Brokers))
	for _, b := range registration.Brokers {
		v.registered[b.ID] = b
	}
	if in.VersionCordons {
		features, known := in.Observed.Features.Get()
		v.cordonsKnown = known
		v.cordons = known && features.Cordons()
	}
	return v
}

// of returns the mode of a broker. If the mode is inconclusive, it also returns what the removal is waiting for.
func (v view) of(id int32) (mode, Awaits) {
	if !v.known {
		return inconclusive, AwaitsRegistration
	}
	if b, ok := v.registered[id]; !ok || b.Fenced {
		return fenced, ""
	}
	_, answered := v.logDirs[id].Get()
	yes, _ := v.cordoned(id)
	switch {
	case yes:
		// A broker reports a cordon only if the metadata version supports cordons, so the report is enough even if the
		// features could not be observed.
		return cordoned, ""
	case !v.cordonsKnown:
		return inconclusive, AwaitsFeatures
	case !v.cordons:
		return open, ""
	case answered:
		return inconclusive, AwaitsCordon
	}
	return inconclusive, AwaitsAnswer
}

// logs returns the number of logs that a broker reports, including future logs. The logs reveal topics that an authorizer
// hides from the metadata. An offline directory reports no logs, and must not block the removal of its broker.
func (v view) logs(id int32) (n int) {
	dirs, _ := v.logDirs[id].Get()
	for _, d := range dirs {
		n += int(d.Replicas)
	}
	return n
}

// bytes returns the total size of the logs that a broker reports.
func (v view) bytes(id int32) observed.Value[int64] {
	dirs, answered := v.logDirs[id].Get()
	if !answered {
		return observed.Unknown[int64](v.logDirs[id].Err())
	}
	var sum int64
	for _, d := range dirs {
		sum += d.Bytes
	}
	return observed.Known(sum)
}
