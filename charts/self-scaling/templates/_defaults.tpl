{{/* The value defaults as JSON for a flag, after the checks that values.schema.json cannot make. Kubernetes would
     expand $(NAME) in an argument, and Argo two opening braces, so JSON's escapes stand in their place. */}}
{{- define "self-scaling.defaults" -}}
{{- range $i, $entry := .Values.defaults }}
{{- with include "self-scaling.defaultsProblems" (list $ $entry) | trim }}
{{- fail (printf "defaults[%d]: %s" $i (splitList "\n" . | first)) }}
{{- end }}
{{- end }}
{{- toJson .Values.defaults | replace "$" "\\u0024" | replace "{{" "\\u007b\\u007b" }}
{{- end -}}

{{/* What is wrong with an entry, one problem a line. Takes (list . entry). */}}
{{- define "self-scaling.defaultsProblems" -}}
{{- $watched := (index . 0).Values.watchNamespaces }}
{{- $e := index . 1 }}
{{- range dig "namespaces" list $e }}
{{- if and $watched (not (has . $watched)) }}
the namespace {{ . }} is not watched; add it to watchNamespaces, or remove it here
{{- end }}
{{- end }}
{{- range dig "selector" "matchExpressions" list $e }}
{{- if eq (has .operator (list "In" "NotIn")) (empty (get . "values")) }}
the selector's expression for {{ .key }} must have values with In and NotIn, and none with Exists and DoesNotExist
{{- end }}
{{- end }}
{{- if and (hasKey $e "maxReplicas") (gt (int (dig "minReplicas" 0 $e)) (int $e.maxReplicas)) }}
minReplicas must not be above maxReplicas, which is {{ $e.maxReplicas }}, but is {{ $e.minReplicas }}
{{- end }}
{{- if and (hasKey $e "promoteAfter") (hasKey $e "mode") (ne (toString $e.mode) "Shadow") }}
promoteAfter begins in mode Shadow, but the entry has another mode; remove one of them
{{- end }}
{{- range $name, $duration := pick $e "leadTime" "hold" "maxWait" }}
{{- $start := toDate "2006" "2000" }}
{{- if gt (sub (dateModify $duration $start | unixEpoch | atoi) (unixEpoch $start | atoi)) 86400 }}
{{ $name }} must be from 0s to 24h, but is {{ $duration }}
{{- end }}
{{- end }}
{{- range $list, $items := pick $e "announced" "ignored" }}
{{- $names := list }}
{{- range $items }}
{{- if has .name $names }}
{{ $list }} must have each name once, but has {{ quote .name }} twice
{{- end }}
{{- $names = append $names .name }}
{{- end }}
{{- end }}
{{- range dig "announced" list $e }}
{{- if eq (hasKey . "minReplicas") (hasKey . "times") }}
the announced floor {{ quote .name }} must have either minReplicas or times
{{- end }}
{{- if and (hasKey . "date") (hasKey . "days") }}
the announced floor {{ quote .name }} must not have both date and days
{{- end }}
{{- if and (hasKey . "date") (toDate "2006-01-02" .date).IsZero }}
the announced floor {{ quote .name }} must have a date that exists, but has {{ .date }}
{{- end }}
{{- end }}
{{- range dig "ignored" list $e }}
{{- $from := toDate "2006-01-02T15:04:05Z07:00" .from }}
{{- if or $from.IsZero (not ($from.Before (toDate "2006-01-02T15:04:05Z07:00" .to))) }}
the ignored period {{ quote .name }} must have from before to, both as in 2026-03-17T10:00:00Z
{{- end }}
{{- end }}
{{- end -}}
