package volumerestarts

import (
	"fmt"

	"github.com/sluice-kafka/sluice/internal/volumes/podvolumes"
)

// ReasonOverruled is the reason of Events for a volume that is used instead of a templated one.
const ReasonOverruled = "VolumesDiffer"

func overruled(o Owner, own []*podState) []Note {
	pods := map[string][]*podState{}
	var order []podvolumes.Difference
	for _, v := range own {
		for _, d := range v.overruled {
			if pods[d.Desired.Name] == nil {
				order = append(order, d)
			}
			pods[d.Desired.Name] = append(pods[d.Desired.Name], v)
		}
	}
	var out []Note
	for _, d := range order {
		out = append(out, note(o, ReasonOverruled, d.Desired.Name, fmt.Sprintf(
			"Another volume of the same name is used instead of the templated one in %s. %s",
			names(pods[d.Desired.Name]), describe([]podvolumes.Difference{d}))))
	}
	return out
}
