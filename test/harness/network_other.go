//go:build !linux

package harness

import "errors"

var errNoNetworks = errors.New("network namespaces need Linux")

// Network is a network namespace, which only Linux has.
type Network struct{}

// NewNetwork fails.
func NewNetwork() (*Network, error) { return nil, errNoNetworks }

// Do fails.
func (*Network) Do(func() error) error { return errNoNetworks }

// Close does nothing.
func (*Network) Close() {}
