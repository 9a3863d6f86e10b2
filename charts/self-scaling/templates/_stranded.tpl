{{/* An upgrade must not leave a floor that the installation can no longer release. Whoever may create its Roles
     may also list autoscalers. Without a cluster, as under Argo CD, nothing is found. */}}

{{/* The first autoscaler that has a floor of this installation, as NAMESPACE/NAME with its kind before it.
     Takes (list . namespaces except): "" stands for all namespaces, and those of except do not count. */}}
{{- define "self-scaling.firstFloor" -}}
{{- $root := index . 0 -}}
{{- $except := index . 2 -}}
{{- $found := list -}}
{{- $kinds := dict "autoscaling/v2" "HorizontalPodAutoscaler" -}}
{{- if $root.Capabilities.APIVersions.Has "keda.sh/v1alpha1/ScaledObject" }}{{ $_ := set $kinds "keda.sh/v1alpha1" "ScaledObject" }}{{ end -}}
{{- range $namespace := index . 1 -}}
{{- range $version, $kind := $kinds -}}
{{- range (lookup $version $kind $namespace "").items -}}
{{- $marks := .metadata.annotations | default dict -}}
{{- $floor := get $marks "self-scaling.github.io/floor" -}}
{{- $ours := eq (get $marks "self-scaling.github.io/installation" | default $root.Release.Namespace) $root.Release.Namespace -}}
{{- $resting := and (get $marks "self-scaling.github.io/owned") (eq $floor (get $marks "self-scaling.github.io/user-min-replicas")) -}}
{{- $copy := contains "ScaledObject" (toJson .metadata.ownerReferences) -}}
{{- if and (not $found) $floor $ours (not $resting) (not $copy) (not (has .metadata.namespace $except)) -}}
{{- $found = list $kind .metadata.namespace .metadata.name -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- if $found }}{{ printf "%s %s/%s" (index $found 0) (index $found 1) (index $found 2) }}{{ end -}}
{{- end -}}

{{- define "self-scaling.validateReadOnly" -}}
{{- if .Values.readOnly -}}
{{- if has (get .Values.admissionPolicy "keepFloors") (list "policy" "webhook") -}}
{{- fail (printf "readOnly=true installs no admission, so admissionPolicy.keepFloors must be auto or none, but is %s" .Values.admissionPolicy.keepFloors) -}}
{{- end -}}
{{- if and .Release.IsUpgrade .Values.rbac.create -}}
{{- with include "self-scaling.firstFloor" (list . (.Values.watchNamespaces | default (list "")) list) -}}
{{- fail (printf "%s has a floor, which a read-only installation could never release: run selfscale pause --all, upgrade, and then run selfscale resume --all" .) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{/* The namespaces that the installation watches before the upgrade, from the flags of its programs. */}}
{{- define "self-scaling.validateWatched" -}}
{{- if and .Release.IsUpgrade .Values.rbac.create .Values.watchNamespaces -}}
{{- $before := list -}}
{{- range $program, $kind := dict "standalone" "StatefulSet" "controller" "Deployment" "api" "Deployment" -}}
{{- with lookup "apps/v1" $kind $.Release.Namespace (printf "%s-%s" (include "self-scaling.fullname" $) $program) -}}
{{- $flag := (first .spec.template.spec.containers).args | toJson | regexFind "-watch-namespaces=[^\"]*" -}}
{{- $before = concat $before (trimPrefix "-watch-namespaces=" $flag | splitList ",") -}}
{{- end -}}
{{- end -}}
{{- $removed := list -}}
{{- range uniq $before }}{{ if not (has . $.Values.watchNamespaces) }}{{ $removed = append $removed . }}{{ end }}{{ end -}}
{{- with include "self-scaling.firstFloor" (list . $removed .Values.watchNamespaces) -}}
{{- $namespace := splitList " " . | last | splitList "/" | first -}}
{{- fail (printf "%s has a floor, which could never be released once its namespace is not in watchNamespaces: run kubectl annotate scalingpolicies --all --overwrite --field-manager=pause --namespace %s self-scaling.github.io/paused=true, wait a few seconds, and upgrade again" . $namespace) -}}
{{- end -}}
{{- end -}}
{{- end -}}
