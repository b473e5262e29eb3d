package cluster

import "github.com/sluice-kafka/sluice/controllers/cluster/connection"

// Admin is the part of Kafka's admin API that the controller uses.
//
// Deprecated: use [connection.Admin].
type Admin = connection.Admin

// Dial creates the client of a cluster.
//
// Deprecated: use [connection.Dial].
type Dial = connection.Dial

// Endpoints are the addresses of a Kafka cluster.
//
// Deprecated: use [connection.Endpoints].
type Endpoints = connection.Endpoints
