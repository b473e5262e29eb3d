package main

import (
	"bytes"
	"context"
	_ "embed"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/wait"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/test/harness"
	"github.com/sluice-kafka/sluice/test/kafka"
)

// Both clusters have this name, each in a namespace of its own.
const clusterName = "my-cluster"

//go:embed cluster.yaml
var manifest []byte

// cluster is one of the two that are compared.
type cluster struct {
	namespace, port string
	// properties is a file with the client configs.
	properties string
}

// stage is everything that runs.
type stage struct {
	plane    *harness.ControlPlane
	operator *harness.Operator
	// tools is a folder with Kafka's command line tools.
	tools string
	// plain and encrypted are the clusters.
	plain, encrypted cluster
}

func (s *stage) start(ctx context.Context) error {
	image, err := kafka.Image(ctx, kafka.DefaultVersion, os.Stderr)
	if err != nil {
		return err
	}
	err = harness.Step(os.Stderr, "Starting an API server, nodes, cert-manager and the operator", func() error {
		if s.plane, err = harness.StartControlPlane(ctx, harness.ControlPlaneOptions{ControllerManager: true, Out: os.Stderr}); err != nil {
			return err
		}
		if err := s.plane.StartCertManager(ctx, os.Stderr); err != nil {
			return err
		}
		_, err := s.plane.StartNodes(ctx, harness.NodesOptions{
			Nodes:  map[string]map[string]string{"node": nil},
			Images: map[string]harness.Image{kafka.ImageName(kafka.DefaultVersion): {Folder: image, Path: kafka.ImagePath}},
			Env:    harness.JVM(),
			Out:    os.Stderr,
		})
		if err != nil {
			return err
		}
		installed, err := s.plane.InstallChart(ctx, os.Stderr, nil)
		if err != nil {
			return err
		}
		s.operator, err = installed.StartOperator(ctx)
		return err
	})
	if err != nil {
		return err
	}
	s.tools = filepath.Join(s.plane.Dir, "tools")
	if err := errors.Join(os.MkdirAll(s.tools, 0o755), kafka.WriteTools(s.tools, filepath.Join(image, "libs"))); err != nil {
		return err
	}
	s.plain = cluster{namespace: "plain", port: "9092", properties: filepath.Join(s.tools, "plain.properties")}
	s.encrypted = cluster{namespace: "encrypted", port: "9093", properties: filepath.Join(s.tools, "encrypted.properties")}
	return harness.Step(os.Stderr, "Starting a plain and an encrypted cluster of three brokers", func() error {
		return errors.Join(s.create(ctx, s.plain, "false"), s.create(ctx, s.encrypted, "true"), s.ready(ctx, s.plain), s.ready(ctx, s.encrypted), s.writeProperties(ctx))
	})
}

func (s *stage) create(ctx context.Context, c cluster, encryption string) error {
	if err := s.plane.Client.Create(ctx, &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: c.namespace}}); err != nil {
		return err
	}
	objects, err := harness.DecodeYAML(bytes.NewReader(manifest))
	if err != nil {
		return err
	}
	for _, o := range objects {
		o.SetNamespace(c.namespace)
		if o.GetKind() == apiv1.KindKafka {
			annotations := o.GetAnnotations()
			annotations[apiv1.AnnotationEncryption] = encryption
			o.SetAnnotations(annotations)
			if err := unstructured.SetNestedField(o.Object, kafka.DefaultVersion, "spec", "kafka", "version"); err != nil {
				return err
			}
		}
		if err := s.plane.Client.Create(ctx, o); err != nil {
			return fmt.Errorf("creating %s %s: %w", o.GetKind(), o.GetName(), err)
		}
	}
	return nil
}

func (s *stage) ready(ctx context.Context, c cluster) error {
	k := &apiv1.Kafka{}
	err := wait.PollUntilContextTimeout(ctx, time.Second, 10*time.Minute, true, func(ctx context.Context) (bool, error) {
		if err := s.plane.Client.Get(ctx, types.NamespacedName{Namespace: c.namespace, Name: clusterName}, k); err != nil {
			return false, err
		}
		for _, condition := range k.Status.Conditions {
			if condition.Type == apiv1.ConditionReady && condition.Status == "True" {
				return true, nil
			}
		}
		return false, nil
	})
	if err != nil {
		return fmt.Errorf("waiting for the cluster in namespace %s: %w: %+v", c.namespace, err, k.Status.Conditions)
	}
	return nil
}

// writeProperties has clients verify the encrypted cluster as users do.
func (s *stage) writeProperties(ctx context.Context) error {
	secret := &corev1.Secret{}
	if err := s.plane.Client.Get(ctx, types.NamespacedName{Namespace: s.encrypted.namespace, Name: clusterName + "-cluster-ca-cert"}, secret); err != nil {
		return err
	}
	trusted := filepath.Join(s.tools, "ca.crt")
	return errors.Join(
		os.WriteFile(trusted, secret.Data["ca.crt"], 0o600),
		os.WriteFile(s.plain.properties, nil, 0o600),
		os.WriteFile(s.encrypted.properties, []byte("security.protocol=SSL\nssl.truststore.type=PEM\nssl.truststore.location="+trusted+"\n"), 0o600),
	)
}

func (s *stage) stop() error {
	var errs []error
	if s.operator != nil {
		errs = append(errs, s.operator.Stop())
	}
	if s.plane != nil {
		errs = append(errs, s.plane.Stop())
	}
	return errors.Join(errs...)
}
