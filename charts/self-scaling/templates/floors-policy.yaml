{{- /* Keeps floors through a deployment. It is the function Keep of controller/cluster/admission, in CEL.
An absent value is -1. It is one mutation, so that an error changes nothing at all. */}}
{{- if eq (include "self-scaling.keepFloors" .) "policy" }}
{{- $version := include "self-scaling.mutatingPolicies" . | default "v1" }}
{{- $mark := "self-scaling.github.io/" }}
{{- $path := "/metadata/annotations/self-scaling.github.io~1" }}
{{- $fields := dict
  "floor" (dict "words" "minimum of replicas" "applied" `"minReplica(s|Count)":` "mark" "floor" "own" "user-min-replicas" "name" "variables.least" "above" list "path" "'/spec/' + variables.least")
  "target" (dict "words" "CPU target" "applied" `"(averageUtilization|targetCPUUtilizationPercentage)":` "mark" "target" "own" "user-target" "name" "(variables.first ? 'targetCPUUtilizationPercentage' : 'metrics')" "above" list "path" "variables.first ? '/spec/targetCPUUtilizationPercentage' : '/spec/metrics/' + string(variables.cpu[1][0]) + '/resource/target/averageUtilization'")
  "window" (dict "words" "scale-down window" "applied" `"scaleDown":[{]("policies":[^]]*],)?("selectPolicy":"[A-Za-z]+",)?"stabilizationWindowSeconds":` "mark" "stabilization-window" "own" "user-stabilization-window" "name" "'stabilizationWindowSeconds'" "above" (list "behavior" "scaleDown") "path" "'/spec/behavior/scaleDown/stabilizationWindowSeconds'") }}
apiVersion: admissionregistration.k8s.io/{{ $version }}
kind: MutatingAdmissionPolicy
metadata:
  {{- include "self-scaling.floors.metadata" . | nindent 2 }}
