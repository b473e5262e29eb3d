// Package topicplan decides what to do with a topic. Its functions are pure: from a
// resource and the observed topic they make a plan, with the reason for it.
package topicplan
