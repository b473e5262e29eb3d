// Package harness provides a production-like environment for the demo and the tests: a real API server with the rendered chart
// installed, and the real binary running under the chart's own roles. It does not depend on package testing.
package harness
