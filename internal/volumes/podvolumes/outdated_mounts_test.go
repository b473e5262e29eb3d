package podvolumes

import (
	"testing"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

func TestPodFromAStaleStrimziPodSetGetsTheVolumeMountsOfTheCurrentTemplate(t *testing.T) {
	renamed := corev1.VolumeMount{Name: "keys", MountPath: "/mnt/creds", ReadOnly: true}
	changed := func(o Owners, mounts ...corev1.VolumeMount) Owners {
		o.Pool.Generation, o.Pool.Status.ObservedGeneration = 3, 2
		o.Pool.Spec.Template = &apiv1.KafkaTemplate{KafkaContainer: &apiv1.ContainerTemplate{VolumeMounts: mounts}}
		return o
	}
	with := func(o Owners, change func(Owners)) Owners {
		change(o)
		return o
	}
	inInit := brokerPod(nil)
	inInit.Spec.InitContainers = []corev1.Container{{Name: "kafka-init", VolumeMounts: []corev1.VolumeMount{{Name: "creds", MountPath: "/mnt/creds"}}}}
	foreign := brokerPod([]string{"creds"})
	foreign.Spec.Containers[0].VolumeMounts[0].MountPath = "/vault"

	tests := map[string]struct {
		pod    *corev1.Pod
		owners Owners
		// want is nil if the pod is left to the API server, which refuses it.
		want []OutdatedMount
	}{
		"a removed mount is left out": {
			brokerPod([]string{"keys", "creds"}), changed(owners(templatedSecret("keys", "k"))), []OutdatedMount{{Index: 1}},
		},
		"a renamed volume is mounted at the same path": {
			brokerPod([]string{"creds"}), changed(owners(templatedSecret("keys", "k")), renamed), []OutdatedMount{{Replacement: &renamed}},
		},
		"an init container has its own template": {
			inInit, changed(owners(templatedSecret("keys", "k")), renamed), []OutdatedMount{{Init: true}},
		},
		"a change of the Kafka counts, too": {
			brokerPod([]string{"creds"}), with(owners(), func(o Owners) { o.Kafka.Generation = 2 }), []OutdatedMount{{}},
		},
		"the path is not left empty if its new volume is not templated": {brokerPod([]string{"creds"}), changed(owners(), renamed), nil},
		"a mount that the owner still has is not left out": {
			brokerPod([]string{"creds", "gone"}), changed(owners(), corev1.VolumeMount{Name: "creds", MountPath: "/mnt/moved"}), nil,
		},
		"a mount that no template can have is not left out": {foreign, changed(owners()), nil},
		"owners that Strimzi has reconciled explain nothing": {
			brokerPod([]string{"creds"}), with(changed(owners()), func(o Owners) { o.Pool.Status.ObservedGeneration = 3 }), nil,
		},
		"new owners never had another mount": {brokerPod([]string{"creds"}), with(owners(), func(o Owners) { o.Pool.Generation = 1 }), nil},
		"an unreadable list may still have the volume": {
			brokerPod([]string{"creds"}),
			with(changed(owners()), func(o Owners) { o.Pool.Annotations = map[string]string{apiv1.AnnotationPodTemplatedVolumes: "{"} }), nil,
		},
		"a missing owner explains nothing": {brokerPod([]string{"creds"}), Owners{Pool: changed(owners()).Pool}, nil},
	}
	for name, tt := range tests {
		t.Run(name, func(t *testing.T) {
			plan, err := Decide(tt.pod, broker7, tt.owners)
			if err != nil {
				t.Fatal(err)
			}
			if diff := cmp.Diff(tt.want, plan.Outdated); diff != "" {
				t.Errorf("outdated mounts (-want +got):\n%s", diff)
			}
			if refused := len(plan.Dangling) > 0; refused != (tt.want == nil) {
				t.Errorf("dangling mounts are %v", plan.Dangling)
			}
		})
	}
}

func TestConnectOrMirrorMaker2PodFromAStaleStrimziPodSetGetsTheCurrentVolumeMounts(t *testing.T) {
	renamed := corev1.VolumeMount{Name: "keys", MountPath: "/mnt/creds"}
	spec := apiv1.ConnectSpec{Template: &apiv1.ConnectTemplate{
		Pod:              &apiv1.PodTemplate{TemplatedVolumes: []apiv1.TemplatedVolume{templatedSecret("keys", "k")}},
		ConnectContainer: &apiv1.ContainerTemplate{VolumeMounts: []corev1.VolumeMount{renamed}},
	}}
	o := Owners{Connect: &apiv1.KafkaConnect{Spec: spec}, MirrorMaker2: &apiv1.KafkaMirrorMaker2{Spec: spec}}
	o.Connect.Generation, o.MirrorMaker2.Generation = 2, 2
	for _, component := range []string{apiv1.ComponentKafkaConnect, apiv1.ComponentMirrorMaker2} {
		plan, err := Decide(brokerPod([]string{"creds"}), Identity{Component: component, Node: broker7.Node}, o)
		if diff := cmp.Diff([]OutdatedMount{{Replacement: &renamed}}, plan.Outdated); err != nil || diff != "" {
			t.Errorf("%s: %v, outdated mounts (-want +got):\n%s", component, err, diff)
		}
	}
}
