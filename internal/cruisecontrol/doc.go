// Package cruisecontrol is a client of Cruise Control's REST API. The server may be run by an untrusted tenant, so the client
// limits the size of responses and the time that it waits for them.
package cruisecontrol
