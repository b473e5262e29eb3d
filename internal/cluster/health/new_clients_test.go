package health

import (
	"crypto/x509"
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

func TestHealthReportsWhatANewClientWouldMeet(t *testing.T) {
	const day = 24 * time.Hour
	now := time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC)
	serves := func(broker int32, lifetime, left time.Duration) change {
		return func(c *Cluster) {
			c.NewClients.Certificates[observed.Listener{Broker: broker, Port: 9093}] = &x509.Certificate{NotBefore: now.Add(left - lifetime), NotAfter: now.Add(left)}
		}
	}
	renewsLate := func(c *Cluster) { c.NewClients.RenewBefore = 4 * day }
	refuses := func(c *Cluster) { c.NewClients.Connections = map[int32]error{0: nil, 4: errors.New("refused")} }
	needs := func(brokers int) change { return func(c *Cluster) { c.offsetsFactor = brokers } }
	hidesFactor := func(c *Cluster) { c.offsetsFactorErr = observed.ErrAuthorization }
	cordoned := func(brokers ...int32) change {
		return func(c *Cluster) {
			for _, id := range brokers {
				dirs, _ := c.LogDirs[id].Get()
				dirs[0].Cordoned = true
			}
		}
	}
	for name, tc := range map[string]struct {
		changes []change
		state   State
		kinds   []Kind
	}{
		"Strimzi renews in a weekly window": {[]change{serves(0, 365*day, 23*day)}, Healthy, nil},
		"cert-manager renews every day":     {[]change{serves(0, day, 7*time.Hour)}, Healthy, nil},
		"a late renewal is configured":      {[]change{serves(0, 365*day, 3*day), renewsLate}, Healthy, nil},
		"that renewal is overdue":           {[]change{serves(0, 365*day, day), renewsLate}, Healthy, []Kind{CertificatesExpiring}},
		"one broker is overdue":             {[]change{serves(0, 365*day, 300*day), serves(5, 365*day, 13*day)}, Healthy, []Kind{CertificatesExpiring}},
		"one has expired, and one will":     {[]change{serves(1, day, time.Hour), serves(2, day, -time.Second)}, Unavailable, []Kind{CertificatesExpired, CertificatesExpiring}},
		"a broker refuses new connections":  {[]change{refuses}, Unknown, []Kind{NewConnectionsFail}},
		"that broker is restarting":         {[]change{refuses, silent(4)}, Unknown, []Kind{BrokersNotAnswering}},
		"the offsets topic fits":            {[]change{needs(6), down(5)}, Healthy, nil},
		"it needs another broker":           {[]change{needs(7)}, Unavailable, []Kind{OffsetsTopicNotCreatable}},
		"it needs a cordoned broker":        {[]change{needs(6), cordoned(5)}, Unavailable, []Kind{OffsetsTopicNotCreatable}},
		"its factor is hidden":              {[]change{hidesFactor}, Healthy, nil},
		"and the default would not fit":     {[]change{hidesFactor, cordoned(2, 3, 4, 5)}, Unknown, []Kind{UnknownOffsetsTopic}},
	} {
		t.Run(name, func(t *testing.T) {
			probed := func(c *Cluster) { c.NewClients = NewClients{At: now, Certificates: observed.Certificates{}} }
			report := changed(append([]change{probed}, tc.changes...)).Judge()
			record := Record{}.Next(report.Findings(), now)
			var kinds []Kind
			for _, p := range record.Problems {
				kinds = append(kinds, p.Kind)
			}
			if record.State != tc.state || !slices.Equal(kinds, tc.kinds) {
				t.Errorf("got %+v", record)
			}
			if decisive := slices.Concat(report.Broken, report.Risks, report.Unknown); tc.state == Healthy && len(decisive) > 0 {
				t.Errorf("the exit code of sluice check would change: %+v", decisive)
			}
		})
	}
}
