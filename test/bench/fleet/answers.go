package main

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/sluice-kafka/sluice/internal/cluster/brokerconfig"
	"github.com/sluice-kafka/sluice/internal/kafka/configdef"
)

var supportedRequests = []kmsg.Key{
	kmsg.ApiVersions, kmsg.Metadata, kmsg.DescribeCluster, kmsg.DescribeQuorum, kmsg.DescribeLogDirs, kmsg.DescribeConfigs,
	kmsg.IncrementalAlterConfigs, kmsg.ListPartitionReassignments, kmsg.AlterPartitionAssignments, kmsg.ElectLeaders, kmsg.ListOffsets,
	// The answers to these are empty.
	kmsg.ListGroups, kmsg.DescribeACLs, kmsg.DescribeTopicPartitions,
}

var (
	topicDefaults = map[string]string{
		"cleanup.policy": "delete", "min.insync.replicas": "2", "retention.ms": "604800000", "retention.bytes": "-1",
		"segment.bytes": "1073741824", "segment.ms": "604800000", "remote.storage.enable": "false",
		"leader.replication.throttled.replicas": "", "follower.replication.throttled.replicas": "",
	}
	brokerDefaults = map[string]string{"auto.create.topics.enable": "false", "min.insync.replicas": "2"}
)

func (k *fakeKafka) answer(req kmsg.Request, broker int32) kmsg.Response {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.endReassignments()
	switch req := req.(type) {
	case *kmsg.ApiVersionsRequest:
		return apiVersions()
	case *kmsg.MetadataRequest:
		return k.metadata(req)
	case *kmsg.DescribeClusterRequest:
		return k.describeCluster()
	case *kmsg.DescribeQuorumRequest:
		return describeQuorum()
	case *kmsg.DescribeLogDirsRequest:
		if broker == 0 {
			k.checks = append(k.checks, time.Now())
		}
		return k.describeLogDirs(broker)
	case *kmsg.DescribeConfigsRequest:
		return k.describeConfigs(req)
	case *kmsg.IncrementalAlterConfigsRequest:
		return k.alterConfigs(req)
	case *kmsg.ListPartitionReassignmentsRequest:
		return k.listReassignments()
	case *kmsg.AlterPartitionAssignmentsRequest:
		return k.reassign(req)
	case *kmsg.ElectLeadersRequest:
		return electLeaders(req)
	case *kmsg.ListOffsetsRequest:
		return listOffsets(req)
	}
	return req.ResponseKind()
}

func apiVersions() kmsg.Response {
	level, _ := configdef.MetadataLevel(metadataVersion)
	resp := &kmsg.ApiVersionsResponse{FinalizedFeatures: []kmsg.ApiVersionsResponseFinalizedFeature{
		{Name: "metadata.version", MinVersionLevel: level, MaxVersionLevel: level},
	}}
	for _, key := range supportedRequests {
		resp.ApiKeys = append(resp.ApiKeys, kmsg.ApiVersionsResponseApiKey{ApiKey: key.Int16(), MaxVersion: key.Request().MaxVersion()})
	}
	return resp
}

func (k *fakeKafka) host(broker int32) string {
	return brokerconfig.PodHost(kafkaName, k.namespace, podName(int(broker)))
}

func (k *fakeKafka) describeCluster() kmsg.Response {
	resp := kmsg.NewPtrDescribeClusterResponse()
	resp.ClusterID, resp.ControllerID = k.id, 0
	for id := range int32(brokers) {
		resp.Brokers = append(resp.Brokers, kmsg.DescribeClusterResponseBroker{NodeID: id, Host: k.host(id), Port: brokerPort})
	}
	return resp
}

func (k *fakeKafka) metadata(req *kmsg.MetadataRequest) kmsg.Response {
	resp := &kmsg.MetadataResponse{ClusterID: &k.id}
	for id := range int32(brokers) {
		resp.Brokers = append(resp.Brokers, kmsg.MetadataResponseBroker{NodeID: id, Host: k.host(id), Port: brokerPort})
	}
	var topics []*topic
	if req.Topics == nil {
		topics = k.topics
	}
	for _, wanted := range req.Topics {
		if wanted.Topic != nil && k.byName[*wanted.Topic] != nil {
			topics = append(topics, k.byName[*wanted.Topic])
		} else {
			resp.Topics = append(resp.Topics, kmsg.MetadataResponseTopic{Topic: wanted.Topic, ErrorCode: kerr.UnknownTopicOrPartition.Code})
		}
	}
	for _, t := range topics {
		listed := kmsg.MetadataResponseTopic{Topic: &t.name, TopicID: t.id}
		for _, p := range t.partitions {
			state := kmsg.MetadataResponseTopicPartition{Partition: p.id, Leader: -1, Replicas: k.allReplicas(p)}
			if !p.isOffline {
				state.Leader, state.ISR = p.replicas[0], p.replicas
			}
			listed.Partitions = append(listed.Partitions, state)
		}
		resp.Topics = append(resp.Topics, listed)
	}
	return resp
}

