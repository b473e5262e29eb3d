package strimzi

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kmsg"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/test/harness"
)

const scram = "scram-sha-512"

// user is what the simulator knows of the spec of a KafkaUser.
type user struct {
	Authentication struct{ Type string }
	Authorization  struct{ ACLs []acl }
}

// acl allows operations on the cluster, or on topics or groups with a literal name.
type acl struct {
	Resource   struct{ Type, Name string }
	Operations []kmsg.ACLOperation
}

// reconcileUsers creates users. It does not change or delete them.
func (s *Imitation) reconcileUsers(ctx context.Context) error {
	list := &unstructured.UnstructuredList{}
	list.SetGroupVersionKind(apiv1.GroupVersion.WithKind(kindUser + "List"))
	if err := s.list(ctx, list); err != nil {
		return err
	}
	for i := range list.Items {
		if o := &list.Items[i]; o.Object["status"] == nil {
			if err := s.createUser(ctx, o); err != nil {
				return fmt.Errorf("creating the user %s: %w", o.GetName(), err)
			}
		}
	}
	return nil
}

func (s *Imitation) createUser(ctx context.Context, o *unstructured.Unstructured) error {
	var spec user
	if err := convert(o.Object["spec"], &spec); err != nil {
		return err
	}
	if spec.Authentication.Type != scram {
		return errors.New("only users with SCRAM are imitated")
	}
	name, password := o.GetName(), rand.Text()
	altered, err := s.admin.AlterUserSCRAMs(ctx, nil, []kadm.UpsertSCRAM{{User: name, Mechanism: kadm.ScramSha512, Iterations: 4096, Password: password}})
	if err := errors.Join(err, altered.Error()); err != nil {
		return err
	}
	for _, a := range spec.Authorization.ACLs {
		if err := s.allow(ctx, name, a); err != nil {
			return err
		}
	}
	// The name of the user is only in the second entry.
	err = s.writeSecret(ctx, name, map[string][]byte{
		"password":         []byte(password),
		"sasl.jaas.config": fmt.Appendf(nil, "org.apache.kafka.common.security.scram.ScramLoginModule required username=%q password=%q;", name, password),
	})
	if err != nil {
		return err
	}
	return harness.EditStatus(ctx, s.Client, o, func() {
		o.Object["status"] = map[string]any{
			"observedGeneration": o.GetGeneration(), "username": name, "secret": name,
			"conditions": []any{map[string]any{"type": "Ready", "status": "True"}},
		}
	})
}

func (s *Imitation) allow(ctx context.Context, name string, a acl) error {
	acls := kadm.NewACLs().Allow("User:" + name).AllowHosts("*").Operations(a.Operations...).ResourcePatternType(kadm.ACLPatternLiteral)
	switch a.Resource.Type {
	case "cluster":
		acls.Clusters()
	case "topic":
		acls.Topics(a.Resource.Name)
	case "group":
		acls.Groups(a.Resource.Name)
	default:
		return fmt.Errorf("ACLs of the type %s are not imitated", a.Resource.Type)
	}
	created, err := s.admin.CreateACLs(ctx, acls)
	for _, c := range created {
		err = errors.Join(err, c.Err)
	}
	return err
}
