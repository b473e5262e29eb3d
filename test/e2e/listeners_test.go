package e2e

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	"k8s.io/apimachinery/pkg/types"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerpod"
	"github.com/sluice-kafka/sluice/test/suite"
)

// TestTLSListenersAdmitOnlyAuthenticatedUsersAndEnforceACLs has users with certificates and with passwords, who may use one topic
// each.
func TestTLSListenersAdmitOnlyAuthenticatedUsersAndEnforceACLs(t *testing.T) {
	suite.Declare(t, suite.Long, suite.TLS)
	c := startCluster(t, clusterOptions{brokers: 1, encrypted: true, kafka: func(k *apiv1.Kafka) {
		oneReplica(k)
		fromYAML(`
listeners:
- {name: tls, port: 9093, type: internal, tls: true, authentication: {type: tls}}
- {name: scram, port: 9094, type: internal, tls: true, authentication: {type: scram-sha-512}}
authorization: {type: simple, superUsers: [CN=admin]}
`, &k.Spec.Kafka)
	}})
	const clientsCA = name + "-clients-ca"
	c.access.certificate = c.issue(namespace, "admin", clientsCA, subject{name: "admin"})
	admin, err := kgo.NewClient(c.options()...)
	if err != nil {
		t.Fatal(err)
	}
	defer admin.Close()
	users := userTest{cluster: c, admin: kadm.NewClient(admin)}

	users.create("User:CN=alice", "alices")
	users.create("User:bob", "bobs")
	_, err = users.admin.AlterUserSCRAMs(t.Context(), nil, []kadm.UpsertSCRAM{{User: "bob", Mechanism: kadm.ScramSha512, Iterations: 4096, Password: "secret"}})
	if err != nil {
		t.Fatal(err)
	}
	alice := access{Reader: c.client, port: 9093, tls: true, certificate: c.issue(namespace, "alice", clientsCA, subject{name: "alice"})}
	bob := access{Reader: c.client, port: 9094, tls: true, user: "bob", password: "secret"}
	for _, user := range []struct {
		name         string
		access       access
		own, another string
	}{{"a certificate", alice, "alices", "bobs"}, {"a password", bob, "bobs", "alices"}} {
		t.Run("a user with "+user.name+" may use one topic", func(t *testing.T) {
			// A broker learns of a new user a moment after the controller.
			eventually(t, func() error { return write(t.Context(), user.access, user.own) })
			if err := write(t.Context(), user.access, user.another); !errors.Is(err, kerr.TopicAuthorizationFailed) {
				t.Errorf("writing to the topic of another user: %v", err)
			}
		})
	}
	wrong := bob
	wrong.password = "guessed"
	ofNode := types.NamespacedName{Namespace: namespace, Name: brokerpod.NodeCertSecretName(podOf("brokers", 0))}
	for what, a := range map[string]access{
		"without a certificate":            {port: 9093, tls: true},
		"with the certificate of a node":   {port: 9093, tls: true, certificate: ofNode},
		"without TLS":                      {port: 9093},
		"without a password":               {port: 9094, tls: true},
		"with a wrong password":            wrong,
		"with a certificate as a password": {port: 9094, tls: true, certificate: alice.certificate},
	} {
		t.Run("nobody connects "+what, func(t *testing.T) {
			t.Parallel() // clients try again for 10 s
			a.Reader = c.client
			err := write(t.Context(), a, "alices")
			if err == nil || errors.Is(err, kerr.TopicAuthorizationFailed) {
				t.Errorf("the connection is accepted: %v", err)
			}
			t.Log(err)
		})
	}
}

// oneReplica is for clusters of one broker.
func oneReplica(k *apiv1.Kafka) {
	twoReplicas(k)
	for option := range k.Spec.Kafka.Config {
		k.Spec.Kafka.Config[option] = apiextensionsv1.JSON{Raw: []byte("1")}
	}
}

// userTest has a client of a super user.
type userTest struct {
	*cluster
	admin *kadm.Client
}

// create creates a topic and lets a user write to it.
func (u userTest) create(principal, topic string) {
	u.t.Helper()
	u.await(time.Minute, func(ctx context.Context) error {
		_, err := u.admin.CreateTopic(ctx, 1, 1, nil, topic)
		if errors.Is(err, kerr.TopicAlreadyExists) {
			return nil
		}
		return err
	})
	acls := kadm.NewACLs().Allow(principal).AllowHosts("*").Topics(topic).Operations(kmsg.ACLOperationWrite, kmsg.ACLOperationDescribe).ResourcePatternType(kadm.ACLPatternLiteral)
	created, err := u.admin.CreateACLs(u.t.Context(), acls)
	if err != nil {
		u.t.Fatal(err)
	}
	for _, r := range created {
		if r.Err != nil {
			u.t.Fatal(r.Err)
		}
	}
}

// write writes one record.
func write(ctx context.Context, a access, topic string) error {
	client, err := kgo.NewClient(a.options(kgo.RecordDeliveryTimeout(10*time.Second), kgo.RecordRetries(2), kgo.RequestRetries(1),
		kgo.UnknownTopicRetries(1), kgo.DisableIdempotentWrite())...)
	if err != nil {
		return err
	}
	defer client.Close()
	if err := client.ProduceSync(ctx, &kgo.Record{Topic: topic, Value: []byte("written")}).FirstErr(); err != nil {
		return fmt.Errorf("writing to %s: %w", topic, err)
	}
	return nil
}
