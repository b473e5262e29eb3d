package main

import (
	"context"
	"fmt"
	"strings"

	autoscalingv1 "k8s.io/api/autoscaling/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/serializer"
	"k8s.io/client-go/kubernetes/scheme"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

// show shows resources in the columns that the API server gives them.
func (k *kubectl) show(ctx context.Context, resources string) error {
	k.command("kubectl get %s -n %s", resources, namespace)
	for i, resource := range strings.Split(resources, ",") {
		if i > 0 {
			k.blank()
		}
		table, err := k.table(ctx, resource)
		if err != nil {
			return err
		}
		var c columns
		for _, line := range c.lines(table) {
			k.answer(line)
		}
	}
	return nil
}

func (k *kubectl) table(ctx context.Context, resource string) (*metav1.Table, error) {
	cfg := rest.CopyConfig(k.config)
	cfg.GroupVersion, cfg.APIPath = &apiv1.GroupVersion, "/apis"
	cfg.NegotiatedSerializer = serializer.WithoutConversionCodecFactory{CodecFactory: scheme.Codecs}
	c, err := rest.RESTClientFor(cfg)
	if err != nil {
		return nil, err
	}
	table := &metav1.Table{}
	err = c.Get().Namespace(namespace).Resource(plural(resource)).
		SetHeader("Accept", "application/json;as=Table;v=v1;g=meta.k8s.io").Do(ctx).Into(table)
	if err != nil {
		return nil, fmt.Errorf("getting %s: %w", resource, err)
	}
	return table, nil
}

func plural(resource string) string {
	return strings.TrimSuffix(resource, "s") + "s"
}

// columns are the column widths of a table. They only grow, so that later rows line up with earlier rows.
type columns []int

// lines returns the lines of a table, starting with the header. It omits the columns that kubectl shows only with -o wide.
func (c *columns) lines(t *metav1.Table) []string {
	lines := make([]string, 1+len(t.Rows))
	shown := 0
	for i, column := range t.ColumnDefinitions {
		if column.Priority > 0 {
			continue
		}
		cells := []string{strings.ToUpper(column.Name)}
		for _, row := range t.Rows {
			text := ""
			if row.Cells[i] != nil {
				text = fmt.Sprint(row.Cells[i])
			}
			cells = append(cells, text)
		}
		if shown == len(*c) {
			*c = append(*c, 0)
		}
		for _, cell := range cells {
			(*c)[shown] = max((*c)[shown], len(cell))
		}
		for n, cell := range cells {
			lines[n] += fmt.Sprintf("%-*s  ", (*c)[shown], cell)
		}
		shown++
	}
	for n := range lines {
		lines[n] = strings.TrimRight(lines[n], " ")
	}
	return lines
}

// scale uses the scale subresource, as kubectl scale does.
func (k *kubectl) scale(ctx context.Context, pool string, replicas int32) error {
	k.command("kubectl scale kafkanodepool %s -n %s --replicas=%d", pool, namespace, replicas)
	p := &apiv1.KafkaNodePool{ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: pool}}
	// Without a resource version, which would conflict whenever the operator writes the pool's status.
	s := &autoscalingv1.Scale{Spec: autoscalingv1.ScaleSpec{Replicas: replicas}}
	err := k.SubResource("scale").Update(ctx, p, client.WithSubResourceBody(s))
	for _, text := range k.warnings.take() {
		k.answer("Warning: " + text)
	}
	if err != nil {
		return fmt.Errorf("scaling pool %s: %w", pool, err)
	}
	k.answer(fmt.Sprintf("kafkanodepool.kafka.strimzi.io/%s scaled", pool))
	return nil
}
