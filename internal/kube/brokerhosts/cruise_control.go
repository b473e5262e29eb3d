package brokerhosts

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/intstr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cruisecontrol"
)

// CruiseControl returns the client of a Kafka's Cruise Control. The client looks up the pod behind the Service in the URL, and
// connects directly to that pod, which must be in the Kafka's namespace. It does not use DNS or the Service's endpoints,
// because a tenant could point those at any address.
func CruiseControl(apiReader client.Reader, kafka types.NamespacedName, location cruisecontrol.Location) *cruisecontrol.Client {
	return &cruisecontrol.Client{
		URL: location.URL,
		Credentials: func(ctx context.Context) (cruisecontrol.Credentials, error) {
			return readCredentials(ctx, apiReader, types.NamespacedName{Namespace: kafka.Namespace, Name: location.Secret})
		},
		Dial: func(ctx context.Context, network, address string) (net.Conn, error) {
			service, err := apiv1.ParseCruiseControlURL(location.URL, kafka.Namespace)
			if err != nil {
				return nil, fmt.Errorf("the URL %w", err)
			}
			_, port, _ := net.SplitHostPort(address)
			if address, err = resolveServiceToPodAddress(ctx, apiReader, kafka, service, port); err != nil {
				return nil, err
			}
			return new(net.Dialer).DialContext(ctx, network, address)
		},
	}
}

// readCredentials reads the CA, username and password for Cruise Control from a Secret. An empty name means no credentials.
func readCredentials(ctx context.Context, apiReader client.Reader, name types.NamespacedName) (cruisecontrol.Credentials, error) {
	if name.Name == "" {
		return cruisecontrol.Credentials{}, nil
	}
	secret := &corev1.Secret{}
	err := apiReader.Get(ctx, name, secret)
	if apierrors.IsForbidden(err) {
		err = fmt.Errorf("the operator has no permission to get the Secret %s: add {namespace: %s, name: %s} to the chart's value topics.credentials.secrets",
			name, name.Namespace, name.Name)
	}
	trimmedValue := func(key string) string { return strings.TrimRight(string(secret.Data[key]), "\r\n") }
	return cruisecontrol.Credentials{CA: secret.Data["ca.crt"], Username: trimmedValue("username"),
		Password: trimmedValue("password")}, err
}

// resolveServiceToPodAddress returns the address of the pod behind the port of a Service.
func resolveServiceToPodAddress(ctx context.Context, apiReader client.Reader, kafka types.NamespacedName, serviceName,
	port string) (string, error) {
	service := &corev1.Service{}
	if err := apiReader.Get(ctx, types.NamespacedName{Namespace: kafka.Namespace, Name: serviceName}, service); err != nil {
		return "", err
	}
	i := slices.IndexFunc(service.Spec.Ports, func(p corev1.ServicePort) bool { return strconv.Itoa(int(p.Port)) == port })
	if i < 0 || len(service.Spec.Selector) == 0 {
		return "", fmt.Errorf("the Service %s must have a selector and the port %s", serviceName, port)
	}
	var list corev1.PodList
	if err := apiReader.List(ctx, &list, client.InNamespace(kafka.Namespace), client.MatchingLabels(service.Spec.Selector)); err != nil {
		return "", err
	}
	pod, err := singleCruiseControlPod(list.Items)
	if err == nil {
		err = checkBelongsToKafka(ctx, apiReader, kafka, cmp.Or(pod.Labels[apiv1.LabelCluster], service.Labels[apiv1.LabelCluster]))
	}
	if err != nil {
		return "", fmt.Errorf("the Service %s %w", serviceName, err)
	}
	return podAddress(pod, service.Spec.Ports[i].TargetPort)
}

// checkBelongsToKafka returns an error if the Cruise Control may belong to another Kafka in the namespace. Without this
// check, a URL that was copied from another Kafka's annotations could make Sluice change the topics of the wrong cluster.
//
// clusterLabel is the label strimzi.io/cluster of Cruise Control's pod or Service. It may be empty only if the namespace has
// no second Kafka.
func checkBelongsToKafka(ctx context.Context, apiReader client.Reader, kafka types.NamespacedName, clusterLabel string) error {
	if clusterLabel == kafka.Name {
		return nil
	}
	if clusterLabel != "" {
		return fmt.Errorf("belongs to Kafka %s", clusterLabel)
	}
	var kafkas apiv1.KafkaList
	if err := apiReader.List(ctx, &kafkas, client.InNamespace(kafka.Namespace), client.Limit(2)); err != nil {
		return fmt.Errorf("cannot be checked: %w", err)
	}
	if len(kafkas.Items) > 1 {
		return fmt.Errorf("needs the label %s with the name of its Kafka, because the namespace has several Kafkas", apiv1.LabelCluster)
	}
	return nil
}

// singleCruiseControlPod picks the pod to connect to. A lone pod only has to be running, but among several pods, exactly one
// must be ready. A rolling update can leave two pods ready. That is an error, because the new pod does not know which
// reassignments the old pod is still executing.
func singleCruiseControlPod(pods []corev1.Pod) (*corev1.Pod, error) {
	pods = slices.DeleteFunc(pods, func(p corev1.Pod) bool {
		return p.Status.Phase != corev1.PodRunning || !isReady(p) && len(pods) > 1
	})
	switch {
	case len(pods) > 1:
		return nil, fmt.Errorf("has %d pods, but only one Cruise Control may move replicas", len(pods))
	case len(pods) == 0 || !isReachable(&pods[0]):
		return nil, errors.New("has no running pod with its own IP address")
	}
	return &pods[0], nil
}

// podAddress returns the IP address and port of a pod for a Service's targetPort, which is a number or a container port's
// name.
func podAddress(pod *corev1.Pod, port intstr.IntOrString) (string, error) {
	if port.Type == intstr.Int {
		return net.JoinHostPort(pod.Status.PodIP, port.String()), nil
	}
	for _, c := range slices.Concat(pod.Spec.Containers, pod.Spec.InitContainers) {
		for _, p := range c.Ports {
			if p.Name == port.StrVal {
				return net.JoinHostPort(pod.Status.PodIP, strconv.Itoa(int(p.ContainerPort))), nil
			}
		}
	}
	return "", fmt.Errorf("pod %s has no port %s", pod.Name, port.StrVal)
}
