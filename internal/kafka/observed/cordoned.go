package observed

// CordonedLogDirs is the broker config that keeps new replicas off log directories of a broker (KIP-1066).
const CordonedLogDirs = "cordoned.log.dirs"

// cordonLevel is the feature level of metadata version 4.3-IV0, from which on
// cordons have an effect.
const cordonLevel = 30

// Cordoned reports whether a broker takes no new replicas because all of its usable log directories are cordoned. known is
// false if the broker reports no usable directory.
//
// A broker that started with "*" in its config file, and has no override, is cordoned whatever it reports about its
// directories. Kafka tells the controller about the cordon at startup, but DescribeLogDirs reflects it only after one of the
// broker's dynamic configs changes (DynamicLogConfig in DynamicBrokerConfig.scala). No config changes at startup if every
// dynamic config, including the cordon, has the same value in the file. This was observed with Kafka 4.3.1.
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

// startedCordoned reports whether a broker is cordoned by "*" in its config file, without a dynamic value that overrides it.
func (c Cluster) startedCordoned(id int32) bool {
	features, _ := c.Features.Get()
	config, _ := c.Configs[id].Get()
	entry := config[CordonedLogDirs]
	static, _ := entry.Synonym(CordonedLogDirs, SourceStatic)
	return features.Cordons() && entry.Value == "*" && static == "*" && !entry.Awaited
}

// Cordons reports whether the metadata version supports cordoned log directories. Below that version, brokers refuse to set or
// delete the config, and a value in the config file has no effect yet.
func (f Features) Cordons() bool { return f.MetadataLevel >= cordonLevel }
