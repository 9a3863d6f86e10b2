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
              # settings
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
                    # settings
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
