package connection

import (
	"fmt"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

// addressOutsideClusterError returns the error for a Kafka resource whose brokers advertise an address that does not belong to
// that Kafka's pods. Sluice refuses to connect, because anyone who can edit the resource could otherwise direct the operator to
// another tenant's Kafka.
func addressOutsideClusterError(cluster string, address string) *BlockedError {
	return &BlockedError{Reason: ReasonTopicsAddressForeign, Message: fmt.Sprintf(
		"the Kafka cluster %s gives its address as %s, but Sluice connects only to the pods of that Kafka, in the Kafka's namespace: "+
			"set the annotation %s to a listener of type internal that does not override advertisedHost, "+
			"or have an administrator add the cluster to the chart's value externalClusters",
		cluster, address, apiv1.AnnotationTopicsListener)}
}
