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
	// The field u is unknown in the object's own API version, but knownFields has the fields of both v1 and v1beta2. So if
	// knownFields lists u, the field exists only in the other API version. Under authentication and authorization, every such
	// field is a v1beta2 field that v1 removed.
	_, onlyInOtherVersion := u.knownFields[u.name]
	if onlyInOtherVersion && (u.location.name == "authentication" || u.location.name == "authorization") {
		return "type: custom" // for OAuth, Keycloak and OPA
	}
	return successors[u.name]
}
