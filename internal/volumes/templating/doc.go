// Package templating expands templated volumes for one node. It has no side effects, and is shared by the cluster
// controller, the pod webhook and the validation rules.
package templating
