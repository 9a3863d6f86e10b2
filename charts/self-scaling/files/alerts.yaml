{{- $runbook := printf "%s/blob/v%s/docs/operations.md" .Chart.Home .Chart.AppVersion -}}
groups:
  - name: self-scaling
    rules:
      - alert: SelfScalingControllerStalled
        expr: time() - max(selfscaling_controller_last_turn_timestamp_seconds{task="guard"}) > 600 or absent(selfscaling_controller_last_turn_timestamp_seconds{task="guard"})
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: Nobody watches over the floors
          description: Floors that have expired are not given back until the controller, or the next run of the pipeline cycle, works again.
          runbook_url: {{ $runbook }}#selfscalingcontrollerstalled
      - alert: SelfScalingStoreFails
        expr: time() - max(selfscaling_controller_last_turn_timestamp_seconds{task="store"}) > 900
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: The store does not answer, or does not honour conditional writes
          description: Nothing is lost, and runs are tried again. Floors expire, and the HPA scales reactively until the store is back.
          runbook_url: {{ $runbook }}#selfscalingstorefails
      - alert: SelfScalingVolumeAlmostFull
        expr: selfscaling_store_volume_bytes{part="free"} < ignoring (part) clamp_max(selfscaling_store_volume_bytes{part="all"} / 5, 2 * 1024 ^ 3)
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: The volume of the store is almost full
          description: On a full volume there are no new floors, and the HPA scales reactively.
          runbook_url: {{ $runbook }}#selfscalingvolumealmostfull
      - alert: SelfScalingUsageMissing
        expr: time() - max(selfscaling_samples_until_timestamp_seconds) > 3600
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: No usage was measured for an hour
          description: Forecasts are made from samples that are too old, until floors go back to the operators' own.
          runbook_url: {{ $runbook }}#selfscalingusagemissing
      - alert: SelfScalingForecastStale
        expr: max by (namespace, service, component) (selfscaling_forecast_age_seconds) > 3600
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: The forecast of {{ `{{ $labels.namespace }}/{{ $labels.service }}/{{ $labels.component }}` }} is older than an hour
          description: Its floor has gone back to the operator's own; the HPA scales reactively.
          runbook_url: {{ $runbook }}#selfscalingforecaststale
      - alert: SelfScalingRunsFail
        expr: sum by (pipeline) (increase(selfscaling_runs_total{phase="Failed"}[1h])) > 2
        labels: {severity: warning}
        annotations:
          summary: Runs of the pipeline {{ `{{ $labels.pipeline }}` }} fail
          description: The message of the newest failed run names the step, the rule and the value.
          runbook_url: {{ $runbook }}#selfscalingrunsfail
      - alert: SelfScalingTrainingMissing
        expr: time() - max(selfscaling_last_success_timestamp_seconds{pipeline="train"}) > 26 * 3600
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Nothing was learned for 26 hours
          description: Forecasts go on with the models accepted last.
          runbook_url: {{ $runbook }}#selfscalingtrainingmissing
      - alert: SelfScalingFloorsNotWritten
        expr: sum by (reason) (increase(selfscaling_decisions_total{action="Error"}[30m])) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: Floors cannot be written ({{ `{{ $labels.reason }}` }})
          description: The message of the decision says which right or object is missing.
          runbook_url: {{ $runbook }}#selfscalingfloorsnotwritten
      - alert: SelfScalingWebhookFails
        expr: sum(increase(selfscaling_controller_turns_total{task="admission",result="error"}[10m])) > 4
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: The API server does not reach the webhook that keeps floors
          description: Floors are still written, but each deployment resets one for a moment, and the HPA may then delete the pods that it has started.
          runbook_url: {{ $runbook }}#selfscalingwebhookfails
      - alert: SelfScalingDrift
        expr: max(selfscaling_components_drifting) / sum(max by (mode) (selfscaling_components)) > 0.25
        for: 12h
        labels: {severity: info}
        annotations:
          summary: Forecasts of many components are worse than yesterday's usage
          description: Training has not helped for half a day. Floors follow the forecaster with the least error, so that this costs replicas rather than pods that are missing.
          runbook_url: {{ $runbook }}#selfscalingdrift
      - alert: SelfScalingMaxReplicasTooLow
        expr: max by (namespace, service, component) (selfscaling_max_replicas_shortfall) > 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: The forecast or a scheduled floor of the next day needs more pods than maxReplicas allows
          description: Neither a floor nor the autoscaler goes beyond it. The status of the policy says how many are needed, and when.
          runbook_url: {{ $runbook }}#selfscalingmaxreplicastoolow
      - alert: SelfScalingEventBlocked
        expr: max by (namespace, event) (selfscaling_event_feasible) == 0 and max by (namespace, event) (selfscaling_event_start_timestamp_seconds) - time() < 86400
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: The ScalingEvent {{ `{{ $labels.namespace }}/{{ $labels.event }}` }} will not get all its pods
          description: It starts within a day, or is running. Its status names each workload that is blocked, and the command that removes the obstacle.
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
          summary: More than one in twenty requests to the REST interface fails
          description: Runs that are due and floors do not depend on it. While the store or the cluster does not answer, the server answers from the data that it has.
          runbook_url: {{ $runbook }}#selfscalinginterfacefails
      - alert: SelfScalingInterfaceStale
        expr: max(selfscaling_api_stale_seconds) > 900
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: The REST interface has not reached the store for a quarter of an hour
          description: What it shows is what it read last, and is marked as stale.
          runbook_url: {{ $runbook }}#selfscalinginterfacestale
