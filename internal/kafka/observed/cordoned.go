package observed

// CordonedLogDirs is the option that keeps new replicas off log directories of a
// broker (KIP-1066).
const CordonedLogDirs = "cordoned.log.dirs"

// cordonLevel is the feature level of metadata version 4.3-IV0, from which on
// cordons have an effect.
const cordonLevel = 30

// Cordoned reports whether a broker takes no new replicas: all of its usable log
// directories are cordoned, as it reports them. Nothing is known if it reports none.
//
// If it read "*" from its file at its start, and nothing overrides that, it is cordoned
// whatever it reports about its directories. Kafka tells the controller of the cordon
// from the start on, and its own report heeds it only when one of the broker's
// dynamic options changes (DynamicLogConfig in DynamicBrokerConfig.scala): which none
// does at a start where all that is set dynamically stands in the file too, the
// cordon included. Observed with 4.3.1.
func (c Cluster) Cordoned(id int32) (yes, known bool) {
	dirs, _ := c.LogDirs[id].Get()
	yes = true
	for _, d := range dirs {
		if !d.Offline {
			known = true
			yes = yes && d.Cordoned
		}
	}
	return known && (yes || c.startedCordoned(id)), known
}

func (c Cluster) startedCordoned(id int32) bool {
	features, _ := c.Features.Get()
	config, _ := c.Configs[id].Get()
	entry := config[CordonedLogDirs]
	static, _ := entry.Synonym(CordonedLogDirs, SourceStatic)
	return features.Cordons() && entry.Value == "*" && static == "*" && !entry.Awaited
}

// Cordons reports whether log directories can be cordoned. Below that level brokers refuse
// to set and to delete the option, and a value in their file has no effect yet.
func (f Features) Cordons() bool { return f.MetadataLevel >= cordonLevel }
