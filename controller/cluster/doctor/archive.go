package doctor

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/yaml"

	"github.com/self-scaling/self-scaling/controller/cluster/slim"
)

// logArchive checks for the Secrets of Argo's archive of logs. Argo mounts them into each step from the
// namespace of the Workflow, so no step starts without them. It has no finding if all is well, or if Argo's
// configuration cannot be read.
func (e *examination) logArchive(ctx context.Context) Finding {
	if e.argoController == nil {
		return Finding{}
	}
	namespace := e.argoController.Namespace
	config, err := slim.Get[corev1.ConfigMap](ctx, e.client, slim.Path("v1", namespace, "configmaps", configMapOf(&e.argoController.Spec.Template.Spec)))
	if err != nil {
		return Finding{}
	}
	// A repository in the namespace of the Workflow replaces that of the controller.
	if _, err := slim.Get[corev1.ConfigMap](ctx, e.client, slim.Path("v1", e.Namespace, "configmaps", "artifact-repositories")); err == nil {
		return Finding{}
	}
	for _, name := range archiveSecrets(config.Data) {
		if _, err := slim.Get[corev1.Secret](ctx, e.client, slim.Path("v1", e.Namespace, "secrets", name)); apierrors.IsNotFound(err) {
			return Finding{"Argo's log archive", Failure, fmt.Sprintf("Argo has archiveLogs, so each step needs the Secret %s, which namespace %s lacks", name, e.Namespace),
				fmt.Sprintf("copy that Secret from namespace %s, or turn archiveLogs off in ConfigMap %s", namespace, config.Name)}
		}
	}
	return Finding{}
}

// configMapOf returns the name of the ConfigMap that Argo's controller reads.
func configMapOf(pod *corev1.PodSpec) string {
	for _, c := range pod.Containers {
		for i, arg := range c.Args {
			if name, ok := strings.CutPrefix(arg, "--configmap="); ok {
				return name
			}
			if arg == "--configmap" && i+1 < len(c.Args) {
				return c.Args[i+1]
			}
		}
	}
	return "workflow-controller-configmap"
}

// archiveSecrets returns the Secrets of the artifact repository in Argo's configuration, if logs are archived
// there. The configuration has one entry for each setting, or all of them in the entry config.
func archiveSecrets(data map[string]string) []string {
	var config struct {
		ArtifactRepository map[string]any `json:"artifactRepository"`
	}
	if yaml.Unmarshal([]byte(data["config"]), &config) != nil || config.ArtifactRepository == nil {
		_ = yaml.Unmarshal([]byte(data["artifactRepository"]), &config.ArtifactRepository) // what Argo cannot read has no effect
	}
	if config.ArtifactRepository["archiveLogs"] != true {
		return nil
	}
	names := map[string]bool{}
	for _, driver := range config.ArtifactRepository {
		settings, _ := driver.(map[string]any)
		for key, value := range settings {
			selector, _ := value.(map[string]any)
			if name, ok := selector["name"].(string); ok && strings.HasSuffix(key, "Secret") {
				names[name] = true
			}
		}
	}
	return slices.Sorted(maps.Keys(names))
}
