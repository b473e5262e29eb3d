package replicationfactor

import (
	"encoding/json"
	"testing"

	"github.com/sluice-kafka/sluice/test/stored"
)

// The record has the names of the fields of cruiseControlBatch and of cruisecontrol.Location.
func TestStoredCruiseControlRequestFromAnEarlierSluiceVersionKeepsEveryField(t *testing.T) {
	data := stored.Second.File(t, "copying-cruise-control.json")
	d := &cruiseControlBatch{}
	if err := json.Unmarshal(data, d); err != nil {
		t.Fatal(err)
	}
	stored.WantKept(t, data, d)
}
