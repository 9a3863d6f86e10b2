package admission

import (
	"fmt"
	"regexp"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/self-scaling/self-scaling/controller/cluster/internal/loan"
)

// A request may have the very value that self-scaling has written. Either a person has committed it, or a
// tool echoes the live value. Taking an echo for the user's value would make a floor permanent. So the
// value is the user's only if the request shows it. Otherwise, a request that sends the field gets a warning.

const (
	// clientSideApply is the field manager of kubectl apply, which puts the manifest into an annotation.
	// Argo CD does so too, but it may have copied live values into that manifest.
	clientSideApply = "kubectl-client-side-apply"
	// helm is the field manager of Helm. The patch of Helm 3 does not show which fields its manifest has.
	helm = "helm"
)

// appliedValues find the values of a field in the compact JSON of kubectl. They are regular expressions
// because the chart's policy cannot parse JSON.
var appliedValues = [len(loan.Fields)]*regexp.Regexp{
	loan.Floor:  regexp.MustCompile(`"minReplica(?:s|Count)":([0-9]+)`),
	loan.Target: regexp.MustCompile(`"(?:averageUtilization|targetCPUUtilizationPercentage)":([0-9]+)`),
	loan.Window: regexp.MustCompile(`"scaleDown":[{](?:"policies":[^]]*],)?(?:"selectPolicy":"[A-Za-z]+",)?"stabilizationWindowSeconds":([0-9]+)`),
}

// inAppliedManifest reports whether the request is a client-side apply of a manifest with this value. A
// manifest with our annotations is a copy of the live object.
func inAppliedManifest(o *unstructured.Unstructured, manager string, f loan.Field, value loan.Value) bool {
	manifest := o.GetAnnotations()[corev1.LastAppliedConfigAnnotation]
	if manager != clientSideApply || strings.Contains(manifest, loan.Floor.Mark()) {
		return false
	}
	for _, match := range appliedValues[f].FindAllStringSubmatch(manifest, -1) {
		if match[1] == value.String() {
			return true
		}
	}
	return false
}

// echoWarning tells the sender how to make a value their own.
func echoWarning(f loan.Field, value loan.Value) string {
	name := [...]string{loan.Floor: "minimum of replicas", loan.Target: "CPU target", loan.Window: "scale-down window"}[f]
	return fmt.Sprintf("the %s is %s only because self-scaling has set it, and your earlier value will be restored; if you mean to keep it, set the annotation %s=%s", name, value, f.OwnMark(), value)
}
