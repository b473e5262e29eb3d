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
func (u unknownField) successor() string {
	// knownFields covers both API versions, so an unknown field that is listed there belongs to the other version.
	_, removed := u.knownFields[u.name]
	if removed && (u.location.name == "authentication" || u.location.name == "authorization") {
		return "type: custom" // for OAuth, Keycloak and OPA
	}
	return successors[u.name]
}
