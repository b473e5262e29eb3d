package observed

import "context"

type sourceKey struct{}

// WithSource returns a context that pins reads to one broker. It affects the reads that any broker could answer, such as
// Metadata. Each broker answers from its own copy of the metadata, so answers from different brokers can contradict each
// other.
func WithSource(ctx context.Context, broker int32) context.Context {
	return context.WithValue(ctx, sourceKey{}, broker)
}

// Source returns the broker to which WithSource has pinned the context, if any.
func Source(ctx context.Context) (broker int32, pinned bool) {
	broker, pinned = ctx.Value(sourceKey{}).(int32)
	return broker, pinned
}

// WithoutSource undoes WithSource.
func WithoutSource(ctx context.Context) context.Context {
	return context.WithValue(ctx, sourceKey{}, nil)
}
