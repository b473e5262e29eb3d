package brokerconfig

import (
	"cmp"
	"errors"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"math"
	"net"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"
	utiljson "k8s.io/apimachinery/pkg/util/json"
	"k8s.io/apimachinery/pkg/util/validation"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/nodepool"
)

// ListenerConfiguration has the fields of a listener's configuration that Sluice supports.
type ListenerConfiguration struct {
	Bootstrap struct {
		ServiceConfiguration
		AlternativeNames []string `json:"alternativeNames"`
	} `json:"bootstrap"`
	Brokers                []BrokerConfiguration `json:"brokers"`
	AdvertisedHostTemplate string                `json:"advertisedHostTemplate"`
	AdvertisedPortTemplate string                `json:"advertisedPortTemplate"`
	AnnotationsTemplate    map[string]string     `json:"perBrokerAnnotationsTemplate"`
	LabelsTemplate         map[string]string     `json:"perBrokerLabelsTemplate"`
	Certificate            *CertificateSource    `json:"brokerCertChainAndKey"`

	PreferredAddressType     corev1.NodeAddressType              `json:"preferredNodePortAddressType"`
	ExternalTrafficPolicy    corev1.ServiceExternalTrafficPolicy `json:"externalTrafficPolicy"`
	IPFamilyPolicy           *corev1.IPFamilyPolicy              `json:"ipFamilyPolicy"`
	IPFamilies               []corev1.IPFamily                   `json:"ipFamilies"`
	PublishNotReadyAddresses *bool                               `json:"publishNotReadyAddresses"`

	// The following fields apply only to listeners of type loadbalancer.
	Class                  *string  `json:"class"`
	SourceRanges           []string `json:"loadBalancerSourceRanges"`
	Finalizers             []string `json:"finalizers"`
	CreateBootstrapService *bool    `json:"createBootstrapService"`
	AllocateNodePorts      *bool    `json:"allocateLoadBalancerNodePorts"`
}

// ServiceConfiguration has the settings that both the bootstrap Service and each broker's Service support.
type ServiceConfiguration struct {
	NodePort       int32             `json:"nodePort"`
	LoadBalancerIP string            `json:"loadBalancerIP"`
	Annotations    map[string]string `json:"annotations"`
	Labels         map[string]string `json:"labels"`
}

// BrokerConfiguration is one entry of a listener's configuration.brokers.
type BrokerConfiguration struct {
	ServiceConfiguration
	Broker         *int32 `json:"broker"`
	AdvertisedHost string `json:"advertisedHost"`
	AdvertisedPort int64  `json:"advertisedPort"`
}

// CertificateSource is a listener's brokerCertChainAndKey: the user's Secret, and its entries with the certificate and the
// private key.
type CertificateSource struct {
	SecretName  string `json:"secretName"`
	Certificate string `json:"certificate"`
	Key         string `json:"key"`
}

// ConfigurationOf returns as much of a listener's configuration as can be decoded. brokerpod.CheckKafka reports the errors.
func ConfigurationOf(l apiv1.KafkaListener) (c ListenerConfiguration) {
	if l.Configuration != nil {
		_ = utiljson.Unmarshal(l.Configuration.Raw, &c)
	}
	if !l.TLS {
		c.Certificate = nil
	}
	return c
}

// IsExternalOrCustomized reports whether a listener is set up for outside clients. That is true for the types nodeport and
// loadbalancer. It is also true for an internal listener with per-broker settings, custom advertised addresses, alternative
// names, or the user's own certificate.
func IsExternalOrCustomized(l apiv1.KafkaListener) bool {
	c := ConfigurationOf(l)
	return IsExternal(l) || c.Certificate != nil || len(c.Brokers)+len(c.Bootstrap.AlternativeNames) > 0 ||
		c.AdvertisedHostTemplate+c.AdvertisedPortTemplate != ""
}