// describeQuorum answers as an idle cluster does, whose nodes fetch the metadata log every 500 ms. A health check waits for such
// a fetch, and so takes about as long as with real brokers.
func describeQuorum() kmsg.Response {
	now := time.Now()
	lastFetch := now.Truncate(500 * time.Millisecond)
	stateOf := func(id int32, at time.Time) kmsg.DescribeQuorumResponseTopicPartitionReplicaState {
		return kmsg.DescribeQuorumResponseTopicPartitionReplicaState{
			ReplicaID: id, LogEndOffset: lastFetch.UnixMilli() / 500, LastFetchTimestamp: at.UnixMilli(), LastCaughtUpTimestamp: at.UnixMilli(),
		}
	}
	log := kmsg.DescribeQuorumResponseTopicPartition{LeaderID: firstController}
	log.CurrentVoters = append(log.CurrentVoters, stateOf(firstController, now))
	for id := int32(firstController + 1); id < firstController+controllers; id++ {
		log.CurrentVoters = append(log.CurrentVoters, stateOf(id, lastFetch))
	}
	for id := range int32(brokers) {
		log.Observers = append(log.Observers, stateOf(id, lastFetch))
	}
	return &kmsg.DescribeQuorumResponse{Topics: []kmsg.DescribeQuorumResponseTopic{
		{Topic: "__cluster_metadata", Partitions: []kmsg.DescribeQuorumResponseTopicPartition{log}},
	}}
}

var began = time.Now()

// endOffset is that of every partition, which gets one record of recordBytes each second.
func endOffset() int64 { return 10_000 + int64(time.Since(began).Seconds()) }

const recordBytes = 100

func (k *fakeKafka) describeLogDirs(broker int32) kmsg.Response {
	dir := kmsg.DescribeLogDirsResponseDir{Dir: fmt.Sprintf("/var/lib/kafka/data-0/kafka-log%d", broker), TotalBytes: 100 << 30, UsableBytes: 100 << 30}
	size := endOffset() * recordBytes
	for _, t := range k.topics {
		logs := kmsg.DescribeLogDirsResponseDirTopic{Topic: t.name}
		for _, p := range t.partitions {
			if slices.Contains(k.allReplicas(p), broker) {
				logs.Partitions = append(logs.Partitions, kmsg.DescribeLogDirsResponseDirTopicPartition{Partition: p.id, Size: size})
				dir.UsableBytes -= size
			}
		}
		if len(logs.Partitions) > 0 {
			dir.Topics = append(dir.Topics, logs)
		}
	}
	return &kmsg.DescribeLogDirsResponse{Dirs: []kmsg.DescribeLogDirsResponseDir{dir}}
}

func listOffsets(req *kmsg.ListOffsetsRequest) kmsg.Response {
	const earliest = -2
	resp := &kmsg.ListOffsetsResponse{}
	for _, t := range req.Topics {
		offsets := kmsg.ListOffsetsResponseTopic{Topic: t.Topic}
		for _, p := range t.Partitions {
			found := kmsg.ListOffsetsResponseTopicPartition{Partition: p.Partition, Timestamp: -1}
			if p.Timestamp != earliest {
				found.Offset = endOffset()
			}
			offsets.Partitions = append(offsets.Partitions, found)
		}
		resp.Topics = append(resp.Topics, offsets)
	}
	return resp
}

func (k *fakeKafka) describeConfigs(req *kmsg.DescribeConfigsRequest) kmsg.Response {
	resp := &kmsg.DescribeConfigsResponse{}
	for _, r := range req.Resources {
		defaults, dynamicSource := brokerDefaults, kmsg.ConfigSourceDynamicBrokerConfig
		switch {
		case r.ResourceType == kmsg.ConfigResourceTypeTopic:
			defaults, dynamicSource = topicDefaults, kmsg.ConfigSourceDynamicTopicConfig
		case r.ResourceName == "":
			defaults, dynamicSource = nil, kmsg.ConfigSourceDynamicDefaultBrokerConfig
		}
		dynamic := k.configs[configResource{r.ResourceType, r.ResourceName}]
		all := map[string]string{}
		maps.Copy(all, defaults)
		maps.Copy(all, dynamic)
		described := kmsg.DescribeConfigsResponseResource{ResourceType: r.ResourceType, ResourceName: r.ResourceName}
		for _, name := range slices.Sorted(maps.Keys(all)) {
			if len(r.ConfigNames) > 0 && !slices.Contains(r.ConfigNames, name) {
				continue
			}
			c := kmsg.DescribeConfigsResponseResourceConfig{Name: name, Value: new(all[name]), Source: kmsg.ConfigSourceDefaultConfig}
			if _, isSet := dynamic[name]; isSet {
				c.Source = dynamicSource
			}
			if req.IncludeSynonyms {
				c.ConfigSynonyms = []kmsg.DescribeConfigsResponseResourceConfigConfigSynonym{{Name: name, Value: c.Value, Source: c.Source}}
			}
			described.Configs = append(described.Configs, c)
		}
		resp.Resources = append(resp.Resources, described)
	}
	return resp
}

