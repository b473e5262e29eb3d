package volumes

import (
	"fmt"
	"strings"

	"k8s.io/apimachinery/pkg/util/validation/field"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

var templatedVolumeClaimShared = rule.Rule[pods]{
	Name:    "templated-volume-claim-shared",
	Summary: "All nodes share one PersistentVolumeClaim, because its name has no placeholder.",
	Check:   checkTemplatedVolumeClaimShared,
}

func checkTemplatedVolumeClaimShared(p pods) []rule.Finding {
	if p.count <= 1 {
		return nil
	}
	return sharedPVCs(p.listPath, p.list, fmt.Sprintf("all %d nodes would share this one claim", p.count))
}

var kafkaTemplatedVolumeClaimShared = rule.Rule[kafkaJoin]{
	Name:    "join-templated-volume-claim-shared",
	Summary: "All nodes of the node pools share one PersistentVolumeClaim, because its name has no placeholder.",
	Check:   checkKafkaTemplatedVolumeClaimShared,
}

func checkKafkaTemplatedVolumeClaimShared(j kafkaJoin) []rule.Finding {
	var count int64
	for _, c := range j.all {
		if c.kafkaList {
			count += poolCount(c.pool)
		}
	}
	if count <= 1 {
		return nil
	}
	found := sharedPVCs(j.listPath(), j.list.Volumes, fmt.Sprintf("all %d nodes of the pools that use it would share this one claim", count))
	for i := range found {
		found[i].Joining = true
	}
	return found
}

var poolTemplatedVolumeClaimShared = rule.Rule[poolJoin]{
	Name:  "join-templated-volume-claim-shared",
	Check: checkPoolTemplatedVolumeClaimShared,
}

func checkPoolTemplatedVolumeClaimShared(j poolJoin) []rule.Finding {
	if j.kafka == nil || !j.kafkaList || j.unreadable || j.err != nil || poolCount(j.pool) <= 1 {
		return nil
	}
	var found []rule.Finding
	for _, s := range sharedPVCs(field.NewPath(j.list.Path), j.list.Volumes, fmt.Sprintf("all %d nodes would share this one claim", poolCount(j.pool))) {
		found = append(found, rule.Finding{
			Joining: true, Path: field.NewPath("spec", "replicas"), Element: s.Element, Value: s.Value,
			Message: fmt.Sprintf("%s of Kafka %s: %s", s.Path, j.kafka.Name, s.Message),
		})
	}
	return found
}

func sharedPVCs(listPath *field.Path, list []apiv1.TemplatedVolume, what string) []rule.Finding {
	var found []rule.Finding
	for i, v := range list {
		if v.PersistentVolumeClaim == nil || v.PersistentVolumeClaim.ClaimName == "" || strings.Contains(v.PersistentVolumeClaim.ClaimName, "{") {
			continue
		}
		found = append(found, rule.Finding{
			Path:    listPath.Index(i).Child("persistentVolumeClaim", "claimName"),
			Element: v.Name, Value: v.PersistentVolumeClaim.ClaimName,
			Message: what + ": add {nodeId} or {nodePodName} to its name, or move the volume to template.pod.volumes if this is intended",
		})
	}
	return found
}
