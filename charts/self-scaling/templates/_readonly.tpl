{{/* A read-only installation cannot release a floor, so an upgrade must not leave it one. Whoever may create
     its Roles may also list autoscalers. */}}
{{- define "self-scaling.validateReadOnly" -}}
{{- if .Values.readOnly -}}
{{- if has (get .Values.admissionPolicy "keepFloors") (list "policy" "webhook") -}}
{{- fail (printf "readOnly=true installs no admission, so admissionPolicy.keepFloors must be auto or none, but is %s" .Values.admissionPolicy.keepFloors) -}}
{{- end -}}
{{- if and .Release.IsUpgrade .Values.rbac.create -}}
{{- $kinds := dict "autoscaling/v2" "HorizontalPodAutoscaler" -}}
{{- if .Capabilities.APIVersions.Has "keda.sh/v1alpha1/ScaledObject" }}{{ $_ := set $kinds "keda.sh/v1alpha1" "ScaledObject" }}{{ end -}}
{{- range $namespace := .Values.watchNamespaces | default (list "") -}}
{{- range $version, $kind := $kinds -}}
{{- range (lookup $version $kind $namespace "").items -}}
{{- $marks := .metadata.annotations | default dict -}}
{{- $floor := get $marks "self-scaling.github.io/floor" -}}
{{- $ours := eq (get $marks "self-scaling.github.io/installation" | default $.Release.Namespace) $.Release.Namespace -}}
{{- $resting := and (get $marks "self-scaling.github.io/owned") (eq $floor (get $marks "self-scaling.github.io/user-min-replicas")) -}}
{{- $copy := contains "ScaledObject" (toJson .metadata.ownerReferences) -}}
{{- if and $floor $ours (not $resting) (not $copy) -}}
{{- fail (printf "%s %s/%s has a floor, which a read-only installation could never release: run selfscale pause --all, upgrade, and then run selfscale resume --all" $kind .metadata.namespace .metadata.name) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}
