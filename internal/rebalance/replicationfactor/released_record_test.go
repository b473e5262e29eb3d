package replicationfactor

import (
	"encoding/json"
	"testing"

	"github.com/sluice-kafka/sluice/test/stored"
)

// The record has the names of the fields of delegation and of cruisecontrol.Location.
func TestStoredCruiseControlRequestFromAnEarlierSluiceVersionKeepsEveryField(t *testing.T) {
	data := stored.Second.File(t, "copying-cruise-control.json")
	d := &delegation{}
	if err := json.Unmarshal(data, d); err != nil {
		t.Fatal(err)
	}
	stored.WantKept(t, data, d)
}
