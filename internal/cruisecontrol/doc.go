// Package cruisecontrol is a client of Cruise Control's REST API. The server may belong to a tenant, so its
// answers are limited in size and time.
package cruisecontrol
