// Package templating turns templated volumes into the volumes of one node, by replacing the placeholders {nodeId} and
// {nodePodName}. It has no side effects, and is shared by the cluster controller, the pod webhook and the validation rules.
package templating
