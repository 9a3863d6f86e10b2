# Generated from the Go package workflows. make generate writes it again.
- description: Measures usage, then forecasts it and decides and applies the floors.
  name: cycle
  parameters:
  - default: ""
    description: the instant for which the run is made, RFC 3339; repeating a run
      with the same instant gives the same result
    jobs: null
    name: now
  steps:
  - after: null
    args: null
    attempts: 2
    dependsOn: null
    fanOut: ""
    job: collector
    name: collector
  - after:
    - collector
    args: null
    attempts: 4
    dependsOn: null
    fanOut: ""
    job: inference
    name: inference
- description: Reads what every component used since the last run and adds it to the
    samples.
  name: collect
  parameters:
  - default: ""
    description: the instant for which the run is made, RFC 3339; repeating a run
      with the same instant gives the same result
    jobs: null
    name: now
  - default: ""
    description: 'how far back usage is read, as 336h, which needs a source that knows
      the past. Empty: only what is missing since the last run'
    jobs:
    - collector
    name: backfill
  steps:
  - after: null
    args: null
    attempts: 4
    dependsOn: null
    fanOut: ""
    job: collector
    name: collector
- description: Cuts the samples into datasets, trains on each of them and accepts
    the models that pass their backtest.
  name: train
  parameters:
  - default: ""
    description: the instant for which the run is made, RFC 3339; repeating a run
      with the same instant gives the same result
    jobs: null
    name: now
  steps:
  - after: null
    args: null
    attempts: 4
    dependsOn: null
    fanOut: ""
    job: dataset
    name: dataset
  - after: null
    args: null
    attempts: 4
    dependsOn: null
    fanOut: dataset
    job: trainer
    name: trainer
  - after: null
    args:
    - -commit
    attempts: 4
    dependsOn:
    - trainer
    fanOut: ""
    job: trainer
    name: commit
- description: Forecasts every component's usage from the newest samples and decides
    and applies the floors.
  name: infer
  parameters:
  - default: ""
    description: the instant for which the run is made, RFC 3339; repeating a run
      with the same instant gives the same result
    jobs: null
    name: now
  steps:
  - after: null
    args: null
    attempts: 4
    dependsOn: null
    fanOut: ""
    job: inference
    name: inference
- description: Measures, trains, forecasts and decides.
  name: full
  parameters:
  - default: ""
    description: the instant for which the run is made, RFC 3339; repeating a run
      with the same instant gives the same result
    jobs: null
    name: now
  - default: ""
    description: 'how far back usage is read, as 336h, which needs a source that knows
      the past. Empty: only what is missing since the last run'
    jobs:
    - collector
    name: backfill
  steps:
  - after: null
    args: null
    attempts: 4
    dependsOn: null
    fanOut: ""
    job: collector
    name: collector
  - after: null
    args: null
    attempts: 4
    dependsOn:
    - collector
    fanOut: ""
    job: dataset
    name: dataset
  - after: null
    args: null
    attempts: 4
    dependsOn: null
    fanOut: dataset
    job: trainer
    name: trainer
  - after: null
    args:
    - -commit
    attempts: 4
    dependsOn:
    - trainer
    fanOut: ""
    job: trainer
    name: commit
  - after: null
    args: null
    attempts: 4
    dependsOn:
    - commit
    fanOut: ""
    job: inference
    name: inference
- description: Judges yesterday's forecasts and floors, and chooses how each component
    is best scaled.
  name: review
  parameters:
  - default: ""
    description: the instant for which the run is made, RFC 3339; repeating a run
      with the same instant gives the same result
    jobs: null
    name: now
  steps:
  - after: null
    args:
    - -plan
    attempts: 4
    dependsOn: null
    fanOut: ""
    job: review
    name: plan
  - after: null
    args: null
    attempts: 4
    dependsOn: null
    fanOut: plan
    job: review
    name: review
  - after:
    - review
    args:
    - -commit
    attempts: 4
    dependsOn:
    - plan
    fanOut: ""
    job: review
    name: commit