func (k *fakeKafka) alterConfigs(req *kmsg.IncrementalAlterConfigsRequest) kmsg.Response {
	resp := &kmsg.IncrementalAlterConfigsResponse{}
	for _, r := range req.Resources {
		resp.Resources = append(resp.Resources, kmsg.IncrementalAlterConfigsResponseResource{ResourceType: r.ResourceType, ResourceName: r.ResourceName})
		if req.ValidateOnly {
			continue
		}
		resource := configResource{r.ResourceType, r.ResourceName}
		if k.configs[resource] == nil {
			k.configs[resource] = map[string]string{}
		}
		for _, c := range r.Configs {
			alterConfig(k.configs[resource], c)
		}
	}
	return resp
}

func alterConfig(configs map[string]string, c kmsg.IncrementalAlterConfigsRequestResourceConfig) {
	switch {
	case c.Op == kmsg.IncrementalAlterConfigOpDelete || c.Value == nil:
		delete(configs, c.Name)
	case c.Op == kmsg.IncrementalAlterConfigOpSet:
		configs[c.Name] = *c.Value
	default:
		given := strings.Split(*c.Value, ",")
		items := slices.DeleteFunc(strings.Split(configs[c.Name], ","), func(item string) bool { return item == "" || slices.Contains(given, item) })
		if c.Op == kmsg.IncrementalAlterConfigOpAppend {
			items = append(items, given...)
		}
		configs[c.Name] = strings.Join(items, ",")
	}
}

func (k *fakeKafka) listReassignments() kmsg.Response {
	resp := &kmsg.ListPartitionReassignmentsResponse{}
	for p, r := range k.moving {
		resp.Topics = append(resp.Topics, kmsg.ListPartitionReassignmentsResponseTopic{
			Topic: p.topic,
			Partitions: []kmsg.ListPartitionReassignmentsResponseTopicPartition{{
				Partition: p.id, Replicas: k.allReplicas(p), AddingReplicas: except(r.target, p.replicas), RemovingReplicas: except(p.replicas, r.target),
			}},
		})
	}
	return resp
}

func (k *fakeKafka) reassign(req *kmsg.AlterPartitionAssignmentsRequest) kmsg.Response {
	resp := &kmsg.AlterPartitionAssignmentsResponse{}
	for _, asked := range req.Topics {
		results := kmsg.AlterPartitionAssignmentsResponseTopic{Topic: asked.Topic}
		for _, p := range asked.Partitions {
			result := kmsg.AlterPartitionAssignmentsResponseTopicPartition{Partition: p.Partition}
			switch t := k.byName[asked.Topic]; {
			case t == nil || p.Partition < 0 || int(p.Partition) >= len(t.partitions):
				result.ErrorCode = kerr.UnknownTopicOrPartition.Code
			case p.Replicas == nil:
				delete(k.moving, t.partitions[p.Partition])
			default:
				k.moving[t.partitions[p.Partition]] = reassignment{target: p.Replicas, endsAt: time.Now().Add(copyTime)}
			}
			results.Partitions = append(results.Partitions, result)
		}
		resp.Topics = append(resp.Topics, results)
	}
	return resp
}

// electLeaders has nothing to do, because the preferred replica always leads.
func electLeaders(req *kmsg.ElectLeadersRequest) kmsg.Response {
	resp := &kmsg.ElectLeadersResponse{}
	for _, t := range req.Topics {
		results := kmsg.ElectLeadersResponseTopic{Topic: t.Topic}
		for _, id := range t.Partitions {
			results.Partitions = append(results.Partitions, kmsg.ElectLeadersResponseTopicPartition{Partition: id, ErrorCode: kerr.ElectionNotNeeded.Code})
		}
		resp.Topics = append(resp.Topics, results)
	}
	return resp
}
