package transport

import (
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"sync"
)

const (
	// maxAnswer is the maximum size in bytes of a response from brokers that a tenant controls, and that the operator
	// therefore does not trust. The configs of 10,000 topics take about 15 MB, as does the metadata of 400,000 partitions. A
	// decoded response takes up to five times its encoded size.
	maxAnswer = 24 << 20
	// MaxBrokers is the maximum number of brokers in a tenant's cluster, because franz-go keeps several hundred bytes for
	// each broker that a response lists.
	MaxBrokers = 10_000
)

// metadataKey is the API key of the Metadata request.
const metadataKey = 3

// boundedConn refuses answers that would need too much memory, before they are read. It sits above TLS, so it sees requests and
// responses in plaintext.
type boundedConn struct {
	net.Conn
	// metadata has the versions of the Metadata requests under way, by correlation ID.
	metadata sync.Map
	// head is the start of the current response, which was read ahead. left is the number of bytes that follow it.
	head []byte
	left int
}

// Write implements net.Conn. franz-go writes one request at a time: its length, API key,
// version and correlation ID come first.
func (c *boundedConn) Write(p []byte) (int, error) {
	if len(p) >= 12 && binary.BigEndian.Uint16(p[4:]) == metadataKey {
		c.metadata.Store(binary.BigEndian.Uint32(p[8:]), binary.BigEndian.Uint16(p[6:]))
	}
	return c.Conn.Write(p)
}

// Read implements net.Conn.
func (c *boundedConn) Read(p []byte) (int, error) {
	if len(c.head) == 0 && c.left == 0 {
		if err := c.begin(); err != nil {
			return 0, err
		}
	}
	if len(c.head) > 0 {
		n := copy(p, c.head)
		c.head = c.head[n:]
		return n, nil
	}
	n, err := c.Conn.Read(p[:min(len(p), c.left)])
	c.left -= n
	return n, err
}

// begin reads ahead at the start of a response, and refuses the response if it is too large or lists too many brokers.
func (c *boundedConn) begin() error {
	var start [4 + 14]byte
	if _, err := io.ReadFull(c.Conn, start[:4]); err != nil {
		return err
	}
	size := binary.BigEndian.Uint32(start[:])
	if size > maxAnswer {
		return fmt.Errorf("%w: a broker's answer has %d bytes, more than %d: check that the listener belongs to Kafka", ErrNotAnswered, size, maxAnswer)
	}
	shown := start[4 : 4+min(int(size), len(start)-4)]
	if _, err := io.ReadFull(c.Conn, shown); err != nil {
		return err
	}
	if len(shown) >= 4 {
		if version, ok := c.metadata.LoadAndDelete(binary.BigEndian.Uint32(shown)); ok && brokersIn(shown[4:], version.(uint16)) > MaxBrokers {
			return fmt.Errorf("%w: a broker lists more than %d brokers", ErrNotAnswered, MaxBrokers)
		}
	}
	c.head, c.left = start[:4+len(shown)], int(size)-len(shown)
	return nil
}

// brokersIn returns the number of brokers in a Metadata answer (MetadataResponse.json of Kafka), from
// its start after the correlation ID. For an invalid answer it returns more than MaxBrokers.
func brokersIn(answer []byte, version uint16) uint64 {
	const unreadable = MaxBrokers + 1
	flexible := version >= 9
	if flexible {
		// Kafka sends no tagged fields in the response header, so their count must be zero.
		if len(answer) == 0 || answer[0] != 0 {
			return unreadable
		}
		answer = answer[1:]
	}
	if version >= 3 { // skip the field ThrottleTimeMs
		answer = answer[min(4, len(answer)):]
	}
	if flexible {
		n, read := binary.Uvarint(answer)
		if read <= 0 {
			return unreadable
		}
		return max(n, 1) - 1
	}
	if len(answer) < 4 {
		return unreadable
	}
	return uint64(binary.BigEndian.Uint32(answer))
}
