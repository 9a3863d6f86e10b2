# Generated from schemas.EventSpec and schemas.EventStatus. make generate writes it again.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: scalingevents.self-scaling.github.io
spec:
  group: self-scaling.github.io
  names:
    categories:
    - autoscaling
    kind: ScalingEvent
    listKind: ScalingEventList
    plural: scalingevents
    shortNames:
    - sce
    singular: scalingevent
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - description: How far the event is.
      jsonPath: .status.phase
      name: Phase
      priority: 0
      type: string
    - description: When the pods must be Ready.
      jsonPath: .status.start
      name: Start
      priority: 0
      type: string
    - description: How long they stay.
      jsonPath: .spec.duration
      name: Duration
      priority: 0
      type: string
    - description: The selected workloads.
      jsonPath: .status.total.workloads
      name: Workloads
      priority: 0
      type: integer
    - description: Those that will not get all their pods.
      jsonPath: .status.total.blocked
      name: Blocked
      priority: 0
      type: integer
    - description: The Ready and the planned pods.
      jsonPath: .status.pods
      name: Ready
      priority: 0
      type: string
    - description: What the event asks for.
      jsonPath: .status.amount
      name: Amount
      priority: 1
      type: string
    - description: The state in a sentence.
      jsonPath: .status.message
      name: Message
      priority: 1
      type: string
    name: v1alpha1
    schema:
      openAPIV3Schema:
        description: More pods for many workloads during a known event, such as a
          sale, or during an incident.
        properties:
          apiVersion:
            type: string
          kind:
            type: string
          metadata:
            type: object
          spec:
            description: Which workloads get more pods, when, and how many.
            properties:
              duration:
                description: How long the pods stay from the start on, such as 3h.
                  It is at most 168h.
                maxLength: 32
                pattern: ^([0-9]+(\.[0-9]+)?(ms|s|m|h))+$
                type: string
              includeShadow:
                description: Also raise the floors of workloads in mode Shadow, for
                  this event only. Mode Off, a pause and readOnly still win.
                type: boolean
              keep:
                description: Keep the pods that each workload has when the event begins,
                  so that none is scaled down.
                type: boolean
              namespaces:
                description: The namespaces of the workloads. Only an event in the
                  namespace of the installation may name others than its own, and
                  it selects in all namespaces if it names none.
                items:
                  type: string
                maxItems: 200
                type: array
              nodeStartup:
                description: How long a pod may have to wait for a new node. The ramp
                  ends so much earlier. The default is 3m.
                maxLength: 32
                pattern: ^([0-9]+(\.[0-9]+)?(ms|s|m|h))+$
                type: string
              rampDown:
                description: The time after the end over which the floors fall. The
                  default is 0s.
                maxLength: 32
                pattern: ^([0-9]+(\.[0-9]+)?(ms|s|m|h))+$
                type: string
              rampUp:
                description: The time over which the starts of the pods are spread.
                  The default is 10m, or 0s for an event without a start.
                maxLength: 32
                pattern: ^([0-9]+(\.[0-9]+)?(ms|s|m|h))+$
                type: string
              replicas:
                description: Give each workload at least this number of pods.
                format: int32
                maximum: 100000
                minimum: 1
                type: integer
              selector:
                description: Selects workloads by the labels of their autoscaler or
                  of the workload itself. The empty selector {} selects all.
                properties:
                  matchExpressions:
                    description: Further requirements, which must all be met.
                    items:
                      properties:
                        key:
                          description: The name of the label.
                          type: string
                        operator:
                          description: How the label is compared.
                          enum:
                          - In
                          - NotIn
                          - Exists
                          - DoesNotExist
                          type: string
                        values:
                          description: The values for In and NotIn.
                          items:
                            type: string
                          type: array
                      required:
                      - key
                      - operator
                      type: object
                    maxItems: 50
                    type: array
                  matchLabels:
                    additionalProperties:
                      type: string
                    description: Labels that must have these values.
                    type: object
                type: object
              start:
                description: When the pods must be Ready, such as 2026-11-27T20:00
                  together with timeZone, or 2026-11-27T19:00:00Z. Without it, the
                  event starts when it is created.
                maxLength: 35
                pattern: ^[0-9]{4}-[0-9]{2}-[0-9]{2}[T ][0-9]{2}:[0-9]{2}(:[0-9]{2})?(Z|[-+][0-9]{2}:[0-9]{2})?$
                type: string
              timeZone:
                description: The time zone of start, such as Europe/Madrid. If start
                  has an offset, the two must agree.
                maxLength: 64
                type: string
              times:
                description: Give each workload the pods for this multiple of the
                  load that is forecast, such as 2.5. The highest forecast within
                  the event counts.
                maximum: 100
                minimum: 1
                type: number
              timesCurrent:
                description: Give each workload this multiple of the pods that it
                  has when the ramp begins, such as 1.5. It needs no forecast.
                maximum: 100
                minimum: 1
                type: number
            required:
            - selector
            - duration
            type: object
            x-kubernetes-validations:
            - message: an event needs exactly one of times, timesCurrent, replicas
                and keep
              rule: '[has(self.times), has(self.timesCurrent), has(self.replicas),
                has(self.keep) && self.keep].filter(x, x).size() == 1'
            - message: start does not say its time zone; add timeZone, such as Europe/Madrid
                or UTC
              rule: '!has(self.start) || has(self.timeZone) || self.start.matches(''(Z|[-+][0-9]{2}:[0-9]{2})$'')'
            - message: duration must be from 1s to 168h
              rule: duration(self.duration) >= duration('1s') && duration(self.duration)
                <= duration('168h')
          status:
            description: The check of the event, its progress and its result.
            properties:
              accepted:
                description: The last valid spec of an event that has begun. It is
                  carried out while an edit is invalid.
                properties:
                  duration:
                    description: How long the pods stay from the start on, such as
                      3h. It is at most 168h.
                    maxLength: 32
                    pattern: ^([0-9]+(\.[0-9]+)?(ms|s|m|h))+$
                    type: string
                  includeShadow:
                    description: Also raise the floors of workloads in mode Shadow,
                      for this event only. Mode Off, a pause and readOnly still win.
                    type: boolean
                  keep:
                    description: Keep the pods that each workload has when the event
                      begins, so that none is scaled down.
                    type: boolean
                  namespaces:
                    description: The namespaces of the workloads. Only an event in
                      the namespace of the installation may name others than its own,
                      and it selects in all namespaces if it names none.
                    items:
                      type: string
                    maxItems: 200
                    type: array
                  nodeStartup:
                    description: How long a pod may have to wait for a new node. The
                      ramp ends so much earlier. The default is 3m.
                    maxLength: 32
                    pattern: ^([0-9]+(\.[0-9]+)?(ms|s|m|h))+$
                    type: string
                  rampDown:
                    description: The time after the end over which the floors fall.
                      The default is 0s.
                    maxLength: 32
                    pattern: ^([0-9]+(\.[0-9]+)?(ms|s|m|h))+$
                    type: string
                  rampUp:
                    description: The time over which the starts of the pods are spread.
                      The default is 10m, or 0s for an event without a start.
                    maxLength: 32
                    pattern: ^([0-9]+(\.[0-9]+)?(ms|s|m|h))+$
                    type: string
                  replicas:
                    description: Give each workload at least this number of pods.
                    format: int32
                    maximum: 100000
                    minimum: 1
                    type: integer
                  selector:
                    description: Selects workloads by the labels of their autoscaler
                      or of the workload itself. The empty selector {} selects all.
                    properties:
                      matchExpressions:
                        description: Further requirements, which must all be met.
                        items:
                          properties:
                            key:
                              description: The name of the label.
                              type: string
                            operator:
                              description: How the label is compared.
                              enum:
                              - In
                              - NotIn
                              - Exists
                              - DoesNotExist
                              type: string
                            values:
                              description: The values for In and NotIn.
                              items:
                                type: string
                              type: array
                          required:
                          - key
                          - operator
                          type: object
                        maxItems: 50
                        type: array
                      matchLabels:
                        additionalProperties:
                          type: string
                        description: Labels that must have these values.
                        type: object
                    type: object
                  start:
                    description: When the pods must be Ready, such as 2026-11-27T20:00
                      together with timeZone, or 2026-11-27T19:00:00Z. Without it,
                      the event starts when it is created.
                    maxLength: 35
                    pattern: ^[0-9]{4}-[0-9]{2}-[0-9]{2}[T ][0-9]{2}:[0-9]{2}(:[0-9]{2})?(Z|[-+][0-9]{2}:[0-9]{2})?$
                    type: string
                  timeZone:
                    description: The time zone of start, such as Europe/Madrid. If
                      start has an offset, the two must agree.
                    maxLength: 64
                    type: string
                  times:
                    description: Give each workload the pods for this multiple of
                      the load that is forecast, such as 2.5. The highest forecast
                      within the event counts.
                    maximum: 100
                    minimum: 1
                    type: number
                  timesCurrent:
                    description: Give each workload this multiple of the pods that
                      it has when the ramp begins, such as 1.5. It needs no forecast.
                    maximum: 100
                    minimum: 1
                    type: number
                required:
                - selector
                - duration
                type: object
              amount:
                description: What the event asks for, in words.
                type: string
              causes:
                description: The obstacles of all workloads, grouped by their reason.
                  The most frequent one is the first.
                items:
                  properties:
                    command:
                      description: The shell command that removes them, if it is the
                        same for all.
                      type: string
                    commands:
                      description: The number of different commands that these obstacles
                        have.
                      format: int32
                      type: integer
                    example:
                      description: The first of these workloads, as namespace/service/component.
                      type: string
                    message:
                      description: The obstacle of that workload. A long one is shortened.
                      type: string
                    reason:
                      description: The reason of the obstacles.
                      type: string
                    remedy:
                      description: What removes these obstacles, in words.
                      type: string
                    workloads:
                      description: The number of workloads that have such an obstacle.
                      format: int32
                      type: integer
                  required:
                  - reason
                  - workloads
                  - example
                  - message
                  type: object
                type: array
              conditions:
                description: Feasible is True if no obstacle was found. PodsReady
                  is True while the planned pods are Ready. Ended is True afterwards.
                items:
                  properties:
                    lastTransitionTime:
                      description: When the status last changed.
                      format: date-time
                      type: string
                    message:
                      description: The reason in a sentence.
                      type: string
                    observedGeneration:
                      description: The generation of the spec that it is about.
                      format: int64
                      type: integer
                    reason:
                      description: The reason in one word.
                      type: string
                    status:
                      description: True or False.
                      type: string
                    type:
                      description: Feasible, PodsReady or Ended.
                      type: string
                  required:
                  - type
                  - status
                  - lastTransitionTime
                  - reason
                  type: object
                type: array
              end:
                description: When the floors begin to fall.
                format: date-time
                type: string
              message:
                description: The state in a sentence.
                type: string
              observedGeneration:
                description: The generation of the spec that this status is about.
                  In the cluster, only the conditions have it, so that no deployment
                  waits for the controller.
                format: int64
                type: integer
              phase:
                description: Scheduled, RampingUp, Active, RampingDown, Ended or Invalid.
                type: string
              pods:
                description: The Ready and the planned pods, such as 38/40.
                type: string
              rampStart:
                description: When the first floors rise.
                format: date-time
                type: string
              start:
                description: When the pods are to be Ready.
                format: date-time
                type: string
              total:
                description: The sums over all workloads.
                properties:
                  addedCores:
                    description: The CPU requests of the added pods.
                    type: number
                  addedMemoryGiB:
                    description: The memory requests of the added pods.
                    type: number
                  asked:
                    description: The pods that the event asks for. A workload without
                      a forecast adds none.
                    format: int32
                    type: integer
                  before:
                    description: The pods now or, once the floors have begun to rise,
                      the pods before that.
                    format: int32
                    type: integer
                  blocked:
                    description: The number of those that will not get the pods that
                      the event asks for.
                    format: int32
                    type: integer
                  cost:
                    description: The price of these requests from the first to the
                      last added pod. It is absent if the installation has no prices.
                    type: number
                  currency:
                    description: The currency of the costs.
                    type: string
                  held:
                    description: The number of those whose autoscaler was seen to
                      have the whole floor.
                    format: int32
                    type: integer
                  observedTimes:
                    description: 'After the event: the highest usage of a quarter
                      of an hour, as a multiple of the forecast.'
                    type: number
                  planned:
                    description: The pods at the peak, within all limits.
                    format: int32
                    type: integer
                  ready:
                    description: The planned pods that are Ready.
                    format: int32
                    type: integer
                  workloads:
                    description: The number of selected workloads.
                    format: int32
                    type: integer
                required:
                - workloads
                - blocked
                - before
                - asked
                - planned
                - ready
                - addedCores
                - addedMemoryGiB
                type: object
              unchecked:
                description: What was not checked, and can still keep pods from starting,
                  such as the room on nodes.
                items:
                  type: string
                type: array
              verdict:
                description: The result of the check in a sentence. It is absent in
                  an Invalid event, and in a status of release 0.3.0, which observed
                  nothing.
                type: string
              warnings:
                description: What needs attention although it is no obstacle, such
                  as an invalid edit that is ignored.
                items:
                  type: string
                type: array
              workloads:
                description: The workloads that the event selects.
                items:
                  properties:
                    addedCores:
                      description: The CPU requests of the added pods.
                      type: number
                    addedMemoryGiB:
                      description: The memory requests of the added pods.
                      type: number
                    asked:
                      description: The pods that the event asks for. A workload without
                        a forecast adds none.
                      format: int32
                      type: integer
                    base:
                      description: The pods that timesCurrent multiplies, if another
                        event had already added some.
                      format: int32
                      type: integer
                    before:
                      description: The pods now or, once the floors have begun to
                        rise, the pods before that.
                      format: int32
                      type: integer
                    component:
                      description: The name of the workload within that group.
                      type: string
                    cost:
                      description: The price of these requests from the first to the
                        last added pod. It is absent if the installation has no prices.
                      type: number
                    floor:
                      description: The floor at the peak. It is absent if the workload
                        can have none.
                      format: int32
                      type: integer
                    held:
                      description: True while the event runs and the workload was
                        seen to have the whole floor, on its autoscaler or as a fixed
                        number of replicas.
                      type: boolean
                    minReplicas:
                      description: The minReplicas that its autoscaler was seen to
                        have. It is absent if there is no autoscaler, or if that cannot
                        be read.
                      format: int32
                      type: integer
                    namespace:
                      description: The namespace of the workload.
                      type: string
                    observedTimes:
                      description: 'After the event: the highest usage of a quarter
                        of an hour, as a multiple of the forecast.'
                      type: number
                    obstacles:
                      description: Why it will not get the pods that the event asks
                        for.
                      items:
                        properties:
                          command:
                            description: A shell command that removes it.
                            type: string
                          message:
                            description: The obstacle in a sentence.
                            type: string
                          reason:
                            description: MaxReplicas, Quota, ClusterFull, ScaleUpPolicy,
                              Mode, Paused, ReadOnly, NoForecast, NoAutoscaler, NotScalable,
                              InvalidPolicy, OrderedStart, WriteRefused, ReplicaFailure,
                              PodsPending, PodsMissing or Unreadable.
                            type: string
                        required:
                        - reason
                        - message
                        type: object
                      type: array
                    planned:
                      description: The pods at the peak, within all limits.
                      format: int32
                      type: integer
                    ready:
                      description: The planned pods that are Ready.
                      format: int32
                      type: integer
                    readyBy:
                      description: When its ramp ends, so that its last pod is Ready
                        at the start.
                      format: date-time
                      type: string
                    service:
                      description: The group of the workload, which has one ScalingPolicy.
                      type: string
                    since:
                      description: When its ramp began. From then on, its pods and
                        its forecast are not measured again.
                      format: date-time
                      type: string
                    usual:
                      description: Its forecast for the time of the event.
                      properties:
                        pods:
                          description: The pods that the forecast asks for, before
                            they are rounded up.
                          type: number
                        resource:
                          description: The resource that needs the most pods.
                          type: string
                        until:
                          description: The end of the forecast. Later times count
                            like the same time of its last day.
                          format: date-time
                          type: string
                        usage:
                          description: The highest usage that is expected in a quarter
                            of an hour, in cores or in the unit of the metric.
                          type: number
                      required:
                      - resource
                      - usage
                      - pods
                      type: object
                  required:
                  - namespace
                  - service
                  - component
                  - before
                  - asked
                  - planned
                  - ready
                  - addedCores
                  - addedMemoryGiB
                  type: object
                type: array
            type: object
        required:
        - spec
        type: object
    served: true
    storage: true
    subresources:
      status: {}
