package e2e

const ruleTopicProtectionLifted = "topic-protection-lifted"

// isWarnedBy fails the test unless the command succeeded, and named the rule.
func (c *cluster) isWarnedBy(o outcome, rule string) {
	c.t.Helper()
	c.succeeds(o)
	if !o.names(rule) {
		c.t.Errorf("the command showed no warning of %s", rule)
	}
}

func (c *cluster) liftingAProtectionWithKubectlWarns() {
	audit := declaredTopic{name: "audit", annotations: policyProtect}
	c.declare(audit)
	c.fillTopics(0, audit)
	c.isWarnedBy(c.kubectlWith(nil, "annotate", "kafkatopic", audit.name, "sluice.dev/deletion-policy-"), ruleTopicProtectionLifted)

	c.declare(audit)
	c.isWarnedBy(c.applyFile(declaredTopic{name: audit.name, config: "max.message.bytes: 2000000"}), ruleTopicProtectionLifted)

	c.declare(audit)
	c.succeeds(c.kubectlWith(nil, "annotate", "kafkatopic", audit.name, "strimzi.io/managed=false"))
	c.isWarnedBy(c.deleteFile(audit), ruleTopicProtectionLifted)
	c.awaitDeletionOf(audit)
	c.haveAllRecords(audit)
}

func (c *cluster) rollbackThatLiftsAProtectionWarns(h helmVersion) {
	release := h.name + "-audit"
	c.succeeds(c.runHelm(h, "install", release, c.chartOf(fileOf(declaredTopic{name: release}))))
	c.succeeds(c.runHelm(h, "upgrade", release, c.chartOf(fileOf(declaredTopic{name: release, annotations: policyProtect}))))
	c.isWarnedBy(c.runHelm(h, "rollback", release, "1"), ruleTopicProtectionLifted)
	c.retire(declaredTopic{name: release})
}
