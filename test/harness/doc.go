// Package harness runs what Sluice meets in production for the demo and the
// tests: a real API server, the rendered chart installed in it, and the real
// binary under the chart's own roles. Nothing here depends on package testing.
package harness
