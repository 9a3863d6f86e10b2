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
    - {name: Floors, type: string, jsonPath: .status.summary, description: 'number of components that have a floor, and number of components'}
    - {name: Ready, type: string, jsonPath: '.status.conditions[?(@.type=="Ready")].status'}
    - {name: Reason, type: string, jsonPath: '.status.conditions[?(@.type=="Ready")].reason'}
    - {name: Forecast, type: date, jsonPath: .status.lastForecast}
    - {name: Announced, type: string, jsonPath: .status.nextFloor, description: the next floor that is announced}
    - {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
    - {name: Replicas, type: string, jsonPath: .status.replicas, priority: 1, description: the floor of each component}
    - {name: Note, type: string, jsonPath: .status.note, description: what overrides the mode}
    schema:
      openAPIV3Schema:
        description: What self-scaling may do for the components of one service, and what it does.
        type: object
        required: [spec]
        properties:
          apiVersion: {type: string}
          kind: {type: string}
          metadata: {type: object}
          spec:
            description: The settings of the operator. Those beside the service apply to all of its components.
            type: object
            required: [service]
            x-kubernetes-validations:
            - rule: "!has(self.minReplicas) || !has(self.maxReplicas) || self.minReplicas <= self.maxReplicas"
              message: minReplicas must not be above maxReplicas
            properties:
              service:
                description: The value of the label that names the service.
                type: string
                minLength: 1
                maxLength: 63
                pattern: ^[A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?$
                x-kubernetes-validations:
                - rule: self == oldSelf
                  message: service cannot be changed
              mode:
                description: "What self-scaling does for the component. Off: it neither forecasts nor decides. Shadow: it forecasts and decides, but writes nothing. Auto: it also writes the floor."
                x-kubernetes-preserve-unknown-fields: true
                enum: ["Off", "Shadow", "Auto", false]
              minReplicas:
                description: "The lower bound of the floor. The default is minReplicas of the user's own autoscaler, or 1."
                type: integer
                format: int32
                minimum: 1
                maximum: 100000
              maxReplicas:
                description: "The upper bound of the floor. The default is maxReplicas of the user's own autoscaler, or 10."
                type: integer
                format: int32
                minimum: 1
                maximum: 100000
              cpuUtilization:
                description: "The target CPU usage of a pod, in percent of its request. The default is the target of the user's own autoscaler, or 70."
                type: integer
                format: int32
                minimum: 2
                maximum: 1000
              memoryUtilization:
                description: "The target memory usage of a pod, in percent of its request. The default is the target of the user's own autoscaler. Without either, memory plays no part."
                type: integer
                format: int32
                minimum: 2
                maximum: 1000
              peakUtilization:
                description: "The capacity of a pod: the highest usage at which it serves well, in percent of its request. Floors keep peaks below it, and a minute above it is a bad minute. The default is 100 for a CPU target from 70 to 90, and otherwise about the target divided by 0.7. It ends at the CPU limit."
                type: integer
                format: int32
                minimum: 2
                maximum: 1000
              quantile:
                description: "The quantile of the forecast that the floor is computed from, in percent. By default, it is chosen each night by a replay of the last week, and is 80 until then."
                type: integer
                format: int32
                minimum: 2
                maximum: 99
              protection:
                description: "The price of a bad minute, for the choice of the quantile: economy, balanced or strict, or a number from 1 to 9999, in minutes of all pods that the component has on average. The default is balanced, which is 30."
                type: string
                minLength: 1
                maxLength: 8
                pattern: ^(economy|balanced|strict|[1-9][0-9]{0,3})$
              budget:
                description: "The most that floors may add to the cost, in percent of the replica-hours that the autoscaler would use alone. It holds over any seven days, and one day may use twice its share. One extra pod on average is always allowed, and announced floors do not count. The default is 50: a workload that averages 10 pods under its HPA alone averages at most 15 with floors."
                type: integer
                format: int32
                minimum: 2
                maximum: 10000
              tuning:
                description: "Who sets the target CPU utilization of the user's own HorizontalPodAutoscaler. advise: the user does, and self-scaling says which one would be better. apply: self-scaling sets it together with the floor, and gives the user's own back with it. The default is advise."
                type: string
                enum: [advise, apply]
              maxTarget:
                description: "The highest target CPU utilization that self-scaling advises or sets, in percent. The default is 80. A target above 80, or above 8/7 of the user's own, also needs peakUtilization."
                type: integer
                format: int32
                minimum: 2
                maximum: 100
              leadTime:
                description: "The time that a pod needs from its creation to Ready, such as 90s. By default, it is measured on the component's own pods."
                type: string
                pattern: ^([0-9]+(\.[0-9]+)?(ms|s|m|h))+$
                maxLength: 32
                x-kubernetes-validations:
                - rule: "duration(self) >= duration('0s') && duration(self) <= duration('24h')"
                  message: must be from 0s to 24h
              hold:
                description: "The time for which a floor is not lowered, such as 10m."
                type: string
                pattern: ^([0-9]+(\.[0-9]+)?(ms|s|m|h))+$
                maxLength: 32
                x-kubernetes-validations:
                - rule: "duration(self) >= duration('0s') && duration(self) <= duration('24h')"
                  message: must be from 0s to 24h
              maxStep:
                description: "The largest rise of the floor in one decision, in replicas; 0 means no limit except the bounds."
                type: integer
                format: int32
                minimum: 0
                maximum: 100000
              announced:
                description: "Floors that people announce for a time in which they expect more load than usual. The highest counts. A floor never exceeds maxReplicas."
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
                      description: "The reason for the floor, such as Friday evening."
                      type: string
                      minLength: 1
                      maxLength: 63
                    days:
                      description: "The days of the week on which it begins. The default is every day."
                      type: array
                      minItems: 1
                      maxItems: 7
                      x-kubernetes-list-type: set
                      items: {type: string, enum: [Monday,Tuesday,Wednesday,Thursday,Friday,Saturday,Sunday]}
                    date:
                      description: "The only date on which it begins, such as 2026-11-27."
                      type: string
                      pattern: ^[0-9]{4}-[0-9]{2}-[0-9]{2}$
                    start:
                      description: "The time of day at which the replicas are ready, such as 18:00. The default is 00:00."
                      type: string
                      pattern: ^([01][0-9]|2[0-3]):[0-5][0-9]$
                    end:
                      description: "The time of day at which it ends. If that is not after start, it ends on the next day. The default is 00:00."
                      type: string
                      pattern: ^([01][0-9]|2[0-3]):[0-5][0-9]$
                    timeZone:
                      description: "The time zone of the IANA database, such as Europe/Madrid. The default is UTC."
                      type: string
                      maxLength: 64
                    minReplicas:
                      description: "The least number of replicas."
                      type: integer
                      format: int32
                      minimum: 1
                      maximum: 100000
                    times:
                      description: "The multiple of the usual, which is what the forecast asks for."
                      type: integer
                      format: int32
                      minimum: 2
                      maximum: 100
              ignored:
                description: "Periods whose usage must not be learned from, such as an incident or a load test. Forecasts, training, the nightly tuning, live floors and guards treat them as not measured."
                type: array
                maxItems: 20
                x-kubernetes-list-type: map
                x-kubernetes-list-map-keys: [name]
                items:
                  type: object
                  required: [name, from, to]
                  properties:
                    name:
                      description: "What happened, such as load test."
                      type: string
                      minLength: 1
                      maxLength: 63
                    from:
                      description: "The start of the period with its time zone, such as 2026-03-17T10:00:00Z or 2026-03-17T11:00:00+01:00."
                      type: string
                      maxLength: 35
                      pattern: ^[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9]{2}:[0-9]{2}:[0-9]{2}([.][0-9]+)?(Z|[-+][0-9]{2}:[0-9]{2})$
                    to:
                      description: "The end of the period, in the same form."
                      type: string
                      maxLength: 35
                      pattern: ^[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9]{2}:[0-9]{2}:[0-9]{2}([.][0-9]+)?(Z|[-+][0-9]{2}:[0-9]{2})$
              createHPA:
                description: "Whether self-scaling creates a HorizontalPodAutoscaler for a workload that has no autoscaler. It deletes that autoscaler when the mode is no longer Auto. The default is false."
                type: boolean
              profile:
                description: "The name of the set of plugins that decides."
                type: string
                minLength: 1
                maxLength: 63
                pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
              load:
                description: "The Prometheus query for the work that arrives, in items a second. Floors then follow it, and the autoscaler goes on scaling on its queue. It needs loadPerPod, and may read only the metrics that the administrator allows."
                type: string
                minLength: 1
                maxLength: 1024
              loadPerPod:
                description: "The load that one pod serves, such as 2.5. It is a string, in the unit of load or else of the autoscaler's own metric. For that metric, the default is its target divided by 0.7."
                type: string
                minLength: 1
                maxLength: 24
                pattern: ^([1-9][0-9]{0,13}([.][0-9]{1,9})?|0[.]0{0,2}[1-9][0-9]{0,9})$
              maxWait:
                description: "The time for which work may wait, such as 30s. A minute in which it waits longer is a bad minute. Without it, or at 0s, it is 1m for a queue, and other work must not wait."
                type: string
                pattern: ^([0-9]+(\.[0-9]+)?(ms|s|m|h))+$
                maxLength: 32
                x-kubernetes-validations:
                - rule: "duration(self) >= duration('0s') && duration(self) <= duration('24h')"
                  message: must be from 0s to 24h
              metricKind:
                description: "The meaning of the autoscaler's metrics other than CPU and memory. load: work that arrives, whatever the number of pods. queue: work that waits. By default, it follows from the type of the trigger, the form of its query, or the name of the metric."
                type: string
                enum: [load, queue]
              components:
                description: Settings of single components. They override those of the service.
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
                      description: The value of the label that names the component.
                      type: string
                      minLength: 1
                      maxLength: 63
                      pattern: ^[A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?$
                    mode:
                      description: "What self-scaling does for the component. Off: it neither forecasts nor decides. Shadow: it forecasts and decides, but writes nothing. Auto: it also writes the floor."
                      x-kubernetes-preserve-unknown-fields: true
                      enum: ["Off", "Shadow", "Auto", false]
                    minReplicas:
                      description: "The lower bound of the floor. The default is minReplicas of the user's own autoscaler, or 1."
                      type: integer
                      format: int32
                      minimum: 1
                      maximum: 100000
                    maxReplicas:
                      description: "The upper bound of the floor. The default is maxReplicas of the user's own autoscaler, or 10."
                      type: integer
                      format: int32
                      minimum: 1
                      maximum: 100000
                    cpuUtilization:
                      description: "The target CPU usage of a pod, in percent of its request. The default is the target of the user's own autoscaler, or 70."
                      type: integer
                      format: int32
                      minimum: 2
                      maximum: 1000
                    memoryUtilization:
                      description: "The target memory usage of a pod, in percent of its request. The default is the target of the user's own autoscaler. Without either, memory plays no part."
                      type: integer
                      format: int32
                      minimum: 2
                      maximum: 1000
                    peakUtilization:
                      description: "The capacity of a pod: the highest usage at which it serves well, in percent of its request. Floors keep peaks below it, and a minute above it is a bad minute. The default is 100 for a CPU target from 70 to 90, and otherwise about the target divided by 0.7. It ends at the CPU limit."
                      type: integer
                      format: int32
                      minimum: 2
                      maximum: 1000
                    quantile:
                      description: "The quantile of the forecast that the floor is computed from, in percent. By default, it is chosen each night by a replay of the last week, and is 80 until then."
                      type: integer
                      format: int32
                      minimum: 2
                      maximum: 99
                    protection:
                      description: "The price of a bad minute, for the choice of the quantile: economy, balanced or strict, or a number from 1 to 9999, in minutes of all pods that the component has on average. The default is balanced, which is 30."
                      type: string
                      minLength: 1
                      maxLength: 8
                      pattern: ^(economy|balanced|strict|[1-9][0-9]{0,3})$
                    budget:
                      description: "The most that floors may add to the cost, in percent of the replica-hours that the autoscaler would use alone. It holds over any seven days, and one day may use twice its share. One extra pod on average is always allowed, and announced floors do not count. The default is 50: a workload that averages 10 pods under its HPA alone averages at most 15 with floors."
                      type: integer
                      format: int32
                      minimum: 2
                      maximum: 10000
                    tuning:
                      description: "Who sets the target CPU utilization of the user's own HorizontalPodAutoscaler. advise: the user does, and self-scaling says which one would be better. apply: self-scaling sets it together with the floor, and gives the user's own back with it. The default is advise."
                      type: string
                      enum: [advise, apply]
                    maxTarget:
                      description: "The highest target CPU utilization that self-scaling advises or sets, in percent. The default is 80. A target above 80, or above 8/7 of the user's own, also needs peakUtilization."
                      type: integer
                      format: int32
                      minimum: 2
                      maximum: 100
                    leadTime:
                      description: "The time that a pod needs from its creation to Ready, such as 90s. By default, it is measured on the component's own pods."
                      type: string
                      pattern: ^([0-9]+(\.[0-9]+)?(ms|s|m|h))+$
                      maxLength: 32
                      x-kubernetes-validations:
                      - rule: "duration(self) >= duration('0s') && duration(self) <= duration('24h')"
                        message: must be from 0s to 24h
                    hold:
                      description: "The time for which a floor is not lowered, such as 10m."
                      type: string
                      pattern: ^([0-9]+(\.[0-9]+)?(ms|s|m|h))+$
                      maxLength: 32
                      x-kubernetes-validations:
                      - rule: "duration(self) >= duration('0s') && duration(self) <= duration('24h')"
                        message: must be from 0s to 24h
                    maxStep:
                      description: "The largest rise of the floor in one decision, in replicas; 0 means no limit except the bounds."
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 100000
                    announced:
                      description: "Floors that people announce for a time in which they expect more load than usual. The highest counts. A floor never exceeds maxReplicas."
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
                            description: "The reason for the floor, such as Friday evening."
                            type: string
                            minLength: 1
                            maxLength: 63
                          days:
                            description: "The days of the week on which it begins. The default is every day."
                            type: array
                            minItems: 1
                            maxItems: 7
                            x-kubernetes-list-type: set
                            items: {type: string, enum: [Monday,Tuesday,Wednesday,Thursday,Friday,Saturday,Sunday]}
                          date:
                            description: "The only date on which it begins, such as 2026-11-27."
                            type: string
                            pattern: ^[0-9]{4}-[0-9]{2}-[0-9]{2}$
                          start:
                            description: "The time of day at which the replicas are ready, such as 18:00. The default is 00:00."
                            type: string
                            pattern: ^([01][0-9]|2[0-3]):[0-5][0-9]$
                          end:
                            description: "The time of day at which it ends. If that is not after start, it ends on the next day. The default is 00:00."
                            type: string
                            pattern: ^([01][0-9]|2[0-3]):[0-5][0-9]$
                          timeZone:
                            description: "The time zone of the IANA database, such as Europe/Madrid. The default is UTC."
                            type: string
                            maxLength: 64
                          minReplicas:
                            description: "The least number of replicas."
                            type: integer
                            format: int32
                            minimum: 1
                            maximum: 100000
                          times:
                            description: "The multiple of the usual, which is what the forecast asks for."
                            type: integer
                            format: int32
                            minimum: 2
                            maximum: 100
                    ignored:
                      description: "Periods whose usage must not be learned from, such as an incident or a load test. Forecasts, training, the nightly tuning, live floors and guards treat them as not measured."
                      type: array
                      maxItems: 20
                      x-kubernetes-list-type: map
                      x-kubernetes-list-map-keys: [name]
                      items:
                        type: object
                        required: [name, from, to]
                        properties:
                          name:
                            description: "What happened, such as load test."
                            type: string
                            minLength: 1
                            maxLength: 63
                          from:
                            description: "The start of the period with its time zone, such as 2026-03-17T10:00:00Z or 2026-03-17T11:00:00+01:00."
                            type: string
                            maxLength: 35
                            pattern: ^[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9]{2}:[0-9]{2}:[0-9]{2}([.][0-9]+)?(Z|[-+][0-9]{2}:[0-9]{2})$
                          to:
                            description: "The end of the period, in the same form."
                            type: string
                            maxLength: 35
                            pattern: ^[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9]{2}:[0-9]{2}:[0-9]{2}([.][0-9]+)?(Z|[-+][0-9]{2}:[0-9]{2})$
                    createHPA:
                      description: "Whether self-scaling creates a HorizontalPodAutoscaler for a workload that has no autoscaler. It deletes that autoscaler when the mode is no longer Auto. The default is false."
                      type: boolean
                    profile:
                      description: "The name of the set of plugins that decides."
                      type: string
                      minLength: 1
                      maxLength: 63
                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                    load:
                      description: "The Prometheus query for the work that arrives, in items a second. Floors then follow it, and the autoscaler goes on scaling on its queue. It needs loadPerPod, and may read only the metrics that the administrator allows."
                      type: string
                      minLength: 1
                      maxLength: 1024
                    loadPerPod:
                      description: "The load that one pod serves, such as 2.5. It is a string, in the unit of load or else of the autoscaler's own metric. For that metric, the default is its target divided by 0.7."
                      type: string
                      minLength: 1
                      maxLength: 24
                      pattern: ^([1-9][0-9]{0,13}([.][0-9]{1,9})?|0[.]0{0,2}[1-9][0-9]{0,9})$
                    maxWait:
                      description: "The time for which work may wait, such as 30s. A minute in which it waits longer is a bad minute. Without it, or at 0s, it is 1m for a queue, and other work must not wait."
                      type: string
                      pattern: ^([0-9]+(\.[0-9]+)?(ms|s|m|h))+$
                      maxLength: 32
                      x-kubernetes-validations:
                      - rule: "duration(self) >= duration('0s') && duration(self) <= duration('24h')"
                        message: must be from 0s to 24h
                    metricKind:
                      description: "The meaning of the autoscaler's metrics other than CPU and memory. load: work that arrives, whatever the number of pods. queue: work that waits. By default, it follows from the type of the trigger, the form of its query, or the name of the metric."
                      type: string
                      enum: [load, queue]
          status:
            description: The state of the service and of its components.
            type: object
            properties:
              observedGeneration: {type: integer, format: int64}
              mode: {type: string, enum: ["Off", "Shadow", "Auto"]}
              lastForecast: {type: string, format: date-time}
              movesFloors: {type: boolean, description: Whether the controller changes floors between two runs.}
              summary: {type: string, description: 'The number of components that have a floor, and the number of components, such as 2/3.'}
              replicas: {type: string, description: 'The floor of each component, such as web=5 db=1.'}
              nextFloor: {type: string, description: 'The next floor that is announced for any component, such as 20 at Fri 18:00.'}
              note: {type: string, description: 'What overrides the mode: a pause, another policy, or components in mode Auto.'}
              names:
                description: The workload that has, or had, the name of each component. No other workload gets its history.
                type: array
                items:
                  type: object
                  required: [name, target]
                  properties:
                    name: {type: string}
                    target: {type: string, description: 'The workload, such as Deployment/web.'}
                    instance: {type: string, description: Its label app.kubernetes.io/instance.}
              conditions:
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
                    applied: {type: boolean, description: Whether the floor is in force.}
                    expires: {type: string, format: date-time}
                    reason: {type: string, description: 'The reason for the floor, as one word such as FloorRaised.'}
                    message: {type: string}
                    liveMessage: {type: string, description: 'The reading that asks for the floor, if that is a live floor in mode Shadow.'}
                    warning: {type: string, description: 'Present if the forecast of the next day needs more than maxReplicas.'}
                    budget: {type: string, description: 'Present while the budget limits the floors. It says what a larger budget would buy.'}
                    readyForAuto: {type: boolean, description: 'True if the results of mode Shadow justify mode Auto.'}
                    promotion: {type: string, description: 'In mode Shadow, the evidence for mode Auto, or what is missing.'}
                    advice: {type: string, description: 'Another target of the autoscaler that would be better, as a replay of the last week shows.'}
                    nextFloor: {type: string, description: 'The next floor that is announced, such as 20 at Fri 18:00.'}
                    lastForecast: {type: string, format: date-time}
                    accuracy:
                      description: >-
                        The accuracy of the forecasts over the last whole UTC day, in percent, for cpu and memory:
                        100 x (1 - sum|actual - median| / sum actual).
                      type: object
                      additionalProperties: {type: integer, format: int32, minimum: 0, maximum: 100}
