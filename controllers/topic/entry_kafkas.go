package topic

import (
	"cmp"
	"context"
	"sync"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/topic/connection"
	"github.com/sluice-kafka/sluice/internal/topic/effective"
)

// entryKafka keeps the effective.Link of an entry in externalClusters up to date.
type entryKafka struct {
	connection *connection.Connection

	mu           sync.Mutex
	isLoaded     bool
	link, stored effective.Link
}

// kafkaOfEntry implements reconcile.Config.KafkaOfEntry. It calls the API server only once, and when the link changes.
func (c *Controller) kafkaOfEntry(ctx context.Context, entry connection.Cluster, existing []*apiv1.Kafka) (key, error) {
	e := c.entryKafkas[entry.Name]
	e.mu.Lock()
	defer e.mu.Unlock()
	ctx, cancel := context.WithTimeout(ctx, connection.RequestTimeout)
	defer cancel()
	record := key{Namespace: c.opts.Namespace, Name: effective.LinkConfigMap(entry.Name)}
	if !e.isLoaded && record.Namespace != "" {
		// An operator that may not read the ConfigMap has never written it, and must still delete the topics of a hosted Kafka.
		var cm corev1.ConfigMap
		if err := c.reconcileConfig.Live.Get(ctx, record, &cm); client.IgnoreNotFound(err) != nil && !apierrors.IsForbidden(err) {
			return key{}, err
		}
		e.stored = effective.LinkFrom(cm.Data)
		e.link, e.isLoaded = e.stored, true
	}
	var starting key
	e.link, starting = e.link.Updated(entry.LeadsTo, existing, e.connection.ClusterID())
	if e.link != e.stored && e.isLoaded {
		if err := c.storeLink(ctx, record, e.link); err != nil {
			ctrl.LoggerFrom(ctx).Error(err, "Failed to store which Kafka an external cluster leads to: trying again", "configMap", record)
		} else {
			e.stored = e.link
		}
	}
	return cmp.Or(e.link.Kafka, starting), nil
}

func (c *Controller) storeLink(ctx context.Context, record key, link effective.Link) error {
	cm := &corev1.ConfigMap{}
	if err := c.reconcileConfig.Live.Get(ctx, record, cm); client.IgnoreNotFound(err) != nil {
		return err
	}
	cm.Namespace, cm.Name, cm.Data = record.Namespace, record.Name, link.Data()
	if cm.ResourceVersion == "" {
		return c.reconcileConfig.Client.Create(ctx, cm)
	}
	return c.reconcileConfig.Client.Update(ctx, cm)
}