spec:
  failurePolicy: Ignore
  reinvocationPolicy: Never
  matchConstraints:
    matchPolicy: Equivalent
    objectSelector: {}
    namespaceSelector: {{ include "self-scaling.floors.namespaces" . }}
    resourceRules:
      {{- include "self-scaling.floors.rules" . | nindent 6 }}
      # Unlike for a webhook, the API server cannot convert the result back to this version.
      - {apiGroups: [autoscaling], apiVersions: [v1], resources: [horizontalpodautoscalers], operations: [UPDATE], scope: Namespaced}
  matchConditions:
    {{- include "self-scaling.floors.conditions" . | nindent 4 }}
  variables:
    - name: before
      expression: oldObject.metadata.?annotations.orValue({})
    - name: marks
      expression: object.metadata.?annotations.orValue({})
    - name: managers
      expression: object.metadata.?managedFields.orValue([])
    # A policy has no clock, but the API server has just noted the time of this request in managedFields.
    - name: holds
      expression: >-
        '{{ $mark }}floor' in variables.before && variables.marks[?'{{ $mark }}paused'].orValue('false') == 'false' &&
        object.spec.scaleTargetRef.name == oldObject.spec.scaleTargetRef.name &&
        object.spec.scaleTargetRef.?kind.orValue('Deployment') == oldObject.spec.scaleTargetRef.?kind.orValue('Deployment') &&
        variables.managers.exists(m, has(m.time)) &&
        variables.managers.all(m, !has(m.time) || timestamp(m.time) < timestamp(variables.before['{{ $mark }}expires']))
    - name: manager
      expression: request.options.?fieldManager.orValue('')
    # The manifest of a client-side apply. One with our annotations is a copy of the live object.
    - name: applied
      expression: >-
        [variables.marks[?'kubectl.kubernetes.io/last-applied-configuration'].orValue('')].map(text,
        variables.manager == 'kubectl-client-side-apply' && !text.contains('{{ $mark }}floor') ? string(text) : '')[0]
    - name: first
      expression: request.kind.version == 'v1'
    - name: least
      expression: "request.kind.kind == 'ScaledObject' ? 'minReplicaCount' : 'minReplicas'"
    - name: most
      expression: int(object.spec.?maxReplicas.orValue(object.spec.?maxReplicaCount.orValue(100)))
    # Each of the next four has two entries: what was, and what is sent.
    - name: cpu
      expression: >-
        [oldObject, object].map(o, o.spec.?metrics.orValue([]).transformList(i, m,
        m.type == 'Resource' && m.resource.name == 'cpu' && m.resource.target.type == 'Utilization', int(i)))
    - name: floor
      expression: "[oldObject, object].map(o, int(o.spec[?variables.least].orValue(-1)))"
    - name: target
      expression: >-
        [oldObject, object].transformList(i, o, size(variables.cpu[i]) != 1 ? int(o.spec.?targetCPUUtilizationPercentage.orValue(-1)) :
        int(o.spec.metrics[variables.cpu[i][0]].resource.target.?averageUtilization.orValue(-1)))
    - name: window
      expression: "[oldObject, object].map(o, int(o.spec.?behavior.?scaleDown.?stabilizationWindowSeconds.orValue(-1)))"
    - name: event
      expression: >-
        [variables.before[?'{{ $mark }}event-floor'].orValue('')].map(text, text.matches('^[0-9]{1,9} ') ? int(text.split(' ')[0]) : -1)[0]
    # The user's own minimum has held the pods of an event, and the request lowers it.
    - name: uncovered
      expression: >-
        variables.before[?'{{ $mark }}user-min-replicas'].orValue('') == string(variables.floor[0]) &&
        variables.floor[1] < variables.floor[0] && variables.floor[1] < variables.event
    {{- range $name, $f := $fields }}
    {{- $v := printf "variables.%s" $name }}
    # The {{ $name }} is borrowed, and the request is no backup with its own record.{{ if eq $name "floor" }} An off-peak minimum is never kept.{{ end }}
    - name: {{ $name }}Kept
      expression: >-
        {{ $v }}[0] >= 0 && {{ if ne $name "floor" }}{{ $v }}[1] >= 0 && {{ end }}variables.before[?'{{ $mark }}{{ $f.mark }}'].orValue('') == string({{ $v }}[0]) &&
        variables.before[?'{{ $mark }}{{ $f.own }}'].orValue('').matches('^([0-9]{1,9}|unset|none)( |$)') &&
        (variables.before['{{ $mark }}{{ $f.own }}'].split(' ')[0] != string({{ $v }}[0]){{ if eq $name "floor" }} || variables.uncovered{{ end }}) &&
        {{- if eq $name "floor" }}
        [variables.before['{{ $mark }}{{ $f.own }}'].split(' ')[0]].all(own, own in ['unset', 'none'] || {{ $v }}[0] >= int(own) || {{ $v }}[1] == {{ $v }}[0]) &&
        {{- else if eq $name "target" }}
        [variables.before['{{ $mark }}{{ $f.own }}'].split(' ')[0]].all(own, own in ['unset', 'none'] || {{ $v }}[1] >= int(own)) &&
        {{- end }}
        ['{{ $mark }}{{ $f.mark }}', '{{ $mark }}{{ $f.own }}'].all(k, !(k in variables.marks) || variables.marks[k] == variables.before[k])
    - name: {{ $name }}Sent
      expression: >-
        {{ $v }}[1] != {{ $v }}[0] || variables.applied.matches('{{ $f.applied }}' + string({{ $v }}[1]) + '[,}]')
    - name: {{ $name }}Value
      expression: >-
        {{- if eq $name "floor" }}
        [[{{ $v }}[0], variables.most, variables.uncovered ? variables.event : {{ $v }}[0]].min(), {{ $v }}Sent ? {{ $v }}[1] : -1].max()
        {{- else if eq $name "target" }}
        {{ $v }}.max()
        {{- else }}
        {{ $v }}[0]
        {{- end }}
    - name: {{ $name }}Own
      expression: >-
        !{{ $v }}Sent ? variables.before['{{ $mark }}{{ $f.own }}'].split(' ')[0] : {{ $v }}[1] < 0 ? 'unset' : string({{ $v }}[1])
    - name: {{ $name }}Claims
      expression: >-
        variables.managers.transformList(i, m, m.?fieldsV1[?'f:spec']{{ range $f.above }}[?'f:{{ . }}']{{ end }}[?('f:' + {{ $f.name }})].hasValue(), int(i))
    - name: {{ $name }}By
      expression: >-
        {{ $v }}Claims.map(i, variables.managers[i]).filter(m, m.operation == 'Apply' && !m.manager.contains(' ')).map(m, string(m.manager))
    - name: {{ $name }}Echoed
      expression: >-
        variables.holds && {{ $v }}Kept && !{{ $v }}Sent && (size({{ $v }}By) > 0 || !('{{ $mark }}floor' in variables.marks) || variables.manager == 'helm')
    {{- end }}
  # A mutating policy cannot warn. So it ends by leaving a note for the validating policy in managedFields,
  # where no tool takes it for a difference. The note of an earlier request goes.
  mutations:
    - patchType: JSONPatch
      jsonPatch:
        expression: >-
          variables.manager == 'self-scaling' ?
          variables.managers.transformList(i, m, m.manager == 'self-scaling' && 'f:spec' in m.fieldsV1,
          JSONPatch{op: 'remove', path: '/metadata/managedFields/' + string(i) + '/fieldsV1/f:spec'}) :
          (!variables.holds ? [] :
          (has(object.metadata.annotations) ? [] : [JSONPatch{op: 'add', path: '/metadata/annotations', value: {}}]) +
          ['component', 'workload', 'scale-up-limit', 'installation', 'expires', 'decided', 'live-floor', 'event-floor', 'contested', 'user-min-replicas-by', 'resets', 'target-resets', 'stabilization-window-resets'
          {{- range $fields }}, '{{ .mark }}', '{{ .own }}'{{ end }}].map(k, '{{ $mark }}' + k in variables.before && !('{{ $mark }}' + k in variables.marks),
          JSONPatch{op: 'add', path: '{{ $path }}' + k, value: variables.before['{{ $mark }}' + k]})
          {{- range $name, $f := $fields }}
          {{- $v := printf "variables.%s" $name }}
          + (!{{ $v }}Kept ? [] : [
          JSONPatch{op: 'add', path: {{ $f.path }}, value: {{ $v }}Value},
          JSONPatch{op: 'add', path: '{{ $path }}{{ $f.mark }}', value: string({{ $v }}Value)}] +
          (!{{ $v }}Sent ? [] :
          {{- if eq $name "floor" }}
          [JSONPatch{op: 'add', path: '{{ $path }}{{ $f.own }}', value: {{ $v }}Own},
          JSONPatch{op: 'add', path: '{{ $path }}{{ $f.own }}-by', value: {{ $v }}By.join(' ')}] +
          (size({{ $v }}By) > 0 ? [] : [JSONPatch{op: 'remove', path: '{{ $path }}{{ $f.own }}-by'}])) +
          {{- else }}
          [JSONPatch{op: 'add', path: '{{ $path }}{{ $f.own }}', value: ([{{ $v }}Own] + {{ $v }}By).join(' ')}]) +
          {{- end }}
          {{ $v }}Claims.map(i, string({{ $v }}Value) != {{ $v }}Own, '/metadata/managedFields/' + string(i) + '/fieldsV1/f:spec{{ range $f.above }}/f:{{ . }}{{ end }}/f:').map(claim,
          JSONPatch{op: 'move', from: claim + {{ $f.name }}, path: claim + 'lent-' + {{ ternary "'metrics'" $f.name (eq $name "target") }}}))
          {{- end }}) +
          variables.managers.transformList(i, m, m.manager == 'self-scaling-warning', JSONPatch{op: 'remove', path: '/metadata/managedFields/' + string(i)}) +
          (!({{ range $name, $f := $fields }}variables.{{ $name }}Echoed || {{ end }}false) ? [] :
          [JSONPatch{op: 'add', path: '/metadata/managedFields/-', value: {'manager': dyn('self-scaling-warning'), 'operation': dyn('Update'),
          'apiVersion': dyn(object.apiVersion), 'fieldsType': dyn('FieldsV1'), 'fieldsV1': dyn({})}}]
          {{- range $name, $f := $fields }}
          + (!variables.{{ $name }}Echoed ? [] : [JSONPatch{op: 'add', value: {}, path: '/metadata/managedFields/' +
          string(size(variables.managers.filter(m, m.manager != 'self-scaling-warning'))) + '/fieldsV1/f:echoed-{{ $name }}'}])
          {{- end }})
