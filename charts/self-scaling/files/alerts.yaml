{{- $runbook := printf "%s/blob/v%s/docs/alerts.md" .Chart.Home .Chart.AppVersion -}}
{{- $turn := `selfscaling_controller_last_turn_timestamp_seconds{task="guard"}` -}}
groups:
  - name: self-scaling
    rules:
      - alert: SelfScalingControllerStalled
        {{- /* Among several clusters, the series of a dead one only ends, so its last day counts. */}}
        expr: time() - max({{ if .Values.metrics.clusterLabel }}max_over_time({{ $turn }}[1d]){{ else }}{{ $turn }}{{ end }}) > 600 or absent({{ $turn }})
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: No self-scaling controller has checked the floors for 10 minutes
          description: The controller is down, or Prometheus does not scrape it. A raised minReplicas stays after it expires, until the controller or the next run of the pipeline cycle restores your own value.
          runbook_url: {{ $runbook }}#selfscalingcontrollerstalled
      - alert: SelfScalingStoreFails
        expr: time() - max(selfscaling_controller_last_turn_timestamp_seconds{task="store"}) > 900
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: The store of self-scaling has not answered, or not honoured conditional writes, for 15 minutes
          description: No data is lost, and runs are retried. Until the store is back, floors expire, so your HPAs still scale but no longer ahead of the load.
          runbook_url: {{ $runbook }}#selfscalingstorefails
      - alert: SelfScalingVolumeAlmostFull
        expr: selfscaling_store_volume_bytes{part="free"} < ignoring (part) clamp_max(selfscaling_store_volume_bytes{part="all"} / 5, 2 * 1024 ^ 3)
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: The volume of self-scaling has less than 20 % and less than 2 GiB free
          description: Once the volume is full, there are no new floors. Your HPAs then still scale, but no longer ahead of the load.
          runbook_url: {{ $runbook }}#selfscalingvolumealmostfull
      - alert: SelfScalingUsageMissing
        expr: time() - max(selfscaling_samples_until_timestamp_seconds) > 3600
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: self-scaling has stored no usage for an hour
          description: Forecasts go on from older data for up to a day. After that, your own minReplicas applies. Check Prometheus or metrics-server.
          runbook_url: {{ $runbook }}#selfscalingusagemissing
      - alert: SelfScalingForecastStale
        expr: max by (namespace, service, component) (selfscaling_forecast_age_seconds) > 3600
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: The forecast of {{ `{{ $labels.namespace }}/{{ $labels.service }}/{{ $labels.component }}` }} is older than an hour
          description: The workload's floor has expired, so your own minReplicas applies. Its HPA still scales, but no longer ahead of the load.
          runbook_url: {{ $runbook }}#selfscalingforecaststale
      - alert: SelfScalingRunsFail
        expr: sum by (pipeline) (increase(selfscaling_runs_total{phase="Failed"}[1h])) > 2
        labels: {severity: warning}
        annotations:
          summary: More than two runs of the pipeline {{ `{{ $labels.pipeline }}` }} have failed within an hour
          description: If the pipeline is cycle, floors may expire. To see the cause, run kubectl selfscale runs --phase Failed.
          runbook_url: {{ $runbook }}#selfscalingrunsfail
      - alert: SelfScalingTrainingMissing
        expr: time() - max(selfscaling_last_success_timestamp_seconds{pipeline="train"}) > 26 * 3600
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: No training of self-scaling has succeeded for 26 hours
          description: This is not urgent, because forecasts go on with the last accepted models.
          runbook_url: {{ $runbook }}#selfscalingtrainingmissing
      - alert: SelfScalingFloorsNotWritten
        expr: max(selfscaling_floors_not_applied) > 0 or sum by (reason) (increase(selfscaling_decisions_total{action="Error"}[30m])) > 0 or sum(increase(selfscaling_controller_turns_total{task="guard",result="error"}[5m])) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: Floors cannot be written
          description: self-scaling cannot compute, set or restore minReplicas for some autoscalers. To see which, run kubectl get scalingpolicies --all-namespaces.
          runbook_url: {{ $runbook }}#selfscalingfloorsnotwritten
      - alert: SelfScalingWebhookFails
        expr: sum(increase(selfscaling_controller_turns_total{task="admission",result="error"}[10m])) > 4
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: The API server cannot reach the admission webhook of self-scaling
          description: Floors are still written, but each helm upgrade, apply or sync resets minReplicas for a moment, and the HPA may then remove the pods that a floor has started.
          runbook_url: {{ $runbook }}#selfscalingwebhookfails
      - alert: SelfScalingDrift
        expr: max(selfscaling_components_drifting) / sum(max by (mode) (selfscaling_components)) > 0.25
        for: 12h
        labels: {severity: info}
        annotations:
          summary: The forecasts of over 25 % of the workloads are worse than repeating yesterday's usage
          description: This has lasted for 12 hours, and training has not helped. Floors follow the model with the smallest error, so the likely effect is extra replicas rather than too few pods.
          runbook_url: {{ $runbook }}#selfscalingdrift
      - alert: SelfScalingMaxReplicasTooLow
        expr: max by (namespace, service, component) (selfscaling_max_replicas_shortfall) > 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: The forecast or a scheduled floor of the next day needs more pods than maxReplicas allows
          description: Neither a floor nor the autoscaler exceeds maxReplicas. The status of the ScalingPolicy says how many pods are needed, and when.
          runbook_url: {{ $runbook }}#selfscalingmaxreplicastoolow
      - alert: SelfScalingEventBlocked
        expr: max by (namespace, event) (selfscaling_event_feasible) == 0 and max by (namespace, event) (selfscaling_event_start_timestamp_seconds) - time() < 86400
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: The ScalingEvent {{ `{{ $labels.namespace }}/{{ $labels.event }}` }} may not get all its pods
          description: It starts within a day, or is running. A workload is blocked, or the event is invalid, has an edit that is ignored, or cannot be checked. Its status has the causes and their remedies.
          runbook_url: {{ $runbook }}#selfscalingeventblocked
      - alert: SelfScalingBudgetLimited
        expr: max by (namespace, service, component) (selfscaling_budget_limited{mode="Auto"}) > 0
        for: 30m
        labels: {severity: info}
        annotations:
          summary: The budget limits the floors of {{ `{{ $labels.namespace }}/{{ $labels.service }}/{{ $labels.component }}` }}
          description: The cost stays within the budget, and the HPA scales as usual, but some peaks get their pods late. The status of the ScalingPolicy says what a larger budget would buy.
          runbook_url: {{ $runbook }}#selfscalingbudgetlimited
      - alert: SelfScalingInterfaceFails
        expr: sum(rate(selfscaling_http_request_duration_seconds_count{code=~"500|503"}[10m])) > 0.05 * sum(rate(selfscaling_http_request_duration_seconds_count[10m]))
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: More than 5 % of the requests to the REST API of self-scaling fail
          description: This affects the web UI and the command line, but not floors or scheduled runs. While the store or the cluster is unreachable, the API serves the data that it read last.
          runbook_url: {{ $runbook }}#selfscalinginterfacefails
      - alert: SelfScalingInterfaceStale
        expr: max(selfscaling_api_stale_seconds) > 900
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: The REST API of self-scaling has not reached the store for 15 minutes
          description: The API and the web UI show the data that was read last, and mark it as stale.
          runbook_url: {{ $runbook }}#selfscalinginterfacestale
