package harness

import (
	"context"

	"sigs.k8s.io/controller-runtime/pkg/client"
)

// Edit applies change to o and stores the difference. Unlike an update, it cannot conflict with a controller that has written to
// the object since it was read.
func Edit(ctx context.Context, c client.Client, o client.Object, change func()) error {
	return c.Patch(ctx, o, patchOf(o, change))
}

// EditStatus is Edit for the status.
func EditStatus(ctx context.Context, c client.Client, o client.Object, change func()) error {
	return c.Status().Patch(ctx, o, patchOf(o, change))
}

func patchOf(o client.Object, change func()) client.Patch {
	before := o.DeepCopyObject().(client.Object)
	change()
	return client.MergeFrom(before)
}
