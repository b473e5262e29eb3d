package crds

import (
	"context"
	"fmt"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/openapi"
	ctrl "sigs.k8s.io/controller-runtime"

	"github.com/sluice-kafka/sluice/internal/kube/events"
	"github.com/sluice-kafka/sluice/internal/kube/podsets"
	"github.com/sluice-kafka/sluice/internal/kube/served"
)

// checkInterval is both the interval and the timeout of StrimziCheck.
const checkInterval = 30 * time.Second

const reasonStrimziLacksItsCRDs = "StrimziLacksItsCRDs"

// StrimziCheck warns if Strimzi is installed but uses CRDs that came from Sluice. That is a problem, because Sluice's CRDs
// accept values that Strimzi cannot read.
//
// The check runs periodically in the operator replica that is the leader. It reads only the API server's discovery and
// OpenAPI documents. These need no permissions, so the check also works if an administrator applied the CRDs and the operator
// may not read them.
type StrimziCheck struct {
	Mapper    meta.RESTMapper
	Documents openapi.ClientWithContext
	// Recorder is nil if the operator may not record Events about cluster-wide objects.
	Recorder events.Recorder

	// lastDocumentURL is the URL of the OpenAPI document that was last read. The URL changes whenever the document does.
	lastDocumentURL string
	// lastReportedCRDs has the names of the CRDs that the last warning was about.
	lastReportedCRDs string
}

// Start implements manager.Runnable.
func (c *StrimziCheck) Start(ctx context.Context) error {
	wait.UntilWithContext(ctx, func(ctx context.Context) {
		checkCtx, cancel := context.WithTimeout(ctx, checkInterval)
		defer cancel()
		if err := c.check(checkCtx); err != nil && ctx.Err() == nil {
			ctrl.LoggerFrom(ctx).Info("Could not check whether Strimzi has its own CRDs: trying again", "reason", err.Error())
		}
	}, checkInterval)
	return nil
}

func (c *StrimziCheck) check(ctx context.Context) error {
	// Strimzi counts as installed if the API server serves StrimziPodSets.
	if installed, err := podsets.IsCRDInstalled(c.Mapper); err != nil || !installed {
		return err
	}
	document, err := served.Read(ctx, c.Documents, c.lastDocumentURL)
	if err != nil || document == nil {
		return err
	}
	names, err := sluiceCRDsIn(document)
	if err != nil {
		return err
	}
	c.lastDocumentURL = document.Location
	c.reportIfChanged(ctx, names)
	return nil
}

// sluiceCRDsIn returns the names of the CRDs that are served with Sluice's schemas. Only these schemas preserve unknown fields at
// the top level; Strimzi's do not.
func sluiceCRDsIn(document *served.Document) ([]string, error) {
	all, err := All()
	if err != nil {
		return nil, fmt.Errorf("reading the CRDs: %w", err)
	}
	var names []string
	for _, crd := range all {
		var schema struct {
			KeepsUnknown bool `json:"x-kubernetes-preserve-unknown-fields"`
		}
		// Decode fails for a kind that is not installed.
		if document.Decode(crd.Spec.Names.Kind, &schema) == nil && schema.KeepsUnknown {
			names = append(names, crd.Name)
		}
	}
	return names, nil
}

func (c *StrimziCheck) reportIfChanged(ctx context.Context, names []string) {
	list := strings.Join(names, ", ")
	if list == c.lastReportedCRDs {
		return
	}
	c.lastReportedCRDs = list
	if len(names) == 0 {
		ctrl.LoggerFrom(ctx).Info("Strimzi has its own CRDs now")
		return
	}
	message := "Strimzi is installed, but these CRDs are Sluice's: " + list + ". They accept values that Strimzi cannot read, " +
		"and lack the version v1beta2, which Strimzi before 1.0 needs. Apply Strimzi's CRDs with kubectl apply --server-side --force-conflicts"
	ctrl.LoggerFrom(ctx).Error(nil, message)
	if c.Recorder != nil {
		regarding := &corev1.ObjectReference{APIVersion: apiextensionsv1.SchemeGroupVersion.String(), Kind: "CustomResourceDefinition", Name: names[0]}
		c.Recorder.Eventf(regarding, nil, corev1.EventTypeWarning, reasonStrimziLacksItsCRDs, "Compare", "%s", message)
	}
}
