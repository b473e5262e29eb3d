package volumerestarts

import apiv1 "github.com/sluice-kafka/sluice/api/v1"

// consent reports whether Sluice may restart a pod: its owner says so, or the list is in an
// annotation, for which nothing else restarts pods.
func consent(c *Cluster, v *podState) bool {
	if pool := c.Pools[v.id.Pool]; pool != nil {
		if value, ok := pool.Annotations[apiv1.AnnotationRollVolumes]; ok {
			return value == "true"
		}
	}
	if m := c.main(); m != nil {
		if value, ok := m.GetAnnotations()[apiv1.AnnotationRollVolumes]; ok {
			return value == "true"
		}
	}
	return v.applied.InAnnotation()
}
