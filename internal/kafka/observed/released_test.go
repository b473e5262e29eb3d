package observed_test

import (
	"strings"
	"testing"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/test/stored"
)

// The file has only the name, because Kafka hides the value of a broker config that it does not know.
func TestBrokerDemotedByAnEarlierSluiceReleaseStaysDemoted(t *testing.T) {
	name := strings.TrimSpace(string(stored.Third.File(t, "demoted-broker-config")))
	config := observed.Config{name: {Sensitive: true}}
	if !config.Demotes(1) || config.Demotes(0) {
		t.Errorf("%s does not demote exactly broker 1", name)
	}
	if removed := observed.DemotionConfigName(1); removed != name {
		t.Errorf("a promotion removes %s, and leaves %s", removed, name)
	}
}
