package cluster

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/cluster/plan"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerpod"
)

// voters are the distinct lists of voters that the nodes of a cluster are configured with.
func (e *env) voters() []string {
	e.t.Helper()
	all := map[string]bool{}
	for _, name := range e.podNames() {
		for line := range strings.Lines(e.mustConfigMap(name)[brokerpod.KeyServerConfig]) {
			if strings.HasPrefix(line, "controller.quorum.voters=") {
				all[strings.TrimSpace(line)] = true
			}
		}
	}
	return slices.Sorted(maps.Keys(all))
}

// podUIDs returns the UID of each pod, which distinguishes it from a later pod with the same name.
func (e *env) podUIDs() map[string]types.UID {
	e.t.Helper()
	all := map[string]types.UID{}
	for _, name := range e.podNames() {
		all[name] = get[corev1.Pod](e, name).UID
	}
	return all
}

func (e *env) setRoles(pool string, roles ...string) {
	e.t.Helper()
	edit(e, pool, func(p *apiv1.KafkaNodePool) { p.Spec.Roles = roles })
}

func (e *env) deletePool(name string) {
	e.t.Helper()
	e.must(e.store.Delete(e.byKubelet(), get[apiv1.KafkaNodePool](e, name)))
}

// deletePoolByForce removes a pool's finalizer and deletes the pool.
func (e *env) deletePoolByForce(name string) {
	e.t.Helper()
	edit(e, name, func(p *apiv1.KafkaNodePool) { p.Finalizers = nil })
	if get[apiv1.KafkaNodePool](e, name) != nil {
		e.deletePool(name)
	}
}

// The webhooks may be off, or the garbage collector may delete a pool.
func TestSluiceKeepsTheVotersAndWarnsWhenAControllerPoolIsEdited(t *testing.T) {
	t.Parallel()
	tests := map[string]struct {
		change func(e *env)
		says   string
		// back reverts the change.
		back func(e *env)
	}{
		"their pool is deleted": {
			change: func(e *env) { e.deletePool("controllers") },
			says:   apiv1.FinalizerNodePool,
			back: func(e *env) {
				e.deletePoolByForce("controllers")
				e.addPool(newPool("controllers", 3, apiv1.RoleController))
			},
		},
		"fewer replicas": {
			change: func(e *env) { e.scale("controllers", 1) },
			says:   "set its spec.replicas to 3 again",
			back:   func(e *env) { e.scale("controllers", 3) },
		},
		"fewer replicas after none were set": {
			change: func(e *env) {
				edit(e, "controllers", func(p *apiv1.KafkaNodePool) { p.Spec.Replicas = nil })
				e.turns(2)
				e.scale("controllers", 1)
			},
			says: "set its spec.replicas to 3 again",
			back: func(e *env) { e.scale("controllers", 3) },
		},
		"more replicas": {
			change: func(e *env) { e.scale("controllers", 5) },
			says:   "set its spec.replicas to 3 again",
			back:   func(e *env) { e.scale("controllers", 3) },
		},
		"a new pool of more": {
			change: func(e *env) { e.addPool(newPool("more", 5, apiv1.RoleController)) },
			says:   "KafkaNodePool more would add controllers",
			back:   func(e *env) { e.deletePool("more") },
		},
		"brokers get the role": {
			change: func(e *env) { e.setRoles("brokers", apiv1.RoleBroker, apiv1.RoleController) },
			says:   "KafkaNodePool brokers would add controllers",
			back:   func(e *env) { e.setRoles("brokers", apiv1.RoleBroker) },
		},
		"two pools swap their roles": {
			change: func(e *env) {
				e.setRoles("brokers", apiv1.RoleController)
				e.setRoles("controllers", apiv1.RoleBroker)
			},
			says: "add controller to its spec.roles again",
			back: func(e *env) {
				e.setRoles("brokers", apiv1.RoleBroker)
				e.setRoles("controllers", apiv1.RoleController)
			},
		},
	}
	for name, tc := range tests {
		t.Run(name, func(t *testing.T) {
			e := running(t, 3)
			e.spread(3)
			e.turns(1)
			pods, claims, voters := e.podUIDs(), e.objectNames()["claims"], e.voters()
			same := func(when string) {
				t.Helper()
				if now := e.podUIDs(); !maps.Equal(now, pods) {
					t.Errorf("%s the pods are %v, before %v", when, now, pods)
				}
				if now := e.objectNames()["claims"]; !slices.Equal(now, claims) {
					t.Errorf("%s the claims are %v", when, now)
				}
				if now := e.voters(); len(now) != 1 || !slices.Equal(now, voters) {
					t.Errorf("%s the voters are %v, before %v", when, now, voters)
				}
			}
			tc.change(e)
			e.turns(10)
			same("held,")
			if message, _ := e.condition(apiv1.ConditionWarning, plan.ReasonControllersCannotChange); !strings.Contains(message, tc.says) {
				t.Errorf("the condition does not say %q: %q", tc.says, message)
			}
			e.takeWrites()
			e.turns(1)
			if w := e.takeWrites(); len(w) > 0 {
				t.Errorf("it does not come to rest: %v", w)
			}
			if t.Failed() {
				return
			}
			tc.back(e)
			e.turns(6)
			same("taken back,")
			if message, held := e.condition(apiv1.ConditionWarning, plan.ReasonControllersCannotChange); held || !e.isReady() {
				t.Errorf("taken back, and still %q\n%s", message, e.describe())
			}
			e.settled()
		})
	}
}

