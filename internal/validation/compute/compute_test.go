package compute_test

import (
	"strings"
	"testing"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	"k8s.io/apimachinery/pkg/util/validation/field"
	"sigs.k8s.io/yaml"

	"github.com/sluice-kafka/sluice/internal/validation/compute"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

func TestInvalidResourcesAndHeapSizesAreRefused(t *testing.T) {
	t.Parallel()
	for written, want := range map[string]string{
		`resources: {requests: {memory: 4Gi, cpu: 500m}, limits: {memory: 4096Mi, cpu: 1}}`: "",
		`resources: {requests: {memory: 8Gi}, limits: {cpu: 1}}`:                            "",
		`resources: {limits: {example.com/gpu: 0}}`:                                         "",
		`resources: {requests: {memory: "1e999999999"}, limits: {memory: 1}}`:               "",
		`resources: {requests: {memory: 4Gi}, limits: {memory: 4G}}`:                        `spec.resources.requests[memory]: Invalid value: "4Gi": must not be above the limit, which is 4G`,
		`resources: {requests: {cpu: 1.5}, limits: {cpu: 1000m}}`:                           `spec.resources.requests[cpu]: Invalid value: "1.5": must not be above`,
		`resources: {requests: {ephemeral-storage: 2Gi}, limits: {ephemeral-storage: 1Gi}}`: "must not be above",
		`resources: {limits: {cpu: -1}}`:                                                    `spec.resources.limits[cpu]: Invalid value: "-1": must not be negative`,
		`resources: {requests: {memory: 0Gi}}`:                                              "Strimzi rejects zero",
		`jvmOptions: {-Xms: 2048m, -Xmx: 2G}`:                                               "",
		`jvmOptions: {-Xms: "0", -Xmx: 524288k}`:                                            "",
		`jvmOptions: {-Xms: 4g}`:                                                            "",
		`jvmOptions: {-Xmx: "1073741824"}`:                                                  "",
		`jvmOptions: {-Xms: 1g, -Xmx: 2Gi}`:                                                 `spec.jvmOptions.-Xmx: Invalid value: "2Gi": Java does not start with this size: write 2g `,
		`jvmOptions: {-Xms: 512MB}`:                                                         "write 512m ",
		`jvmOptions: {-Xmx: 1.5g}`:                                                          "write 1536m ",
		`jvmOptions: {-Xmx: much}`:                                                          "write a whole number",
		`jvmOptions: {-Xmx: "2048"}`:                                                        "is in bytes",
		`jvmOptions: {-Xmx: 0g}`:                                                            "without a heap",
		`jvmOptions: {-Xmx: 99999999999999g}`:                                               "such a large heap",
		`jvmOptions: {-Xms: 2049m, -Xmx: 2g}`:                                               `spec.jvmOptions.-Xms: Invalid value: "2049m": Java does not start if this is above -Xmx, which is 2g`,
	} {
		raw, err := yaml.YAMLToJSON([]byte(written))
		if err != nil {
			t.Fatal(err)
		}
		got := rule.NewResult(compute.Check(compute.DecodeContainer(field.NewPath("spec"), &apiextensionsv1.JSON{Raw: raw}))).Errors()
		if want == "" && len(got) > 0 || want != "" && (len(got) != 1 || !strings.Contains(got[0].Error(), want)) {
			t.Errorf("%s: got %v, want %q", written, got, want)
		}
	}
}
