package kafka

import (
	"bufio"
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"strconv"
	"strings"
	"sync"
)

// noNode is the source of a connection from a client.
const noNode = -1

// network has a proxy in front of each controller, and drops the bytes of nodes that are cut off.
//
// A proxy for each pair of nodes would not do: a leader tells the other nodes its advertised address (KIP-853), which
// they prefer to their own controller.quorum.voters. So each controller advertises its proxy, and the proxy recognizes
// a node by its client ID.
type network struct {
	mutex     sync.Mutex
	listeners []net.Listener
	links     map[*link]bool
	cut       map[int32]bool
}

// link is a connection to a controller.
type link struct {
	from, to int32
	source   net.Conn
}

// listen returns the address of a new proxy for a controller.
func (w *network) listen(controller int32, address string) (string, error) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return "", fmt.Errorf("starting the proxy of kafka node %d: %w", controller, err)
	}
	w.mutex.Lock()
	defer w.mutex.Unlock()
	if w.listeners == nil {
		w.links, w.cut = map[*link]bool{}, map[int32]bool{}
	}
	w.listeners = append(w.listeners, listener)
	go func() {
		for {
			source, err := listener.Accept()
			if err != nil {
				return
			}
			go w.serve(source, controller, address)
		}
	}()
	return listener.Addr().String(), nil
}

func (w *network) serve(source net.Conn, controller int32, address string) {
	defer func() { _ = source.Close() }()
	requests := bufio.NewReader(source)
	from, err := sender(requests)
	if err != nil {
		return
	}
	target, err := net.Dial("tcp", address)
	if err != nil {
		return
	}
	defer func() { _ = target.Close() }()
	l := &link{from: from, to: controller, source: source}
	w.mutex.Lock()
	w.links[l] = true
	w.mutex.Unlock()
	go func() {
		w.forward(l, source, target)
		_ = source.Close()
	}()
	w.forward(l, target, requests)
	w.mutex.Lock()
	delete(w.links, l)
	w.mutex.Unlock()
}

// sender returns the node that sends the first request, without consuming it. A node's client ID is "raft-client-ID"
// for the metadata log (KafkaRaftManager), and its bare ID for all else (NodeToControllerChannelManager).
func sender(requests *bufio.Reader) (int32, error) {
	// The size, the API key, its version and the correlation ID precede the client ID and its length.
	const lengthAt, clientAt = 12, 14
	header, err := requests.Peek(clientAt)
	if err != nil {
		return noNode, err
	}
	length := max(0, int(int16(binary.BigEndian.Uint16(header[lengthAt:]))))
	if header, err = requests.Peek(clientAt + length); err != nil {
		return noNode, err
	}
	if id, err := strconv.ParseInt(strings.TrimPrefix(string(header[clientAt:]), "raft-client-"), 10, 32); err == nil {
		return int32(id), nil
	}
	return noNode, nil
}

// forward copies until either side fails. Like a firewall, it drops bytes without telling the sender.
func (w *network) forward(l *link, to io.Writer, from io.Reader) {
	buffer := make([]byte, 32<<10)
	for {
		n, err := from.Read(buffer)
		if err != nil {
			return
		}
		w.mutex.Lock()
		severed := w.severed(l)
		w.mutex.Unlock()
		if severed {
			continue
		}
		if _, err := to.Write(buffer[:n]); err != nil {
			return
		}
	}
}

// severed reports whether a link is cut off. The caller must hold the mutex. The broker of a combined node always reaches its own
// controller.
func (w *network) severed(l *link) bool {
	return l.from != noNode && l.from != l.to && (w.cut[l.from] || w.cut[l.to])
}

func (w *network) cutOff(id int32, cut bool) {
	w.mutex.Lock()
	defer w.mutex.Unlock()
	for l := range w.links {
		// A connection that may have lost bytes cannot be used again.
		if !cut && w.severed(l) && (l.from == id || l.to == id) {
			_ = l.source.Close()
		}
	}
	w.cut[id] = cut
}

func (w *network) close() {
	w.mutex.Lock()
	defer w.mutex.Unlock()
	for _, listener := range w.listeners {
		_ = listener.Close()
	}
	for l := range w.links {
		_ = l.source.Close()
	}
}
