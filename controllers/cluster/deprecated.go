package cluster

import "github.com/sluice-kafka/sluice/controllers/cluster/connection"

// Admin is what the controller asks of a Kafka cluster.
//
// Deprecated: use [connection.Admin].
type Admin = connection.Admin

// Dial creates the client of a cluster.
//
// Deprecated: use [connection.Dial].
type Dial = connection.Dial

// Endpoints are where a Kafka cluster is reached.
//
// Deprecated: use [connection.Endpoints].
type Endpoints = connection.Endpoints
