package volumerestarts

import (
	"fmt"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

// ReasonWait is the reason of Events for pods that need a restart which Sluice does not trigger.
const ReasonWait = "VolumesWaitForRestart"

func waiting(o Owner, own []*podState) []Note {
	var asked, crashed []*podState
	for _, v := range own {
		switch {
		case v.state != drifted:
		case !v.consent:
			asked = append(asked, v)
		case v.life == unready:
			crashed = append(crashed, v)
		}
	}
	var out []Note
	if len(asked) > 0 {
		out = append(out, note(o, ReasonWait, "", fmt.Sprintf(
			"%s must be restarted to get the templated volumes: restart it, or annotate this %s with %s: \"true\" to let Sluice do it. %s",
			names(asked), o.Kind, apiv1.AnnotationRollVolumes, describe(asked[0].drift))))
	}
	if len(crashed) > 0 {
		out = append(out, note(o, ReasonWait, "unready", fmt.Sprintf(
			"%s must be restarted to get the templated volumes, but is not ready: Sluice restarts it once it is ready; to restart it now, delete it. %s",
			names(crashed), describe(crashed[0].drift))))
	}
	return out
}
