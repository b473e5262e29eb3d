package volumerestarts

import (
	"strings"
	"testing"
	"unicode/utf8"

	corev1 "k8s.io/api/core/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

func TestWarningsExplainWhyPodsLackTheirTemplatedVolumes(t *testing.T) {
	tests := map[string]struct {
		cluster *Cluster
		// want has the owner, the reason and parts of the text of each note.
		want [][]string
	}{
		"a converged cluster": {cluster(upToDatePod(0)), nil},
		"a drift that is being fixed needs no event": {
			cluster(driftedPod(0), driftedPod(1)), nil,
		},
		"pods that wait, with both versions": {
			cluster(driftedPod(0), driftedPod(1), upToDatePod(2)).edit(inField),
			[][]string{{"Kafka c", ReasonVolumesWaitForRestart, "Pods c-brokers-0, c-brokers-1 must be restarted", `annotate this Kafka with sluice.dev/roll-volumes: "true"`,
				`Volume "creds" is {"secret":{"secretName":"old"}}, the template says {"secret":{"secretName":"creds-0"}}`}},
		},
		"a field that Strimzi has not read yet": {
			cluster(driftedPod(0)).edit(inField).edit(func(c *Cluster) { c.Owners.Kafka.Generation++ }), nil,
		},
		"a pod that Strimzi will replace": {cluster(driftedPod(0, ofOlderRevision)).edit(inField), nil},
		"pods that crash": {
			cluster(driftedPod(0, crashes)), [][]string{{"Kafka c", ReasonVolumesWaitForRestart, "Pod c-brokers-0 must be restarted", "is not ready", "delete it"}},
		},
		"a restart that did not help": {
			cluster(driftedPod(0, recreated), driftedPod(1)).remember(kafkaC, recordOfRestarts("c-brokers-0")),
			[][]string{{"Kafka c", ReasonVolumesRestartStopped, "Pod c-brokers-0 was restarted and still lacks", "sluice.dev/volume-restarts", `"old"`, `"creds-0"`}},
		},
		"a record that cannot be read": {
			cluster(upToDatePod(0)).edit(func(c *Cluster) { annotate(c.Owners.Kafka, apiv1.AnnotationVolumeRestarts, "{") }),
			[][]string{{"Kafka c", ReasonVolumesRestartStopped, "is not a record of restarts", "remove the annotation"}},
		},
		"the creator's own volume, where it differs": {
			cluster(driftedPod(0), upToDatePod(1)).edit(func(c *Cluster) {
				for _, p := range c.Pods {
					p.DesiredPod.Spec.Volumes = []corev1.Volume{secretVolume("creds", "creds-1")}
				}
			}),
			[][]string{{"Kafka c", ReasonVolumesDiffer, "Another volume of the same name is used", "in Pod c-brokers-0.", `is {"secret":{"secretName":"creds-1"}}, the template says {"secret":{"secretName":"creds-0"}}`}},
		},
		"the creator's own volume, while it may not have read the template": {
			cluster(upToDatePod(0)).edit(func(c *Cluster) {
				c.Pods[0].DesiredPod.Spec.Volumes = []corev1.Volume{secretVolume("creds", "creds-1")}
				c.Pools["brokers"].Generation++
			}), nil,
		},
		"a list that cannot be read": {
			cluster(driftedPod(0)).edit(func(c *Cluster) { annotate(c.Owners.Kafka, apiv1.AnnotationPodTemplatedVolumes, "{") }),
			[][]string{{"Kafka c", ReasonVolumesUnknown, "c-brokers-0 cannot be checked", "is not a list of templated volumes"}},
		},
		"pods that would be refused": {
			cluster(upToDatePod(0, func(p *Pod) { p.DesiredPod.Spec.Containers[0].VolumeMounts[0].Name = "nobody's" })),
			[][]string{{"Kafka c", ReasonVolumesUnknown, "a new pod would be refused", `"nobody's" of container kafka`}},
		},
		"an entry that cannot be read": {
			cluster(upToDatePod(0, withUnreadableEntry)), [][]string{{"Kafka c", ReasonVolumesUnknown, "c-brokers-0", "its entry in the StrimziPodSet cannot be read"}},
		},
		"the list of a pool is the pool's affair": {
			cluster(driftedPod(0)).edit(func(c *Cluster) {
				annotate(c.Pools["brokers"], apiv1.AnnotationPodTemplatedVolumes, list)
				rollPool("false")(c)
			}),
			[][]string{{"KafkaNodePool brokers", ReasonVolumesWaitForRestart, "annotate this KafkaNodePool"}},
		},
		"where admission is off": {
			cluster(driftedPod(0)).edit(inField).edit(func(c *Cluster) { c.AdmissionDisabled = true }), nil,
		},
	}
	for name, tc := range tests {
		t.Run(name, func(t *testing.T) {
			got := Decide(tc.cluster).Warnings
			if len(got) != len(tc.want) {
				t.Fatalf("%d notes, want %d: %v", len(got), len(tc.want), got)
			}
			for i, n := range got {
				if owner := n.Owner.Kind + " " + n.Owner.Name; owner != tc.want[i][0] || n.Reason != tc.want[i][1] {
					t.Errorf("note on %s for %s, want %v", owner, n.Reason, tc.want[i][:2])
				}
				for _, part := range tc.want[i][2:] {
					if !strings.Contains(n.Message, part) {
						t.Errorf("%q does not say %q", n.Message, part)
					}
				}
			}
		})
	}
}

func TestWarningsAboutVolumesFitIntoTheSizeLimitOfEvents(t *testing.T) {
	c := cluster()
	for n := range 40 {
		c.Pods = append(c.Pods, pod(n, strings.Repeat("é", 400)))
	}
	got := Decide(c.edit(inField)).Warnings
	if len(got) != 1 || len(got[0].Message) > 1024 || !utf8.ValidString(got[0].Message) {
		t.Fatalf("%d bytes: %v", len(got[0].Message), got)
	}
	for _, part := range []string{"c-brokers-4 and 35 more", "the template says"} {
		if !strings.Contains(got[0].Message, part) {
			t.Errorf("%q does not say %q", got[0].Message, part)
		}
	}
}
