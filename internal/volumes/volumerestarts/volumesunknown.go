package volumerestarts

import "fmt"

// ReasonUnknown is the reason of Events for pods that cannot be checked.
const ReasonUnknown = "VolumesUnknown"

func undetermined(o Owner, own []*podState) []Note {
	pods := map[string][]*podState{}
	for _, v := range own {
		if v.fault != "" && v.life != missing && v.life != terminating {
			pods[v.fault] = append(pods[v.fault], v)
		}
	}
	var out []Note
	for _, fault := range sortedKeys(pods) {
		out = append(out, note(o, ReasonUnknown, fault, fmt.Sprintf(
			"The templated volumes of %s cannot be checked: %s", names(pods[fault]), fault)))
	}
	return out
}