// A broker whose pool also gets the role of a controller can still be removed.
func TestBrokerPoolCanBeDeletedAfterARefusedRoleChange(t *testing.T) {
	t.Parallel()
	e := running(t, 3)
	e.addPool(newPool("others", 2, apiv1.RoleBroker))
	e.until("all five brokers run", func() bool { return len(e.kafka.Registered()) == 5 })
	voters := e.voters()
	e.setRoles("others", apiv1.RoleController)
	e.turns(3)
	e.deletePool("others")
	e.until("the pool is gone", func() bool { return get[apiv1.KafkaNodePool](e, "others") == nil })
	e.turns(2)
	e.gone(3, 4)
	if now := e.voters(); !slices.Equal(now, voters) {
		t.Errorf("the voters are %v, before %v", now, voters)
	}
}

// The other controller pools must not continue without the deleted pool.
func TestVotersStayTheSameWhenAControllerPoolIsForciblyDeleted(t *testing.T) {
	t.Parallel()
	second := func() *apiv1.KafkaNodePool { return newPool("second", 2, apiv1.RoleController) }
	e := newEnv(t, newKafka(), newPool("first", 1, apiv1.RoleController), second(), newPool("brokers", 3, apiv1.RoleBroker))
	e.turns(4)
	pods, voters := e.podUIDs(), e.voters()
	e.deletePoolByForce("second")
	e.turns(4)
	if now := e.voters(); !slices.Equal(now, voters) || !maps.Equal(e.podUIDs(), pods) {
		t.Errorf("without the pool the voters are %v and the pods %v", now, e.podUIDs())
	}
	if message, _ := e.condition(apiv1.ConditionNotReady, apiv1.ReasonInvalidResourceException); !strings.Contains(message, "KafkaNodePool second was deleted") {
		t.Errorf("condition %q", message)
	}
	e.addPool(second())
	e.turns(4)
	if now := e.voters(); !slices.Equal(now, voters) || !maps.Equal(e.podUIDs(), pods) || !e.isReady() {
		t.Errorf("with the pool the voters are %v\n%s", now, e.describe())
	}
	e.settled()
}

func TestControllerPoolsAppliedSecondsApartAllJoinANewClustersQuorum(t *testing.T) {
	t.Parallel()
	e := newEnv(t, newKafka())
	for _, p := range []*apiv1.KafkaNodePool{
		newPool("first", 1, apiv1.RoleController), newPool("brokers", 3, apiv1.RoleBroker), newPool("second", 2, apiv1.RoleController),
	} {
		p.CreationTimestamp = metav1.NewTime(e.clock.Now())
		e.addPool(p)
		e.clock.Step(time.Second)
		if _, err := e.Reconcile(t.Context(), theKey); err != nil {
			t.Fatal(err)
		}
	}
	e.turns(5)
	if voters := e.voters(); len(voters) != 1 || strings.Count(voters[0], "@") != 3 || !e.isReady() {
		t.Errorf("the voters are %v\n%s", voters, e.describe())
	}
}

