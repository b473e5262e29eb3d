package observed

import "context"

type sourceKey struct{}

// WithSource returns a context that pins to one broker the reads that any broker could answer. Each broker answers from its own
// copy of the metadata, so answers from different brokers need not fit together.
func WithSource(ctx context.Context, broker int32) context.Context {
	return context.WithValue(ctx, sourceKey{}, broker)
}

// Source returns the broker of WithSource, if the context has one.
func Source(ctx context.Context) (broker int32, chosen bool) {
	broker, chosen = ctx.Value(sourceKey{}).(int32)
	return broker, chosen
}

// WithoutSource undoes WithSource.
func WithoutSource(ctx context.Context) context.Context {
	return context.WithValue(ctx, sourceKey{}, nil)
}
