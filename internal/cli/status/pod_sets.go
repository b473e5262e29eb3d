package status

import (
	"context"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/conditions"
	"github.com/sluice-kafka/sluice/internal/words"
)

func (c *cluster) queryForPodSets() Query {
	labels := map[string]string{apiv1.LabelCluster: c.name, apiv1.LabelKind: apiv1.KindKafka}
	return Query{Resource: "strimzipodsets", Namespace: c.namespace, Labels: labels}
}

// readPodSetErrors finds out why Strimzi cannot create the missing pods. Whole StrimziPodSets are read only then, because they
// contain the spec of each pod.
func (c *cluster) readPodSetErrors(ctx context.Context, r *reader) {
	list := &unstructured.UnstructuredList{}
	list.SetAPIVersion(apiv1.GroupStrimziPodSet + "/v1")
	list.SetKind(apiv1.KindStrimziPodSet + "List")
	if len(c.PodSets) == 0 || len(c.pods.missing) == 0 || !r.list(ctx, c.queryForPodSets(), list) {
		return
	}
	for _, set := range list.Items {
		var parsed struct {
			Status struct {
				Conditions []apiv1.Condition `json:"conditions"`
			} `json:"status"`
		}
		err := runtime.DefaultUnstructuredConverter.FromUnstructured(set.Object, &parsed)
		// StrimziPodSetController adds this condition only to the status of a failed reconciliation.
		failure := conditions.Find(parsed.Status.Conditions, "Error")
		pods := slices.DeleteFunc(slices.Clone(c.pods.missing), func(pod string) bool { return pod[:strings.LastIndex(pod, "-")] != set.GetName() })
		if err != nil || failure.Type == "" || len(pods) == 0 {
			continue
		}
		item := itemFromCondition(failure)
		// Strimzi's Kubernetes client ends its error with a dump of the response, which repeats the message.
		message, _, _ := strings.Cut(item.Message, " Received status: ")
		item.Reason, item.Object, item.Pods = "PodNotCreated", apiv1.KindStrimziPodSet+"/"+set.GetName(), pods
		item.Message = "Strimzi cannot create " + words.NounWithNames("pod", pods, words.DefaultListLimit) + ": " + message
		item.Next = []Step{c.step("Correct what the error names. To read all of it:",
			"get", "strimzipodset", set.GetName(), "-o", "jsonpath={.status.conditions[*].message}")}
		c.pods.podSetErrors = append(c.pods.podSetErrors, item)
	}
}
