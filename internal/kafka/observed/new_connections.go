package observed

import (
	"crypto/x509"
	"time"
)

// ProbeInterval is how often the operator tries a new connection to a cluster that accepted the last one. Kafka checks
// certificates and credentials only when a connection opens, so the open connections do not show that they have become invalid.
const ProbeInterval = 2 * time.Minute

// Listener is a port of a broker.
type Listener struct{ Broker, Port int32 }

// Certificates has, for each TLS listener that answered, the certificate with which its chain expires.
type Certificates map[Listener]*x509.Certificate
