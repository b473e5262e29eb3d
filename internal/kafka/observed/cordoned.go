package observed

// CordonedLogDirs is the broker config that lists the log directories in which the broker must not place new replicas
// (KIP-1066).
const CordonedLogDirs = "cordoned.log.dirs"

// firstLevelWithCordons is the feature level of metadata version 4.3-IV0, the first version in which CordonedLogDirs has an
// effect.
const firstLevelWithCordons = 30

// Cordoned reports whether a broker takes no new replicas because all of its usable log directories are cordoned. known is
// false if the broker reports no usable directory.
//
// Normally the answer comes from DescribeLogDirs. The exception is a broker that started with cordoned.log.dirs=* in its
// config file and has no dynamic override. Such a broker is cordoned, and tells the controller so at startup, but
// DescribeLogDirs may not show the cordon. Kafka updates that response only after a dynamic config has changed one of the
// broker's settings (DynamicLogConfig in DynamicBrokerConfig.scala). If all dynamic configs equal the values in the file, no
// such change happens at startup. This was observed with Kafka 4.3.1.
func (c Cluster) Cordoned(id int32) (cordoned, known bool) {
	dirs, _ := c.LogDirs[id].Get()
	cordoned = true
	for _, d := range dirs {
		if !d.Offline {
			known = true
			cordoned = cordoned && d.Cordoned
		}
	}
	return known && (cordoned || c.isCordonedByConfigFile(id)), known
}

// isCordonedByConfigFile reports whether a broker is cordoned by "*" in its config file, without a dynamic value that
// overrides it.
func (c Cluster) isCordonedByConfigFile(id int32) bool {
	features, _ := c.Features.Get()
	config, _ := c.Configs[id].Get()
	entry := config[CordonedLogDirs]
	static, _ := entry.Synonym(CordonedLogDirs, SourceStatic)
	supportsCordons := features.Cordons() // true if the metadata version is 4.3-IV0 or later
	changeIsPending := entry.Awaited      // Sluice has just changed the config, and the broker does not report the change yet
	return supportsCordons && entry.Value == "*" && static == "*" && !changeIsPending
}

// Cordons reports whether the metadata version supports cordoned log directories. Below that version, brokers refuse to set or
// delete the config, and a value in the config file has no effect yet.
func (f Features) Cordons() bool { return f.MetadataLevel >= firstLevelWithCordons }
