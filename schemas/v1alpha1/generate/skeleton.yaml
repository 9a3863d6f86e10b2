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
              # settings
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
                    # settings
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
