package observed

import "context"

type sourceKey struct{}

// WithPinnedBroker returns a context that pins reads to one broker. It affects the reads that any broker could answer, such as
// Metadata. Each broker answers from its own copy of the metadata, so answers from different brokers can contradict each
// other.
func WithPinnedBroker(ctx context.Context, broker int32) context.Context {
	return context.WithValue(ctx, sourceKey{}, broker)
}

// PinnedBroker returns the broker to which WithPinnedBroker has pinned the context, if any.
func PinnedBroker(ctx context.Context) (broker int32, pinned bool) {
	broker, pinned = ctx.Value(sourceKey{}).(int32)
	return broker, pinned
}

// WithoutPinnedBroker undoes WithPinnedBroker.
func WithoutPinnedBroker(ctx context.Context) context.Context {
	return context.WithValue(ctx, sourceKey{}, nil)
}
