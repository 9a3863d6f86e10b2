# Generated from skeleton.yaml and schemas.Settings. make generate writes it again.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: scalingpolicies.self-scaling.github.io
spec:
  group: self-scaling.github.io
  scope: Namespaced
  names:
    kind: ScalingPolicy
    listKind: ScalingPolicyList
    plural: scalingpolicies
    singular: scalingpolicy
    shortNames: [scp]
    categories: [autoscaling]
  versions:
  - name: v1alpha1
    served: true
    storage: true
    subresources:
      status: {}
    additionalPrinterColumns:
    - {name: Service, type: string, jsonPath: .spec.service}
    - {name: Mode, type: string, jsonPath: .status.mode}
    - {name: Floors, type: string, jsonPath: .status.summary, description: 'workloads that have a floor, out of all workloads of the policy'}
    - {name: Ready, type: string, jsonPath: '.status.conditions[?(@.type=="FloorsReady")].status', description: 'the condition FloorsReady: whether every workload in mode Auto has its floor, or needs none'}
    - {name: Reason, type: string, jsonPath: '.status.conditions[?(@.type=="FloorsReady")].reason'}
    - {name: Forecast, type: date, jsonPath: .status.lastForecast}
    - {name: Announced, type: string, jsonPath: .status.nextFloor, description: the next scheduled floor}
    - {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
    - {name: Replicas, type: string, jsonPath: .status.replicas, priority: 1, description: the floor of each workload}
    - {name: Note, type: string, jsonPath: .status.note, description: what overrides the mode}
    schema:
      openAPIV3Schema:
        description: A ScalingPolicy holds the settings and the status of one group of workloads. self-scaling forecasts each workload's load, and raises the minReplicas of its autoscaler before the load arrives. That value is called the floor.
        type: object
        required: [spec]
        properties:
          apiVersion: {type: string}
          kind: {type: string}
          metadata: {type: object}
          spec:
            description: Your settings. Those at this level apply to all workloads of the group, unless an entry of components overrides them.
            type: object
            required: [service]
            x-kubernetes-validations:
            - rule: "!has(self.minReplicas) || !has(self.maxReplicas) || self.minReplicas <= self.maxReplicas"
              message: minReplicas must not be above maxReplicas
            properties:
              service:
                description: The name of the group of workloads, which is not a Kubernetes Service. It comes from a label such as app.kubernetes.io/part-of, or is the workload's own name if there is no such label. It cannot be changed.
                type: string
                minLength: 1
                maxLength: 63
                pattern: ^[A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?$
                x-kubernetes-validations:
                - rule: self == oldSelf
                  message: service cannot be changed
              mode:
                description: "What self-scaling does for the workload. The default is Shadow, unless the Helm value defaults sets another mode. Off: it computes no floors. Shadow: it computes and shows floors, but leaves the autoscaler alone. Auto: it writes each floor to the autoscaler's minReplicas."
                x-kubernetes-preserve-unknown-fields: true
                enum: ["Off", "Shadow", "Auto", false]
              minReplicas:
                description: "The lower bound of the floor, in replicas. The default is the minReplicas of your own autoscaler, or 1."
                type: integer
                format: int32
                minimum: 1
                maximum: 100000
              offPeakMinReplicas:
                description: "The lowest number to which self-scaling may lower your minReplicas in quiet hours. Your value is back before the load returns, and whenever there is a doubt. The nightly tuning lowers it only as far as that adds no bad minutes. If every part of self-scaling stops at night, the autoscaler scales from the lowered value until your next deployment or selfscale release. By default, minReplicas is never lowered."
                type: integer
                format: int32
                minimum: 1
                maximum: 100000
              maxReplicas:
                description: "The upper bound of the floor, in replicas. It does not change your own autoscaler, which can still scale up to its own maxReplicas. The default is the maxReplicas of that autoscaler, or 10."
                type: integer
                format: int32
                minimum: 1
                maximum: 100000
              cpuUtilization:
                description: "The target CPU usage of a pod that floors are computed for, in percent of its request. It does not change the target of your own autoscaler. The default is the target of that autoscaler, or 70."
                type: integer
                format: int32
                minimum: 2
                maximum: 1000
              memoryUtilization:
                description: "The target memory usage of a pod that floors are computed for, in percent of its request. It does not change the target of your own autoscaler. The default is the target of that autoscaler. If neither is set, memory does not affect the floor."
                type: integer
                format: int32
                minimum: 2
                maximum: 1000
              peakUtilization:
                description: "The capacity of a pod: the highest usage at which it serves well, in percent of its request. Floors aim to keep peaks below it, and a minute above it counts as a bad minute. With slo, the default is measured. Otherwise it is 100 if the CPU target is from 70 to 90 percent, and otherwise about the target divided by 0.7. The capacity never exceeds the CPU limit."
                type: integer
                format: int32
                minimum: 2
                maximum: 1000
              quantile:
                description: "The quantile of the forecast that the floor is computed from, in percent. For example, with 80, the load is expected to stay below that level four times in five. Higher values mean more pods. By default, the nightly tuning chooses it by simulating the last week, and it is 80 until then. Setting it turns off the nightly tuning and real-time floors."
                type: integer
                format: int32
                minimum: 2
                maximum: 99
              protection:
                description: "How much extra capacity to spend on avoiding a bad minute: economy, balanced, strict or a number from 1 to 9999. In a bad minute, the load is more than the Ready pods can serve. Higher values mean more pods and fewer bad minutes. economy is 10, balanced (the default) is 30, and strict is 100. The number is multiplied by the workload's average replica count. For example, with balanced and 10 replicas, avoiding one bad minute is worth up to 300 pod-minutes."
                type: string
                minLength: 1
                maxLength: 8
                pattern: ^(economy|balanced|strict|[1-9][0-9]{0,3})$
              budget:
                description: "The most that floors may add to the cost, in percent of the replica-hours that the autoscaler would use alone. The default is 50, so a workload that averages 10 pods under its HPA alone averages at most 15 with floors, or 15.5 with the error of that estimate. The limit applies to any seven days, and a single day may use twice its share. One extra pod on average is always allowed, and scheduled (announced) floors do not count."
                type: integer
                format: int32
                minimum: 2
                maximum: 10000
              tuning:
                description: "Who sets the CPU target and the scale-down stabilization window of your HPA. advise: you do, and self-scaling only recommends better values. apply: self-scaling overrides both while it sets floors, and restores your values afterwards. The default is advise."
                type: string
                enum: [advise, apply]
              maxTarget:
                description: "The highest target CPU utilization that self-scaling recommends or sets, in percent of the request. The default is 80. For a target above 80, or above 8/7 of your own target (such as 64 if yours is 56), you must also set slo or peakUtilization."
                type: integer
                format: int32
                minimum: 2
                maximum: 100
              leadTime:
                description: "The time that a pod needs from its creation until it is Ready, such as 90s. Floors rise this long before the load, so include any wait for a new node. By default, it is measured on the workload's own pods."
                type: string
                pattern: ^([0-9]+(\.[0-9]+)?(ms|s|m|h))+$
                maxLength: 32
                x-kubernetes-validations:
                - rule: "duration(self) >= duration('0s') && duration(self) <= duration('24h')"
                  message: must be from 0s to 24h
              hold:
                description: "The minimum time that a floor stays before it is lowered, such as 10m. A value above 0s turns off real-time floors."
                type: string
                pattern: ^([0-9]+(\.[0-9]+)?(ms|s|m|h))+$
                maxLength: 32
                x-kubernetes-validations:
                - rule: "duration(self) >= duration('0s') && duration(self) <= duration('24h')"
                  message: must be from 0s to 24h
              maxStep:
                description: "The most replicas by which one run may raise the floor; 0 means no limit. A value above 0 turns off real-time floors."
                type: integer
                format: int32
                minimum: 0
                maximum: 100000
              announced:
                description: "Scheduled floors, for times when you expect more load than the history shows, such as a sale. If several apply at once, the highest wins. A floor never exceeds maxReplicas."
                type: array
                maxItems: 50
                x-kubernetes-list-type: map
                x-kubernetes-list-map-keys: [name]
                items:
                  type: object
                  required: [name]
                  x-kubernetes-validations:
                  - rule: "has(self.minReplicas) != has(self.times)"
                    message: must have either minReplicas or times
                  - rule: "!has(self.date) || !has(self.days)"
                    message: must not have both date and days
                  properties:
                    name:
                      description: "A name that says what the floor is for, such as Friday evening."
                      type: string
                      minLength: 1
                      maxLength: 63
                    days:
                      description: "The days of the week on which the floor begins. The default is every day."
                      type: array
                      minItems: 1
                      maxItems: 7
                      x-kubernetes-list-type: set
                      items: {type: string, enum: [Monday,Tuesday,Wednesday,Thursday,Friday,Saturday,Sunday]}
                    date:
                      description: "The only date on which the floor begins, such as 2026-11-27."
                      type: string
                      pattern: ^[0-9]{4}-[0-9]{2}-[0-9]{2}$
                    start:
                      description: "The time of day at which the pods must be Ready, such as 18:00. The default is 00:00."
                      type: string
                      pattern: ^([01][0-9]|2[0-3]):[0-5][0-9]$
                    end:
                      description: "The time of day at which the floor ends. If that is not after start, it ends on the next day. The default is 00:00."
                      type: string
                      pattern: ^([01][0-9]|2[0-3]):[0-5][0-9]$
                    timeZone:
                      description: "The IANA time zone of date, days, start and end, such as Europe/Madrid. The default is UTC."
                      type: string
                      maxLength: 64
                    minReplicas:
                      description: "The floor, in replicas. Set either this or times."
                      type: integer
                      format: int32
                      minimum: 1
                      maximum: 100000
                    times:
                      description: "The floor, as a multiple of what the forecast needs. For example, 3 prepares for three times the usual load. Set either this or minReplicas."
                      type: integer
                      format: int32
                      minimum: 2
                      maximum: 100
              ignored:
                description: "Periods that self-scaling must not learn from, such as an incident or a load test. Forecasts, training, the nightly tuning, real-time floors and the safety checks treat them as not measured."
                type: array
                maxItems: 20
                x-kubernetes-list-type: map
                x-kubernetes-list-map-keys: [name]
                items:
                  type: object
                  required: [name, from, to]
                  properties:
                    name:
                      description: "A name that says what happened, such as load test."
                      type: string
                      minLength: 1
                      maxLength: 63
                    from:
                      description: "The start of the period with its time zone, such as 2026-03-17T10:00:00Z or 2026-03-17T11:00:00+01:00."
                      type: string
                      maxLength: 35
                      pattern: ^[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9]{2}:[0-9]{2}:[0-9]{2}([.][0-9]+)?(Z|[-+][0-9]{2}:[0-9]{2})$
                    to:
                      description: "The end of the period, in the same format as from."
                      type: string
                      maxLength: 35
                      pattern: ^[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9]{2}:[0-9]{2}:[0-9]{2}([.][0-9]+)?(Z|[-+][0-9]{2}:[0-9]{2})$
              createHPA:
                description: "Whether self-scaling creates a HorizontalPodAutoscaler for a workload that has no autoscaler. It deletes that HPA when the mode is no longer Auto. The default is false."
                type: boolean
              profile:
                description: "The name of the set of plugins that computes the floors. Two are built in: default, and classic, which keeps the formula of the original aerOS self-scaling."
                type: string
                minLength: 1
                maxLength: 63
                pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
              load:
                description: "The Prometheus query for the rate at which work arrives, in items per second. Floors then follow this rate, while your autoscaler still scales on its queue. You must also set loadPerPod. The query may read only the metrics that the Helm value prometheus.loadMetrics allows."
                type: string
                minLength: 1
                maxLength: 1024
              loadPerPod:
                description: "The load that one pod can serve, such as 2.5. Write it as a string, in the unit of the load query or, without one, of the autoscaler's own metric. For the autoscaler's metric, the default is its target divided by 0.7."
                type: string
                minLength: 1
                maxLength: 24
                pattern: ^([1-9][0-9]{0,13}([.][0-9]{1,9})?|0[.]0{0,2}[1-9][0-9]{0,9})$
              maxWait:
                description: "The longest time that work may wait, such as 30s. A minute in which it waits longer counts as a bad minute. If it is unset or 0s, work in a queue may wait 1m, and other work must not wait."
                type: string
                pattern: ^([0-9]+(\.[0-9]+)?(ms|s|m|h))+$
                maxLength: 32
                x-kubernetes-validations:
                - rule: "duration(self) >= duration('0s') && duration(self) <= duration('24h')"
                  message: must be from 0s to 24h
              metricKind:
                description: "The meaning of the autoscaler's metrics other than CPU and memory. load: arriving work, such as requests per second, which does not depend on the number of pods. queue: waiting work, such as the length of a queue. By default, it is inferred from the trigger's type, its query or the metric's name."
                type: string
                enum: [load, queue]
              slo:
                description: "The Prometheus query whose value is above 0 in each minute in which the workload misses its service level objective, such as a latency followed by > bool 0.3. In label values, $namespace and $workload stand for the workload. self-scaling then measures the capacity of a pod, and raises or withdraws the CPU target by that evidence. The query may read only the metrics that the Helm value prometheus.loadMetrics allows."
                type: string
                minLength: 1
                maxLength: 1024
              components:
                description: Settings for individual workloads. They override those of the group.
                type: array
                maxItems: 200
                x-kubernetes-list-type: map
                x-kubernetes-list-map-keys: [name]
                items:
                  type: object
                  required: [name]
                  x-kubernetes-validations:
                  - rule: "!has(self.minReplicas) || !has(self.maxReplicas) || self.minReplicas <= self.maxReplicas"
                    message: minReplicas must not be above maxReplicas
                  properties:
                    name:
                      description: The name of the workload within its group, as status.components lists it. It comes from a label such as app.kubernetes.io/component, or is the workload's own name if there is no such label.
                      type: string
                      minLength: 1
                      maxLength: 63
                      pattern: ^[A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?$
                    mode:
                      description: "What self-scaling does for the workload. The default is Shadow, unless the Helm value defaults sets another mode. Off: it computes no floors. Shadow: it computes and shows floors, but leaves the autoscaler alone. Auto: it writes each floor to the autoscaler's minReplicas."
                      x-kubernetes-preserve-unknown-fields: true
                      enum: ["Off", "Shadow", "Auto", false]
                    minReplicas:
                      description: "The lower bound of the floor, in replicas. The default is the minReplicas of your own autoscaler, or 1."
                      type: integer
                      format: int32
                      minimum: 1
                      maximum: 100000
                    offPeakMinReplicas:
                      description: "The lowest number to which self-scaling may lower your minReplicas in quiet hours. Your value is back before the load returns, and whenever there is a doubt. The nightly tuning lowers it only as far as that adds no bad minutes. If every part of self-scaling stops at night, the autoscaler scales from the lowered value until your next deployment or selfscale release. By default, minReplicas is never lowered."
                      type: integer
                      format: int32
                      minimum: 1
                      maximum: 100000
                    maxReplicas:
                      description: "The upper bound of the floor, in replicas. It does not change your own autoscaler, which can still scale up to its own maxReplicas. The default is the maxReplicas of that autoscaler, or 10."
                      type: integer
                      format: int32
                      minimum: 1
                      maximum: 100000
                    cpuUtilization:
                      description: "The target CPU usage of a pod that floors are computed for, in percent of its request. It does not change the target of your own autoscaler. The default is the target of that autoscaler, or 70."
                      type: integer
                      format: int32
                      minimum: 2
                      maximum: 1000
                    memoryUtilization:
                      description: "The target memory usage of a pod that floors are computed for, in percent of its request. It does not change the target of your own autoscaler. The default is the target of that autoscaler. If neither is set, memory does not affect the floor."
                      type: integer
                      format: int32
                      minimum: 2
                      maximum: 1000
                    peakUtilization:
                      description: "The capacity of a pod: the highest usage at which it serves well, in percent of its request. Floors aim to keep peaks below it, and a minute above it counts as a bad minute. With slo, the default is measured. Otherwise it is 100 if the CPU target is from 70 to 90 percent, and otherwise about the target divided by 0.7. The capacity never exceeds the CPU limit."
                      type: integer
                      format: int32
                      minimum: 2
                      maximum: 1000
                    quantile:
                      description: "The quantile of the forecast that the floor is computed from, in percent. For example, with 80, the load is expected to stay below that level four times in five. Higher values mean more pods. By default, the nightly tuning chooses it by simulating the last week, and it is 80 until then. Setting it turns off the nightly tuning and real-time floors."
                      type: integer
                      format: int32
                      minimum: 2
                      maximum: 99
                    protection:
                      description: "How much extra capacity to spend on avoiding a bad minute: economy, balanced, strict or a number from 1 to 9999. In a bad minute, the load is more than the Ready pods can serve. Higher values mean more pods and fewer bad minutes. economy is 10, balanced (the default) is 30, and strict is 100. The number is multiplied by the workload's average replica count. For example, with balanced and 10 replicas, avoiding one bad minute is worth up to 300 pod-minutes."
                      type: string
                      minLength: 1
                      maxLength: 8
                      pattern: ^(economy|balanced|strict|[1-9][0-9]{0,3})$
                    budget:
                      description: "The most that floors may add to the cost, in percent of the replica-hours that the autoscaler would use alone. The default is 50, so a workload that averages 10 pods under its HPA alone averages at most 15 with floors, or 15.5 with the error of that estimate. The limit applies to any seven days, and a single day may use twice its share. One extra pod on average is always allowed, and scheduled (announced) floors do not count."
                      type: integer
                      format: int32
                      minimum: 2
                      maximum: 10000
                    tuning:
                      description: "Who sets the CPU target and the scale-down stabilization window of your HPA. advise: you do, and self-scaling only recommends better values. apply: self-scaling overrides both while it sets floors, and restores your values afterwards. The default is advise."
                      type: string
                      enum: [advise, apply]
                    maxTarget:
                      description: "The highest target CPU utilization that self-scaling recommends or sets, in percent of the request. The default is 80. For a target above 80, or above 8/7 of your own target (such as 64 if yours is 56), you must also set slo or peakUtilization."
                      type: integer
                      format: int32
                      minimum: 2
                      maximum: 100
                    leadTime:
                      description: "The time that a pod needs from its creation until it is Ready, such as 90s. Floors rise this long before the load, so include any wait for a new node. By default, it is measured on the workload's own pods."
                      type: string
                      pattern: ^([0-9]+(\.[0-9]+)?(ms|s|m|h))+$
                      maxLength: 32
                      x-kubernetes-validations:
                      - rule: "duration(self) >= duration('0s') && duration(self) <= duration('24h')"
                        message: must be from 0s to 24h
                    hold:
                      description: "The minimum time that a floor stays before it is lowered, such as 10m. A value above 0s turns off real-time floors."
                      type: string
                      pattern: ^([0-9]+(\.[0-9]+)?(ms|s|m|h))+$
                      maxLength: 32
                      x-kubernetes-validations:
                      - rule: "duration(self) >= duration('0s') && duration(self) <= duration('24h')"
                        message: must be from 0s to 24h
                    maxStep:
                      description: "The most replicas by which one run may raise the floor; 0 means no limit. A value above 0 turns off real-time floors."
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 100000
                    announced:
                      description: "Scheduled floors, for times when you expect more load than the history shows, such as a sale. If several apply at once, the highest wins. A floor never exceeds maxReplicas."
                      type: array
                      maxItems: 50
                      x-kubernetes-list-type: map
                      x-kubernetes-list-map-keys: [name]
                      items:
                        type: object
                        required: [name]
                        x-kubernetes-validations:
                        - rule: "has(self.minReplicas) != has(self.times)"
                          message: must have either minReplicas or times
                        - rule: "!has(self.date) || !has(self.days)"
                          message: must not have both date and days
                        properties:
                          name:
                            description: "A name that says what the floor is for, such as Friday evening."
                            type: string
                            minLength: 1
                            maxLength: 63
                          days:
                            description: "The days of the week on which the floor begins. The default is every day."
                            type: array
                            minItems: 1
                            maxItems: 7
                            x-kubernetes-list-type: set
                            items: {type: string, enum: [Monday,Tuesday,Wednesday,Thursday,Friday,Saturday,Sunday]}
                          date:
                            description: "The only date on which the floor begins, such as 2026-11-27."
                            type: string
                            pattern: ^[0-9]{4}-[0-9]{2}-[0-9]{2}$
                          start:
                            description: "The time of day at which the pods must be Ready, such as 18:00. The default is 00:00."
                            type: string
                            pattern: ^([01][0-9]|2[0-3]):[0-5][0-9]$
                          end:
                            description: "The time of day at which the floor ends. If that is not after start, it ends on the next day. The default is 00:00."
                            type: string
                            pattern: ^([01][0-9]|2[0-3]):[0-5][0-9]$
                          timeZone:
                            description: "The IANA time zone of date, days, start and end, such as Europe/Madrid. The default is UTC."
                            type: string
                            maxLength: 64
                          minReplicas:
                            description: "The floor, in replicas. Set either this or times."
                            type: integer
                            format: int32
                            minimum: 1
                            maximum: 100000
                          times:
                            description: "The floor, as a multiple of what the forecast needs. For example, 3 prepares for three times the usual load. Set either this or minReplicas."
                            type: integer
                            format: int32
                            minimum: 2
                            maximum: 100
                    ignored:
                      description: "Periods that self-scaling must not learn from, such as an incident or a load test. Forecasts, training, the nightly tuning, real-time floors and the safety checks treat them as not measured."
                      type: array
                      maxItems: 20
                      x-kubernetes-list-type: map
                      x-kubernetes-list-map-keys: [name]
                      items:
                        type: object
                        required: [name, from, to]
                        properties:
                          name:
                            description: "A name that says what happened, such as load test."
                            type: string
                            minLength: 1
                            maxLength: 63
                          from:
                            description: "The start of the period with its time zone, such as 2026-03-17T10:00:00Z or 2026-03-17T11:00:00+01:00."
                            type: string
                            maxLength: 35
                            pattern: ^[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9]{2}:[0-9]{2}:[0-9]{2}([.][0-9]+)?(Z|[-+][0-9]{2}:[0-9]{2})$
                          to:
                            description: "The end of the period, in the same format as from."
                            type: string
                            maxLength: 35
                            pattern: ^[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9]{2}:[0-9]{2}:[0-9]{2}([.][0-9]+)?(Z|[-+][0-9]{2}:[0-9]{2})$
                    createHPA:
                      description: "Whether self-scaling creates a HorizontalPodAutoscaler for a workload that has no autoscaler. It deletes that HPA when the mode is no longer Auto. The default is false."
                      type: boolean
                    profile:
                      description: "The name of the set of plugins that computes the floors. Two are built in: default, and classic, which keeps the formula of the original aerOS self-scaling."
                      type: string
                      minLength: 1
                      maxLength: 63
                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                    load:
                      description: "The Prometheus query for the rate at which work arrives, in items per second. Floors then follow this rate, while your autoscaler still scales on its queue. You must also set loadPerPod. The query may read only the metrics that the Helm value prometheus.loadMetrics allows."
                      type: string
                      minLength: 1
                      maxLength: 1024
                    loadPerPod:
                      description: "The load that one pod can serve, such as 2.5. Write it as a string, in the unit of the load query or, without one, of the autoscaler's own metric. For the autoscaler's metric, the default is its target divided by 0.7."
                      type: string
                      minLength: 1
                      maxLength: 24
                      pattern: ^([1-9][0-9]{0,13}([.][0-9]{1,9})?|0[.]0{0,2}[1-9][0-9]{0,9})$
                    maxWait:
                      description: "The longest time that work may wait, such as 30s. A minute in which it waits longer counts as a bad minute. If it is unset or 0s, work in a queue may wait 1m, and other work must not wait."
                      type: string
                      pattern: ^([0-9]+(\.[0-9]+)?(ms|s|m|h))+$
                      maxLength: 32
                      x-kubernetes-validations:
                      - rule: "duration(self) >= duration('0s') && duration(self) <= duration('24h')"
                        message: must be from 0s to 24h
                    metricKind:
                      description: "The meaning of the autoscaler's metrics other than CPU and memory. load: arriving work, such as requests per second, which does not depend on the number of pods. queue: waiting work, such as the length of a queue. By default, it is inferred from the trigger's type, its query or the metric's name."
                      type: string
                      enum: [load, queue]
                    slo:
                      description: "The Prometheus query whose value is above 0 in each minute in which the workload misses its service level objective, such as a latency followed by > bool 0.3. In label values, $namespace and $workload stand for the workload. self-scaling then measures the capacity of a pod, and raises or withdraws the CPU target by that evidence. The query may read only the metrics that the Helm value prometheus.loadMetrics allows."
                      type: string
                      minLength: 1
                      maxLength: 1024
          status:
            description: The current state of the group and of each of its workloads.
            type: object
            properties:
              observedGeneration: {type: integer, format: int64, description: 'Absent, so that no deployment waits for the controller. Each condition has the generation that it is about.'}
              mode: {type: string, enum: ["Off", "Shadow", "Auto"]}
              lastForecast: {type: string, format: date-time}
              movesFloors: {type: boolean, description: Whether the controller also changes floors between pipeline runs.}
              summary: {type: string, description: 'How many of the workloads have a floor, such as 2/3 for two of three.'}
              replicas: {type: string, description: 'The floor of each workload in replicas, such as web=5 db=1.'}
              nextFloor: {type: string, description: 'The next scheduled floor of any workload in replicas, such as 20 at Fri 18:00.'}
              note: {type: string, description: 'What overrides the mode: a pause, another policy, or individual workloads in mode Auto.'}
              names:
                description: The workload that each component name belongs to, or belonged to. This keeps another workload from inheriting its history.
                type: array
                items:
                  type: object
                  required: [name, target]
                  properties:
                    name: {type: string}
                    target: {type: string, description: 'The workload, such as Deployment/web.'}
                    instance: {type: string, description: The value of its label app.kubernetes.io/instance.}
              conditions:
                description: Ready is True if the settings are valid. FloorsReady is True if every workload in mode Auto has its floor, or needs none.
                type: array
                x-kubernetes-list-type: map
                x-kubernetes-list-map-keys: [type]
                items:
                  type: object
                  required: [type, status, lastTransitionTime, reason, message]
                  properties:
                    type: {type: string, maxLength: 316}
                    status: {type: string, enum: ["True", "False", "Unknown"]}
                    observedGeneration: {type: integer, format: int64, minimum: 0}
                    lastTransitionTime: {type: string, format: date-time}
                    reason: {type: string, minLength: 1, maxLength: 1024}
                    message: {type: string, maxLength: 32768}
              components:
                type: array
                x-kubernetes-list-type: map
                x-kubernetes-list-map-keys: [name]
                items:
                  type: object
                  required: [name]
                  properties:
                    name: {type: string}
                    mode: {type: string, enum: ["Off", "Shadow", "Auto"]}
                    target: {type: string, description: 'The workload, such as Deployment/web.'}
                    floor: {type: integer, format: int32, description: 'The minReplicas that the autoscaler has or, in mode Shadow, would have.'}
                    applied: {type: boolean, description: Whether the floor is set on the autoscaler.}
                    expires: {type: string, format: date-time, description: 'When your own minReplicas is restored, unless a run renews the floor.'}
                    reason: {type: string, description: 'The reason for the floor, as one word such as FloorRaised.'}
                    message: {type: string}
                    liveMessage: {type: string, description: 'In mode Shadow, the measured usage that a real-time floor was computed from.'}
                    warning: {type: string, description: 'Present if the next day needs more pods than maxReplicas allows.'}
                    budget: {type: string, description: 'Present while the budget limits the floors. It says what a larger budget would buy.'}
                    readyForAuto: {type: boolean, description: 'True if the results in mode Shadow justify switching to Auto.'}
                    promotion: {type: string, description: 'In mode Shadow, the evidence for mode Auto, or what is missing.'}
                    advice: {type: string, description: 'Recommended settings for the autoscaler, from a simulation of the last week.'}
                    nextFloor: {type: string, description: 'The next scheduled floor in replicas, such as 20 at Fri 18:00.'}
                    lastForecast: {type: string, format: date-time}
                    accuracy:
                      description: >-
                        The accuracy of the forecasts over the last whole UTC day, in percent, for cpu and memory:
                        100 x (1 - sum|actual - median| / sum actual).
                      type: object
                      additionalProperties: {type: integer, format: int32, minimum: 0, maximum: 100}
