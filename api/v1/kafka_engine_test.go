package v1

import (
	"strings"
	"testing"
)

func TestEngineForReplicationFactorChangesDependsOnTheKafkasAnnotationsAndSpec(t *testing.T) {
	t.Parallel()
	deployed := &CruiseControlSpec{}
	for name, tc := range map[string]struct {
		spec                       *CruiseControlSpec
		managed, engine, url, want string
	}{
		"by default":                        {want: EngineBuiltin},
		"beside Strimzi's Cruise Control":   {spec: deployed},
		"with its URL":                      {spec: deployed, url: "http://cc", want: EngineCruiseControl},
		"builtin by annotation":             {spec: deployed, engine: EngineBuiltin, want: EngineBuiltin},
		"Sluice deploys no Cruise Control":  {spec: deployed, managed: "true", want: EngineBuiltin},
		"Cruise Control without a URL":      {managed: "true", engine: EngineCruiseControl},
		"an unknown engine":                 {engine: "built-in"},
		"the URL wins":                      {engine: EngineBuiltin, url: "http://cc", want: EngineCruiseControl},
		"a bad URL does not select builtin": {managed: "true", url: "?", want: EngineCruiseControl},
	} {
		k := &Kafka{Spec: KafkaSpec{CruiseControl: tc.spec}}
		k.Annotations = map[string]string{AnnotationSluiceManaged: tc.managed, AnnotationRebalanceEngine: tc.engine, AnnotationCruiseControlURL: tc.url}
		if got := k.TopicsEngine(); got != tc.want {
			t.Errorf("%s: got %q, want %q", name, got, tc.want)
		}
	}
}

func TestParseCruiseControlURLAcceptsOnlyAServiceInTheKafkasNamespace(t *testing.T) {
	t.Parallel()
	for _, text := range []string{
		"http://cc", "https://cc:65535/", "http://cc.kafka", "http://cc.kafka.svc:9090", "https://cc.kafka.svc.cluster.local:9090/kafkacruisecontrol",
	} {
		for _, namespace := range []string{"kafka", ""} {
			if service, err := ParseCruiseControlURL(text, namespace); err != nil || service != "cc" {
				t.Errorf("%s in namespace %q: got %q, %v", text, namespace, service, err)
			}
		}
	}
	for want, texts := range map[string][]string{
		"must be the URL of a Service": {
			"", "cc:9090", "ftp://cc", "http://me:hunter2@cc", "http://cc?password=hunter2", "http://cc#a", "http://cc/../a", "http://cc/%2e", "http://cc\n",
			"http://169.254.169.254", "http://[::1]", "http://cc.kafka.example.com", "http://cc/" + strings.Repeat("a", maxURLLength),
		},
		"namespace kafka, not in other": {"http://cc.other", "http://cc.other.svc.kafka"},
		"port from 1 to 65535":          {"http://cc:0", "http://cc:65536"},
	} {
		for _, text := range texts {
			if _, err := ParseCruiseControlURL(text, "kafka"); err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "hunter2") {
				t.Errorf("%q: got %v, want %q without the password", text, err, want)
			}
		}
	}
}
