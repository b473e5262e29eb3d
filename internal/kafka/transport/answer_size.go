package transport

import (
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"sync"
)

// The operator also connects to Kafka clusters that its users (tenants) control, and does not trust their brokers. This file
// limits the size of the responses from such brokers, so that a broker cannot make the operator run out of memory.

const (
	// maxResponseBytes is the maximum size of a response from an untrusted broker. For comparison, the configs of 10,000 topics
	// take about 15 MB, as does the metadata of 400,000 partitions. A decoded response takes up to five times its encoded size.
	maxResponseBytes = 24 << 20
	// MaxBrokers is the maximum number of brokers in a tenant's cluster, because franz-go keeps several hundred bytes for
	// each broker that a response lists.
	MaxBrokers = 10_000
)

// metadataAPIKey is the API key of the Metadata request.
const metadataAPIKey = 3

// sizeLimitedConn refuses responses that would need too much memory, before they are read. It wraps the TLS connection, if
// there is one, so it sees requests and responses in plaintext.
type sizeLimitedConn struct {
	net.Conn
	// metadataVersions maps the correlation ID of each in-flight Metadata request to the request's API version.
	metadataVersions sync.Map
	// readAhead has the first bytes of the current response, which were read for the checks but not yet returned by Read.
	readAhead []byte
	// remainingBytes is the number of bytes of the current response that follow readAhead.
	remainingBytes int
}

// Write implements net.Conn. It records the version of each Metadata request, which is needed to parse the response. franz-go
// writes one request at a time, which begins with its length (4 bytes), API key (2), API version (2) and correlation ID (4).
func (c *sizeLimitedConn) Write(p []byte) (int, error) {
	if len(p) >= 12 && binary.BigEndian.Uint16(p[4:]) == metadataAPIKey {
		c.metadataVersions.Store(binary.BigEndian.Uint32(p[8:]), binary.BigEndian.Uint16(p[6:]))
	}
	return c.Conn.Write(p)
}

// Read implements net.Conn.
func (c *sizeLimitedConn) Read(p []byte) (int, error) {
	if len(c.readAhead) == 0 && c.remainingBytes == 0 {
		if err := c.checkNextResponse(); err != nil {
			return 0, err
		}
	}
	if len(c.readAhead) > 0 {
		n := copy(p, c.readAhead)
		c.readAhead = c.readAhead[n:]
		return n, nil
	}
	n, err := c.Conn.Read(p[:min(len(p), c.remainingBytes)])
	c.remainingBytes -= n
	return n, err
}

// checkNextResponse reads ahead at the start of a response, and refuses the response if it is too large or lists too many
// brokers.
func (c *sizeLimitedConn) checkNextResponse() error {
	// The length takes 4 bytes. The number of brokers is within the next 14: the correlation ID (4), the header's tagged fields
	// (1), ThrottleTimeMs (4) and the number itself (up to 5).
	var start [4 + 14]byte
	if _, err := io.ReadFull(c.Conn, start[:4]); err != nil {
		return err
	}
	size := binary.BigEndian.Uint32(start[:])
	if size > maxResponseBytes {
		return fmt.Errorf("%w: a broker's answer has %d bytes, more than %d: check that the listener belongs to Kafka",
			ErrUnusableResponse, size, maxResponseBytes)
	}
	bodyStart := start[4 : 4+min(int(size), len(start)-4)]
	if _, err := io.ReadFull(c.Conn, bodyStart); err != nil {
		return err
	}
	if len(bodyStart) >= 4 {
		if version, ok := c.metadataVersions.LoadAndDelete(binary.BigEndian.Uint32(bodyStart)); ok &&
			countBrokers(bodyStart[4:], version.(uint16)) > MaxBrokers {
			return fmt.Errorf("%w: a broker lists more than %d brokers", ErrUnusableResponse, MaxBrokers)
		}
	}
	c.readAhead, c.remainingBytes = start[:4+len(bodyStart)], int(size)-len(bodyStart)
	return nil
}

// countBrokers returns the number of brokers in a Metadata response (MetadataResponse.json of Kafka). response has the bytes
// that follow the correlation ID. For an invalid response, the result is greater than MaxBrokers.
func countBrokers(response []byte, version uint16) uint64 {
	const invalidResponseCount = MaxBrokers + 1
	// From version 9 on, Metadata uses the "flexible" encoding, with tagged fields and compact arrays (KIP-482).
	flexible := version >= 9
	if flexible {
		// Kafka sends no tagged fields in the response header, so their count must be zero.
		if len(response) == 0 || response[0] != 0 {
			return invalidResponseCount
		}
		response = response[1:]
	}
	if version >= 3 { // skip the field ThrottleTimeMs
		response = response[min(4, len(response)):]
	}
	if flexible {
		n, bytesRead := binary.Uvarint(response)
		if bytesRead <= 0 {
			return invalidResponseCount
		}
		return max(n, 1) - 1 // a compact array stores its length plus one, and zero for null
	}
	if len(response) < 4 {
		return invalidResponseCount
	}
	return uint64(binary.BigEndian.Uint32(response))
}
