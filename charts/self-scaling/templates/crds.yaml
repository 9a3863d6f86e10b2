{{- range $resource := list "scalingpolicies" "scalingevents" }}
{{- if include "self-scaling.owns" (list $ $resource) }}
{{- $crd := $.Files.Get (printf "files/%s.yaml" $resource) | fromYaml }}
{{- if $.Values.crds.keep }}
{{- $annotations := merge (dict "helm.sh/resource-policy" "keep") (get $crd.metadata "annotations" | default dict) }}
{{- $_ := set $crd.metadata "annotations" $annotations }}
{{- end }}
{{- $_ := set $crd.metadata "labels" (merge (include "self-scaling.labels" $ | fromYaml) (get $crd.metadata "labels" | default dict)) }}
---
{{ toYaml $crd }}
{{- end }}
{{- end }}
