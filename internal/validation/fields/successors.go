package fields

// successors names the replacement for each field that API version v1 removed, or that users copy from Kubernetes' own resources.
var successors = map[string]string{
	"additionalKanikoOptions":       "additionalBuildOptions",
	"clusters":                      "spec.target and spec.mirrors[].source",
	"connectCluster":                "spec.target",
	"externalConfiguration":         "template.connectContainer.env and template.pod.volumes",
	"groupsBlacklistPattern":        "groupsExcludePattern",
	"nodeSelector":                  "affinity",
	"pause":                         "state: paused",
	"reconciliationIntervalSeconds": "reconciliationIntervalMs",
	"sourceCluster":                 "source",
	"targetCluster":                 "spec.target",
	"topicsBlacklistPattern":        "topicsExcludePattern",
}

// successor returns what to use instead of an unknown field, or "".
func (u unknown) successor() string {
	_, removed := u.known[u.name]
	if removed && (u.place.name == "authentication" || u.place.name == "authorization") {
		return "type: custom" // for OAuth, Keycloak and OPA
	}
	return successors[u.name]
}