// ForBroker returns a broker's entry in configuration.brokers, with missing fields filled in from the listener's templates.
func (c ListenerConfiguration) ForBroker(n nodepool.Node) (b BrokerConfiguration, err error) {
	b = c.entryOf(n.ID)
	expand := strings.NewReplacer("{nodeId}", strconv.Itoa(int(n.ID)), "{nodePodName}", n.Pod).Replace
	b.Annotations = valuesOrTemplate(b.Annotations, c.AnnotationsTemplate, expand)
	b.Labels = valuesOrTemplate(b.Labels, c.LabelsTemplate, expand)
	b.AdvertisedHost = cmp.Or(b.AdvertisedHost, expand(c.AdvertisedHostTemplate))
	if b.AdvertisedHost != "" && !IsHost(b.AdvertisedHost) {
		return b, fmt.Errorf("the advertised host %.300q is no DNS name or IP address: write it without a port, as in kafka-{nodeId}.example.com", b.AdvertisedHost)
	}
	if b.AdvertisedPort == 0 && c.AdvertisedPortTemplate != "" {
		b.AdvertisedPort, err = evaluatePort(expand(c.AdvertisedPortTemplate))
	}
	return b, err
}

// entryOf returns the first entry for a broker, or an empty entry.
func (c ListenerConfiguration) entryOf(id int32) BrokerConfiguration {
	for _, entry := range c.Brokers {
		if entry.Broker != nil && *entry.Broker == id {
			return entry
		}
	}
	return BrokerConfiguration{}
}

// WrittenAnnotations returns the annotations for a broker's Service as the user wrote them, without expanding placeholders. A
// key such as example.com/broker-{nodeId} is then the same for all brokers, so their keys can be compared.
func (c ListenerConfiguration) WrittenAnnotations(id int32) map[string]string {
	return valuesOrTemplate(c.entryOf(id).Annotations, c.AnnotationsTemplate, func(text string) string { return text })
}

// valuesOrTemplate returns a broker's own labels or annotations if it has any, and otherwise the expanded template.
func valuesOrTemplate(brokerValues, template map[string]string, expand func(string) string) map[string]string {
	if len(brokerValues) > 0 {
		return brokerValues
	}
	expanded := map[string]string{}
	for key, value := range template {
		expanded[expand(key)] = expand(value)
	}
	return expanded
}

// IsHost reports whether a text is a DNS name or an IP address that clients can connect to.
func IsHost(text string) bool {
	if ip := net.ParseIP(text); ip != nil {
		return !ip.IsUnspecified()
	}
	return len(validation.IsDNS1123Subdomain(strings.ToLower(text))) == 0
}

// IsValidSubjectAltName reports whether a text can be a subject alternative name in a certificate: a host as in IsHost, or a
// wildcard such as *.example.com.
func IsValidSubjectAltName(text string) bool { return IsHost(strings.TrimPrefix(text, "*.")) }

// ErrPortRange means that advertisedPortTemplate is a valid formula, but its result for one node is not a valid port. The
// results for other nodes may be valid.
var ErrPortRange = errors.New("is no port from 1 to 65535: correct advertisedPortTemplate")

const maxFormulaLength = 200

// evaluatePort computes the port from an advertisedPortTemplate in which {nodeId} is already replaced, such as "9000 + 2".
// Such a formula is also a Go expression, so Go's parser can read it.
func evaluatePort(formula string) (int64, error) {
	port := math.NaN()
	if len(formula) <= maxFormulaLength {
		if parsed, err := parser.ParseExpr(formula); err == nil {
			port = evaluateArithmetic(parsed)
		}
	}
	switch {
	case math.IsNaN(port):
		return 0, errors.New("advertisedPortTemplate may have only numbers, {nodeId}, +, -, * and parentheses: write a short formula such as 9000 + {nodeId}")
	case port < 1 || port > math.MaxUint16:
		return 0, fmt.Errorf("%s %w", formula, ErrPortRange)
	}
	return int64(port), nil
}

// evaluateArithmetic computes an expression of sums, differences and products of numbers. It returns NaN for any other
// expression.
func evaluateArithmetic(e ast.Expr) float64 {
	switch e := e.(type) {
	case *ast.ParenExpr:
		return evaluateArithmetic(e.X)
	case *ast.BasicLit:
		if n, err := strconv.ParseFloat(e.Value, 64); err == nil {
			return n
		}
	case *ast.BinaryExpr:
		x, y := evaluateArithmetic(e.X), evaluateArithmetic(e.Y)
		if result, ok := map[token.Token]float64{token.ADD: x + y, token.SUB: x - y, token.MUL: x * y}[e.Op]; ok {
			return result
		}
	}
	return math.NaN()
}
