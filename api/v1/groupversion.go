// Package v1 holds the Go types of Strimzi's API group kafka.strimzi.io, version v1. The types have only the fields that Sluice
// uses.
//
// The generated CRDs preserve fields that these types lack. An Update with one of these types would still drop such fields, so
// Sluice changes a user's resource only with patches.
//
// Numbers are int64 and times are strings, so that every value that the CRDs allow can be decoded. One resource that failed to
// decode would make listing all resources of its kind fail.
//
// +kubebuilder:object:generate=true
// +groupName=kafka.strimzi.io
package v1

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
)

// Group is the API group of all kinds in this package.
const Group = "kafka.strimzi.io"

// GroupVersion is the group and version of all kinds in this package.
var GroupVersion = schema.GroupVersion{Group: Group, Version: "v1"}

// AddToScheme registers all kinds of this package.
func AddToScheme(s *runtime.Scheme) error {
	s.AddKnownTypes(GroupVersion,
		&Kafka{}, &KafkaList{},
		&KafkaNodePool{}, &KafkaNodePoolList{},
		&KafkaTopic{}, &KafkaTopicList{},
		&KafkaRebalance{}, &KafkaRebalanceList{},
		&KafkaConnect{}, &KafkaConnectList{},
		&KafkaMirrorMaker2{}, &KafkaMirrorMaker2List{},
	)
	metav1.AddToGroupVersion(s, GroupVersion)
	return nil
}
