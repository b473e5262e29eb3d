package connection

import (
	"context"
	"errors"
	"fmt"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// Reasons why a part of a Kafka cluster could not be observed.
var (
	errNoNodes      = errors.New("no node of the cluster is running yet")
	errFenced       = errors.New("the broker is fenced")
	errOtherCluster = errors.New("another Kafka cluster answers at the addresses of its nodes")
)

// Unreachable returns the condition message for a Kafka cluster that does not answer.
func Unreachable(err error) string {
	return fmt.Sprintf("the Kafka cluster could not be observed: %v", err)
}

// RegistrationOf returns the brokers that are registered with a cluster. It fails if the cluster that answers has an ID other
// than clusterID. An empty clusterID matches any cluster.
func RegistrationOf(ctx context.Context, admin Admin, clusterID string) (observed.Registration, error) {
	if admin == nil {
		return observed.Registration{}, errNoNodes
	}
	registration, err := admin.DescribeCluster(ctx)
	if err == nil {
		err = checkClusterID(registration, clusterID)
	}
	return registration, err
}

func checkClusterID(registration observed.Registration, clusterID string) error {
	if clusterID != "" && registration.ClusterID != clusterID {
		return fmt.Errorf("%w: its ID is %s and should be %s", errOtherCluster, registration.ClusterID, clusterID)
	}
	return nil
}

// notObserved returns an observation in which every part is unknown because of err.
func notObserved(err error) observed.Cluster {
	return observed.Cluster{
		Registration: observed.Unknown[observed.Registration](err),
		Features:     observed.Unknown[observed.Features](err),
		Partitions:   observed.Unknown[[]observed.Partition](err),
		Quorum:       observed.Unknown[observed.Quorum](err),
		Default:      observed.Unknown[observed.Config](err),
	}
}
