// Package nodepool assigns node IDs to the nodes of pools, and reads the lists of IDs in
// annotations.
package nodepool
