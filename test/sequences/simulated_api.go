package sequences

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"sync"
	"time"

	jsonpatch "gopkg.in/evanphx/json-patch.v4"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	fakeclient "sigs.k8s.io/controller-runtime/pkg/client/fake"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/validation"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
	"github.com/sluice-kafka/sluice/test/fakeapi"
)

// simulatedAPI adds the real admission rules to a fake client, and the metadata that an API server maintains.
type simulatedAPI struct {
	client.Client
	admits bool
	// patching makes each patch atomic, as it is in an API server. The topic controller sends the patches of a batch concurrently.
	patching sync.Mutex
	// finalizedBySluice says of each resource with a finalizer whether Sluice has added it, as managed fields do.
	finalizedBySluice map[types.UID]bool
	// tick advances the clock, and returns the time.
	tick func() time.Time
}

var scheme = sync.OnceValues(func() (*runtime.Scheme, error) {
	s := runtime.NewScheme()
	return s, errors.Join(apiv1.AddToScheme(s), corev1.AddToScheme(s))
})

func newSimulatedAPI(tick func() time.Time) (*simulatedAPI, error) {
	s, err := scheme()
	if err != nil {
		return nil, err
	}
	return &simulatedAPI{Client: fakeapi.Build(fakeclient.NewClientBuilder(), s, &apiv1.KafkaTopic{}), finalizedBySluice: map[types.UID]bool{}, tick: tick}, nil
}

// Create implements client.Client.
func (a *simulatedAPI) Create(ctx context.Context, o client.Object, opts ...client.CreateOption) error {
	now := a.tick()
	o.SetGeneration(1)
	o.SetCreationTimestamp(metav1.NewTime(now))
	o.SetUID(types.UID(fmt.Sprint(o.GetName(), "-", now.Unix())))
	if err := a.admit(ctx, o, nil, false); err != nil {
		return err
	}
	return a.Client.Create(ctx, o, opts...)
}

// Delete implements client.Client.
func (a *simulatedAPI) Delete(ctx context.Context, o client.Object, opts ...client.DeleteOption) error {
	if err := a.admit(ctx, o, nil, true); err != nil {
		return err
	}
	return a.Client.Delete(ctx, o, opts...)
}

// Patch implements client.Client for merge patches.
func (a *simulatedAPI) Patch(ctx context.Context, o client.Object, patch client.Patch, opts ...client.PatchOption) error {
	a.patching.Lock()
	defer a.patching.Unlock()
	kind := reflect.TypeOf(o).Elem()
	old, patched := validation.NewObject(kind.Name()).(client.Object), validation.NewObject(kind.Name()).(client.Object) //nolint:forcetypeassert // both kinds are objects
	if err := a.Get(ctx, client.ObjectKeyFromObject(o), old); err != nil {
		return err
	}
	if err := merge(old, patch, o, patched); err != nil {
		return err
	}
	if spec := func(o client.Object) any { return reflect.ValueOf(o).Elem().FieldByName("Spec").Interface() }; !reflect.DeepEqual(spec(old), spec(patched)) {
		patched.SetGeneration(old.GetGeneration() + 1)
	}
	if err := a.admit(ctx, patched, old, false); err != nil {
		return err
	}
	if len(patched.GetFinalizers()) > len(old.GetFinalizers()) {
		a.finalizedBySluice[old.GetUID()] = (&client.PatchOptions{}).ApplyOptions(opts).FieldManager == apiv1.FieldManager
	}
	err := a.Update(ctx, patched)
	reflect.ValueOf(o).Elem().Set(reflect.ValueOf(patched).Elem())
	return err
}

func merge(stored client.Object, patch client.Patch, sent, into client.Object) error {
	data, err := patch.Data(sent)
	if err != nil {
		return err
	}
	raw, err := json.Marshal(stored)
	if err == nil {
		raw, err = jsonpatch.MergePatch(raw, data)
	}
	if err != nil {
		return err
	}
	return json.Unmarshal(raw, into)
}

func (a *simulatedAPI) admit(ctx context.Context, o client.Object, old metav1.Object, deletion bool) error {
	if !a.admits {
		return nil
	}
	related, err := validation.FindRelated(ctx, source{client: a.Client}, o, old)
	if err != nil {
		return err
	}
	var result rule.Result
	if deletion {
		result = validation.ValidateDeletion(o, related)
	} else {
		result = validation.Validate(o, old, related, rule.Options{})
	}
	if len(result.Refusals) == 0 {
		return nil
	}
	return &apierrors.StatusError{ErrStatus: result.Status(schema.GroupKind{Kind: reflect.TypeOf(o).Elem().Name()}, o.GetName(), old != nil)}
}

// source finds the related objects of Kafkas and topics that have no node pools and no templates.
type source struct {
	validation.Source
	client client.Client
}

// Kafka implements validation.Source.
func (s source) Kafka(ctx context.Context, namespace, name string) (*apiv1.Kafka, error) {
	k := &apiv1.Kafka{}
	if err := s.client.Get(ctx, client.ObjectKey{Namespace: namespace, Name: name}, k); err != nil {
		return nil, client.IgnoreNotFound(err)
	}
	return k, nil
}

// Clusters implements validation.Source.
func (s source) Clusters(ctx context.Context, o metav1.Object) ([]string, error) {
	if k, err := s.Kafka(ctx, o.GetNamespace(), o.GetLabels()[apiv1.LabelCluster]); k != nil || err != nil {
		return nil, err
	}
	return []string{Cluster, OtherCluster, ExternalCluster}, nil
}

// Cluster implements validation.Source.
func (source) Cluster(context.Context, string, string, *apiv1.Kafka) (rule.Related, error) {
	return rule.Related{}, nil
}

// Topics implements validation.Source.
func (s source) Topics(ctx context.Context, t *apiv1.KafkaTopic) (rule.Related, error) {
	topics, err := s.labeled(ctx, t.Labels[apiv1.LabelCluster])
	return rule.Related{Topics: topics, External: t.Labels[apiv1.LabelCluster] == ExternalCluster}, err
}

// AllTopics implements validation.Source.
func (s source) AllTopics(ctx context.Context, k *apiv1.Kafka) ([]apiv1.KafkaTopic, error) {
	return s.labeled(ctx, k.Name)
}

func (s source) labeled(ctx context.Context, cluster string) ([]apiv1.KafkaTopic, error) {
	var list apiv1.KafkaTopicList
	err := s.client.List(ctx, &list, client.MatchingLabels{apiv1.LabelCluster: cluster})
	return list.Items, err
}
