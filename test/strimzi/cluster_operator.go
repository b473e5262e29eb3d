package strimzi

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/test/harness"
	"github.com/sluice-kafka/sluice/test/kafka"
)

// reconciliation is the state of one reconciliation of the cluster.
type reconciliation struct {
	*Imitation
	kafka *apiv1.Kafka
	pools []apiv1.KafkaNodePool
	// nodes are the IDs that each pool should have.
	nodes map[string][]int64
	// blocked are the brokers that are not removed yet, because one of them has replicas.
	blocked []int32
	// reportedPools are the pools whose status this reconciliation has written.
	reportedPools []apiv1.UsedNodePool
}

func (s *Imitation) reconcileCluster(ctx context.Context) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.held {
		return nil
	}
	r := &reconciliation{Imitation: s, kafka: &apiv1.Kafka{}}
	if err := s.Client.Get(ctx, s.Kafka, r.kafka); err != nil {
		return client.IgnoreNotFound(err)
	}
	if apiv1.Paused(r.kafka) {
		return r.replaceStatus(ctx, r.pausedStatus())
	}
	// The order is that of KafkaClusterCreator.prepareKafkaCluster and KafkaReconciler.reconcile. Node IDs are added to the
	// status before the pods are created, and removed before the pods are deleted, and a cordon changes only when the new brokers
	// run.
	for _, step := range []func(context.Context) error{
		r.checkVersion, r.assignNodes, r.checkScaleDown, r.writePVCs, r.restartBroker, r.writePoolStatuses, r.writePodSets, r.stopBrokers,
		r.startBrokers, r.forwardPorts, r.awaitBrokers, r.changeCordons, r.unregister, r.deletePVCs, r.writeStatus,
	} {
		err := step(ctx)
		if failure, ok := errors.AsType[*failureError](err); ok {
			return r.replaceStatus(ctx, r.failedStatus(failure))
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// after runs a step once Sluice has observed the state that precedes it.
func (r *reconciliation) after(ctx context.Context, what string, step func() error) error {
	if r.brokers != nil {
		if err := r.Delay(ctx); err != nil {
			return fmt.Errorf("before %s: %w", what, err)
		}
	}
	r.Logf("%s", what)
	return step()
}

// assignNodes removes the highest IDs of a pool, and adds the lowest that no pool has in its status (NodeIdAssignor).
// Of strimzi.io/next-node-ids it reads only the first ID.
func (r *reconciliation) assignNodes(ctx context.Context) error {
	var list apiv1.KafkaNodePoolList
	if err := r.list(ctx, &list); err != nil {
		return err
	}
	r.pools, r.nodes = list.Items, map[string][]int64{}
	var used []int64
	for _, p := range r.pools {
		used = append(used, p.Status.NodeIDs...)
	}
	for _, p := range r.pools {
		ids := slices.Clone(p.Status.NodeIDs)
		var next int64
		_, _ = fmt.Sscanf(p.Annotations[apiv1.AnnotationNextNodeIDs], "[%d", &next)
		for ; int64(len(ids)) < *p.Spec.Replicas; next++ {
			if !slices.Contains(used, next) {
				ids, used = append(ids, next), append(used, next)
			}
		}
		slices.Sort(ids)
		r.nodes[p.Name] = ids[:*p.Spec.Replicas]
	}
	return nil
}

// poolsOfBrokers has the pool of each broker that the cluster should have.
func (r *reconciliation) poolsOfBrokers() map[int32]string {
	all := map[int32]string{}
	for _, p := range r.pools {
		if slices.Contains(p.Spec.Roles, apiv1.RoleBroker) {
			for _, id := range r.nodes[p.Name] {
				all[int32(id)] = p.Name
			}
		}
	}
	return all
}

func (r *reconciliation) brokerIDs() []int32 { return slices.Sorted(maps.Keys(r.poolsOfBrokers())) }

// checkScaleDown keeps all brokers of all pools while one that should be removed has a replica. The brokers of a deleted
// pool are not checked.
func (r *reconciliation) checkScaleDown(ctx context.Context) error {
	var leaving []int32
	for _, p := range r.pools {
		for _, id := range p.Status.NodeIDs[min(len(r.nodes[p.Name]), len(p.Status.NodeIDs)):] {
			leaving = append(leaving, int32(id))
		}
	}
	if len(leaving) == 0 {
		return nil
	}
	topics, err := r.admin.ListTopicsWithInternal(ctx)
	if err != nil {
		return err
	}
	topics.EachPartition(func(p kadm.PartitionDetail) {
		if slices.ContainsFunc(p.Replicas, func(id int32) bool { return slices.Contains(leaving, id) }) {
			r.blocked = leaving
		}
	})
	for _, p := range r.pools {
		if r.blocked != nil && len(r.nodes[p.Name]) < len(p.Status.NodeIDs) {
			r.nodes[p.Name] = p.Status.NodeIDs
		}
	}
	return nil
}

func (r *reconciliation) writePoolStatuses(ctx context.Context) error {
	for i := range r.pools {
		p := &r.pools[i]
		ids := r.nodes[p.Name]
		write := func() error {
			return harness.EditStatus(ctx, r.Client, p, func() {
				p.Status.ObservedGeneration, p.Status.ClusterID = p.Generation, r.kafka.Status.ClusterID
				p.Status.NodeIDs, p.Status.Replicas, p.Status.Roles = ids, int64(len(ids)), p.Spec.Roles
			})
		}
		var err error
		if !slices.Equal(ids, p.Status.NodeIDs) {
			err = r.after(ctx, fmt.Sprintf("writing the IDs %v to the status of pool %s", ids, p.Name), write)
		} else if p.Status.ObservedGeneration != p.Generation || p.Status.ClusterID != r.kafka.Status.ClusterID {
			err = write()
		}
		if err != nil {
			return err
		}
		r.reportedPools = append(r.reportedPools, apiv1.UsedNodePool{Name: p.Name})
	}
	return nil
}

// changeCordons cordons the blocked brokers, and no others.
func (r *reconciliation) changeCordons(ctx context.Context) error {
	for _, id := range r.brokerIDs() {
		cordon := slices.Contains(r.blocked, id)
		if cordon == r.cordoned[id] {
			continue
		}
		what, change := "lifting the cordon of", kadm.AlterConfig{Op: kadm.DeleteConfig, Name: "cordoned.log.dirs"}
		if cordon {
			what, change.Op, change.Value = "cordoning", kadm.SetConfig, kadm.StringPtr("*")
		}
		err := r.after(ctx, fmt.Sprintf("%s broker %d", what, id), func() error {
			return firstError(r.admin.AlterBrokerConfigs(ctx, []kadm.AlterConfig{change}, id))
		})
		if err != nil {
			return err
		}
		r.cordoned[id] = cordon
	}
	return nil
}

func firstError(answers kadm.AlterConfigsResponses, err error) error {
	for _, a := range answers {
		if a.Err != nil {
			return fmt.Errorf("changing the options of %s: %w: %s", a.Name, a.Err, a.ErrMessage)
		}
	}
	return err
}

// unregister unregisters a broker. Its configs stay in Kafka, including its cordon and its throttle.
func (r *reconciliation) unregister(ctx context.Context) error {
	describe := kmsg.NewPtrDescribeClusterRequest()
	describe.IncludeFencedBrokers = true
	registered, err := describe.RequestWith(ctx, r.raw)
	if err != nil {
		return err
	}
	for _, b := range registered.Brokers {
		if slices.Contains(r.brokerIDs(), b.NodeID) {
			continue
		}
		err = errors.Join(err, r.after(ctx, fmt.Sprintf("unregistering broker %d", b.NodeID), func() error {
			request := kmsg.NewPtrUnregisterBrokerRequest()
			request.BrokerID = b.NodeID
			answer, err := request.RequestWith(ctx, r.raw)
			if err != nil {
				return err
			}
			return kerr.ErrorForCode(answer.ErrorCode)
		}))
	}
	return err
}

func (r *reconciliation) writeStatus(ctx context.Context) error {
	metadata, err := r.admin.BrokerMetadata(ctx)
	if err != nil {
		return err
	}
	status := apiv1.KafkaStatus{ObservedGeneration: r.kafka.Generation, ClusterID: metadata.Cluster, KafkaVersion: kafka.DefaultVersion}
	if r.blocked != nil {
		status.Conditions = []apiv1.Condition{{
			Type: "Warning", Status: "True", Reason: "ScaleDownPreventionCheck", Message: fmt.Sprintf("the brokers %v stay while they have replicas", r.blocked),
		}}
	}
	status.Conditions = append(status.Conditions, ready()...)
	status.KafkaNodePools = r.reportedPools
	for _, l := range r.kafka.Spec.Kafka.Listeners {
		// Like the address of a Service, that of the first broker does not change.
		listener := apiv1.ListenerStatus{Name: l.Name, BootstrapServers: r.brokers.At(strings.ToUpper(l.Name))[0]}
		if l.TLS {
			listener.Certificates = []string{string(r.authority.CA())}
		}
		status.Listeners = append(status.Listeners, listener)
	}
	return r.replaceStatus(ctx, status)
}

func (r *reconciliation) replaceStatus(ctx context.Context, status apiv1.KafkaStatus) error {
	if reflect.DeepEqual(status, r.kafka.Status) {
		return nil
	}
	return harness.EditStatus(ctx, r.Client, r.kafka, func() { r.kafka.Status = status })
}
