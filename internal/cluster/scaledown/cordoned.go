package scaledown

import "github.com/sluice-kafka/sluice/internal/kafka/observed"

// mode is the way in which an observation of an empty broker counts as evidence. Both
// observations that prove it empty, and all between them, have to be of the same mode.
type mode int

const (
	// inconclusive observations prove nothing.
	inconclusive mode = iota
	// cordoned: it is registered and not fenced, and all its log directories that
	// work are cordoned, as it reports them.
	cordoned
	// open: it is registered and not fenced, and cannot be cordoned: Kafka is older
	// than 4.3, or its metadata version is.
	open
	// fenced: it is registered and fenced, or not registered at all. No
	// answer from it could be trusted. The controller places a replica on
	// a fenced broker only where there are too few others.
	fenced
)

// view is the registration and the cordons in one observation.
type view struct {
	registered map[int32]observed.Broker
	known      bool // registered is known
	logDirs    map[int32]observed.Value[[]observed.LogDir]
	cordoned   func(int32) (yes, known bool)
	cordons    bool // the cluster can cordon
	level      bool // cordons is known
}

func (in Input) view() view {
	v := view{logDirs: in.Observed.LogDirs, cordoned: in.Observed.Cordoned, level: true}
	registration, known := in.Observed.Registration.Get()
	v.known = known
	v.registered = make(map[int32]observed.Broker, len(registration.Brokers))
	for _, b := range registration.Brokers {
		v.registered[b.ID] = b
	}
	if in.VersionCordons {
		features, known := in.Observed.Features.Get()
		v.level = known
		v.cordons = known && features.Cordons()
	}
	return v
}

// of classifies the observation of a broker; if it is inconclusive, with what is
// awaited.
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
		// The broker says so only from the level on, so this outweighs features that
		// could not be observed.
		return cordoned, ""
	case !v.level:
		return inconclusive, AwaitsFeatures
	case !v.cordons:
		return open, ""
	case answered:
		return inconclusive, AwaitsCordon
	}
	return inconclusive, AwaitsAnswer
}

// logs that a broker reports, future ones included. They show topics that an authorizer hides from the
// metadata. A directory that is offline reports none, and must not keep its broker from being removed.
func (v view) logs(id int32) (n int) {
	dirs, _ := v.logDirs[id].Get()
	for _, d := range dirs {
		n += int(d.Replicas)
	}
	return n
}

// bytes in all directories of a broker, as it reports them.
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
