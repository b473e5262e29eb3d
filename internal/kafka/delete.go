package kafka

import (
	"context"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// TopicDeletion is a topic to delete.
type TopicDeletion struct {
	Name string
	// ID is the topic ID, or empty if it is not known. With an ID, a newer topic of the same name is not deleted by mistake.
	ID string
}

// DeleteTopics deletes topics with as few DeleteTopics requests as possible. Each topic succeeds or fails alone. If a name is
// repeated, only the first deletion counts.
//
// If a TopicDeletion has an ID, the topic is deleted by ID (KIP-516). ErrUnknownTopicID then means that the topic is already
// gone; a newer topic of the same name is kept.
//
// If the connection broke during the request, a topic that this call deleted may be answered with ErrUnknownTopic or
// ErrUnknownTopicID.
func (c *Client) DeleteTopics(ctx context.Context, topics []TopicDeletion) (map[string]error, error) {
	op := operation{verb: "delete", requiredACL: "DELETE on the topic"}
	name := func(t TopicDeletion) string { return t.Name }
	return batch[TopicDeletion, error]{
		op:                   op,
		name:                 name,
		countMetadataRecords: func(TopicDeletion) int { return 1 },
		send: func(ctx context.Context, topics []TopicDeletion) (map[string]error, error) {
			return c.deleteTopics(ctx, op, topics)
		},
		answerFromError: identity[error],
		errorFromAnswer: identity[error],
	}.run(ctx, c, distinct(topics, name))
}

func (c *Client) deleteTopics(ctx context.Context, op operation, topics []TopicDeletion) (map[string]error, error) {
	req := kmsg.NewPtrDeleteTopicsRequest()
	req.TimeoutMillis = c.requestTimeoutMillis()
	req.Topics = make([]kmsg.DeleteTopicsRequestTopic, len(topics))
	namesByID := make(map[[16]byte]string, len(topics))
	for i := range topics {
		t := &topics[i]
		// Protocol versions before 6 know names only.
		req.TopicNames = append(req.TopicNames, t.Name)
		req.Topics[i] = kmsg.NewDeleteTopicsRequestTopic()
		id, ok := parseTopicID(t.ID)
		if !ok {
			req.Topics[i].Topic = &t.Name
			continue
		}
		req.Topics[i].TopicID, namesByID[id] = id, t.Name
	}
	resp, err := req.RequestWith(ctx, c.controllerSender())
	if err != nil {
		return nil, err
	}
	out := make(map[string]error, len(resp.Topics))
	for i := range resp.Topics {
		t := &resp.Topics[i]
		// Kafka leaves the name out if it does not know the ID.
		name, requestedByID := namesByID[t.TopicID]
		switch {
		case requestedByID:
		case t.Topic != nil:
			name = *t.Topic
		default:
			continue
		}
		out[name] = op.itemError(name, status{code: t.ErrorCode, message: t.ErrorMessage, throttleMillis: resp.ThrottleMillis})
	}
	return out, nil
}