---
apiVersion: admissionregistration.k8s.io/{{ $version }}
kind: MutatingAdmissionPolicyBinding
metadata:
  {{- include "self-scaling.floors.metadata" . | nindent 2 }}
spec:
  policyName: {{ include "self-scaling.grant" (list . "floors") }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  {{- include "self-scaling.floors.metadata" . | nindent 2 }}
spec:
  failurePolicy: Ignore
  matchConstraints:
    matchPolicy: Equivalent
    objectSelector: {}
    namespaceSelector: {{ include "self-scaling.floors.namespaces" . }}
    resourceRules:
      {{- include "self-scaling.floors.rules" . | nindent 6 }}
  matchConditions:
    {{- include "self-scaling.floors.conditions" . | nindent 4 }}
  validations:
    {{- range $name, $f := $fields }}
    - expression: >-
        !dyn(object).metadata.?managedFields.orValue([]).exists(m, m.manager == 'self-scaling-warning' && 'f:echoed-{{ $name }}' in m.fieldsV1)
      messageExpression: >-
        'the {{ $f.words }} is ' + object.metadata.annotations['{{ $mark }}{{ $f.mark }}'] +
        ' only because self-scaling has set it, and your earlier value will be restored; if you mean to keep it, set the annotation {{ $mark }}{{ $f.own }}=' +
        object.metadata.annotations['{{ $mark }}{{ $f.mark }}']
    {{- end }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  {{- include "self-scaling.floors.metadata" . | nindent 2 }}
spec:
  policyName: {{ include "self-scaling.grant" (list . "floors") }}
  validationActions: [Warn]
{{- end }}
