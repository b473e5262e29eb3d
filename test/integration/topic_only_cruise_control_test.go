package integration

import (
	"context"
	"fmt"
	"net"
	"net/http/httptest"
	"os"
	"path/filepath"

	"k8s.io/utils/ptr"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/test/cruisecontrol/stub"
	testkafka "github.com/sluice-kafka/sluice/test/kafka"
)

// topicOnlyWithCruiseControl changes a replication factor, with no more than Strimzi's Role.
func topicOnlyWithCruiseControl(e *topicOnlyEnv, authority *testkafka.Authority) {
	admin, _ := kafkaClient(e.T, e.kafka.Bootstrap())
	cc := &stub.Server{Kafka: admin, Username: secureUser, Password: securePassword}
	e.deploy(e.serveCruiseControl(cc, authority))
	if err := e.kube.Create(e.Context(), e.newTopic(0, apiv1.KafkaTopicSpec{Partitions: ptr.To[int64](1), Replicas: ptr.To[int64](1)})); err != nil {
		e.Fatal(err)
	}
	e.waitTopics(1, isReady)
	e.change(0, `{"spec":{"replicas":2}}`)
	e.until(func(context.Context) error {
		inSync, topic := e.details()[e.inKafka(0)].Partitions[0].ISR, e.get(0)
		if len(inSync) != 2 || topic.Status.ReplicasChange != nil {
			return fmt.Errorf("the replicas %v are in sync, and the topic says %+v", inSync, topic.Status.ReplicasChange)
		}
		return e.ready(0)
	})
	if n := cc.Executions(); n != 1 {
		e.Errorf("Cruise Control had %d executions, want one: %q", n, cc.Requests(""))
	}
	e.stop()
	e.checkRequests()
	e.checkWords("Starting only the topic controller")
}

// serveCruiseControl returns the variables that lead to the stub.
func (e *topicOnlyEnv) serveCruiseControl(cc *stub.Server, authority *testkafka.Authority) map[string]string {
	e.Helper()
	server := httptest.NewUnstartedServer(cc)
	e.Cleanup(server.Close)
	host, port, _ := net.SplitHostPort(server.Listener.Addr().String())
	var err error
	if server.TLS, err = authority.Server(testkafka.Subject{Name: "cruise-control", Hosts: []string{host}}); err != nil {
		e.Fatal(err)
	}
	server.StartTLS()
	file := func(content string) string {
		path := filepath.Join(e.TempDir(), "file")
		if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
			e.Fatal(err)
		}
		return path
	}
	return map[string]string{
		"STRIMZI_CRUISE_CONTROL_ENABLED":       "true",
		"STRIMZI_CRUISE_CONTROL_HOSTNAME":      host,
		"STRIMZI_CRUISE_CONTROL_PORT":          port,
		"STRIMZI_CRUISE_CONTROL_SSL_ENABLED":   "true",
		"STRIMZI_CRUISE_CONTROL_CRT_FILE_PATH": file(string(authority.CA())),
		"STRIMZI_CRUISE_CONTROL_AUTH_ENABLED":  "true",
		"STRIMZI_CRUISE_CONTROL_API_USER_PATH": file(cc.Username),
		"STRIMZI_CRUISE_CONTROL_API_PASS_PATH": file(cc.Password),
	}
}
