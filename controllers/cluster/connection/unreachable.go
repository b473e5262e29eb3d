package connection

import (
	"context"
	"errors"
	"fmt"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// Why a part of a Kafka cluster was not observed.
var (
	errNoNodes      = errors.New("no node of the cluster is running yet")
	errFenced       = errors.New("the broker is fenced")
	errOtherCluster = errors.New("another Kafka cluster answers at the addresses of its nodes")
)

// Unreachable says in a condition that a Kafka cluster does not answer.
func Unreachable(err error) string {
	return fmt.Sprintf("the Kafka cluster could not be observed: %v", err)
}

// RegistrationOf returns the brokers that are registered with a cluster. It fails if the cluster that
// answers has another ID; an empty clusterID matches any.
func RegistrationOf(ctx context.Context, admin Admin, clusterID string) (observed.Registration, error) {
	if admin == nil {
		return observed.Registration{}, errNoNodes
	}
	registration, err := admin.DescribeCluster(ctx)
	if err == nil {
		err = checkID(registration, clusterID)
	}
	return registration, err
}

func checkID(registration observed.Registration, clusterID string) error {
	if clusterID != "" && registration.ClusterID != clusterID {
		return fmt.Errorf("%w: its ID is %s and should be %s", errOtherCluster, registration.ClusterID, clusterID)
	}
	return nil
}

// notObserved is an observation without any part.
func notObserved(err error) observed.Cluster {
	return observed.Cluster{
		Registration: observed.Unknown[observed.Registration](err),
		Features:     observed.Unknown[observed.Features](err),
		Partitions:   observed.Unknown[[]observed.Partition](err),
		Quorum:       observed.Unknown[observed.Quorum](err),
		Default:      observed.Unknown[observed.Config](err),
	}
}
