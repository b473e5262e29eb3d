package sequences

import (
	"cmp"
	"encoding/json"
	"strconv"
	"strings"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

// setFields changes the annotations and the configs of an object, and returns the configs.
func setFields(object metav1.Object, config apiv1.Config, fields Fields) apiv1.Config {
	annotations := Fields(object.GetAnnotations()).with(nil)
	if config == nil {
		config = apiv1.Config{}
	}
	for key, value := range fields {
		switch isAnnotation := strings.Contains(key, "/"); {
		case value == Removed:
			delete(annotations, key)
			delete(config, key)
		case isAnnotation:
			annotations[key] = value
		case strings.Contains(key, "."):
			config[key] = apiextensionsv1.JSON{Raw: []byte(strconv.Quote(value))}
		}
	}
	object.SetAnnotations(annotations)
	return config
}

// editTopic applies fields to a resource. Removing the cluster or the topic's name restores the original one.
func editTopic(t *apiv1.KafkaTopic, fields Fields, cluster, topic string) {
	t.Spec.Config = setFields(t, t.Spec.Config, fields)
	if value, set := fields[fieldCluster]; set {
		t.Labels = Fields{apiv1.LabelCluster: cmp.Or(strings.TrimPrefix(value, Removed), cluster)}
	}
	if value, set := fields[fieldTopicName]; set {
		t.Spec.TopicName = new(topic + strings.TrimPrefix(value, Removed))
	}
}

func editKafka(k *apiv1.Kafka, fields Fields) {
	k.Spec.Kafka.Config = setFields(k, k.Spec.Kafka.Config, fields)
	switch fields[fieldTopicOperator] {
	case "":
	case Removed:
		k.Spec.EntityOperator = nil
	default:
		k.Spec.EntityOperator = &apiv1.EntityOperatorSpec{TopicOperator: &apiextensionsv1.JSON{Raw: []byte("{}")}}
	}
}

func newKafka(namespace, name string, fields Fields) *apiv1.Kafka {
	k := &apiv1.Kafka{ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: name}}
	k.Spec.Kafka.Listeners = []apiv1.KafkaListener{{Name: "plain", Port: 9092, Type: apiv1.ListenerInternal}}
	editKafka(k, fields)
	return k
}

// textsOf reads the configs that setFields has written.
func textsOf(config apiv1.Config) Fields {
	texts := Fields{}
	for key, value := range config {
		var text string
		_ = json.Unmarshal(value.Raw, &text) // all values are strings
		texts[key] = text
	}
	return texts
}

func mainCondition(t *apiv1.KafkaTopic) apiv1.Condition {
	if len(t.Status.Conditions) == 0 {
		return apiv1.Condition{}
	}
	return t.Status.Conditions[0]
}

func isReady(t *apiv1.KafkaTopic) bool {
	c := mainCondition(t)
	return c.Type == apiv1.ConditionReady && c.Status == "True" && t.Status.ObservedGeneration == t.Generation
}