// Strimzi has recorded the node IDs in the statuses, and no object belongs to Sluice yet.
func TestTakeoverFromStrimziAddsNoControllersEvenIfTheirPoolWasScaledUp(t *testing.T) {
	t.Parallel()
	kafka := newKafka()
	kafka.Status.ClusterID = "AAAAAAAAAAAAAAAAAAAAAA"
	controllers, brokers := newPool("controllers", 5, apiv1.RoleController), newPool("brokers", 3, apiv1.RoleBroker)
	controllers.Status = apiv1.KafkaNodePoolStatus{NodeIDs: []int64{3, 4, 5}, Roles: controllers.Spec.Roles, ClusterID: kafka.Status.ClusterID}
	brokers.Status = apiv1.KafkaNodePoolStatus{NodeIDs: []int64{0, 1, 2}, Roles: brokers.Spec.Roles, ClusterID: kafka.Status.ClusterID}
	e := newEnv(t, kafka, controllers, brokers)
	e.turns(1)
	for _, id := range []int{3, 4, 5} { // their disks are Strimzi's
		e.metadata[get[corev1.PersistentVolumeClaim](e, fmt.Sprintf("data-c-controllers-%d", id)).UID] = true
	}
	e.turns(4)
	if ids := e.nodeIDs("controllers"); !slices.Equal(ids, []int64{3, 4, 5}) || !e.isReady() {
		t.Errorf("controllers %v\n%s", ids, e.describe())
	}
}

// The user follows the condition's advice to remove the finalizer and apply the pool again, but with more replicas.
func TestVotersStayTheSameWhenADeletedControllerPoolIsRecreatedLarger(t *testing.T) {
	t.Parallel()
	e := running(t, 3)
	voters, pods := e.voters(), e.podUIDs()
	e.deletePoolByForce("controllers")
	e.turns(2)
	e.addPool(newPool("controllers", 5, apiv1.RoleController))
	e.turns(6)
	if now := e.voters(); !slices.Equal(now, voters) || !maps.Equal(e.podUIDs(), pods) {
		t.Errorf("the voters are %v, before %v\n%s", now, voters, e.describe())
	}
	if _, held := e.condition(apiv1.ConditionWarning, plan.ReasonControllersCannotChange); !held {
		t.Errorf("no condition\n%s", e.describe())
	}
}

func TestNewClusterGetsAllItsControllersEvenIfTheOperatorCrashes(t *testing.T) {
	t.Parallel()
	for n := 1; n < 12; n++ {
		var pools []client.Object
		for _, zone := range []string{"a", "b", "c"} {
			pools = append(pools, newPool(zone, 1, apiv1.RoleController, apiv1.RoleBroker))
		}
		e := newEnv(t, append(pools, newKafka())...)
		happened := e.killAt(n)
		for range 5 {
			_ = e.turn()
			if happened() {
				break
			}
		}
		e.beforeWrite, e.kafka.BeforeWrite = nil, nil
		e.restartOperator()
		e.until("it is ready", e.isReady)
		if voters := e.voters(); len(voters) != 1 || strings.Count(voters[0], "@") != 3 {
			t.Errorf("killed at write %d: the voters are %v", n, voters)
		}
	}
}

// The pool's label was changed from one cluster to another.
func TestNodePoolWithAnotherClusterIDIsIgnoredWithAWarning(t *testing.T) {
	t.Parallel()
	e := running(t, 3)
	pods := e.podUIDs()
	theirs := newPool("theirs", 3, apiv1.RoleController, apiv1.RoleBroker)
	theirs.Status = apiv1.KafkaNodePoolStatus{NodeIDs: []int64{0, 1, 2}, Roles: theirs.Spec.Roles, ClusterID: "BBBBBBBBBBBBBBBBBBBBBB"}
	e.addPool(theirs)
	e.turns(4)
	if !maps.Equal(e.podUIDs(), pods) || !slices.Equal(e.nodeIDs("theirs"), []int64{0, 1, 2}) {
		t.Errorf("it was taken over:\n%s", e.describe())
	}
	if message, _ := e.condition(apiv1.ConditionWarning, plan.ReasonPoolOfAnotherCluster); !strings.Contains(message, "theirs") {
		t.Errorf("condition %q", message)
	}
	e.settled()
}
