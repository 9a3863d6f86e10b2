# self-scaling. `make` lists what can be done.

GO ?= go
VERSION ?= $(shell git describe --tags --always --dirty 2>/dev/null || echo unknown)
LDFLAGS := -s -w -X main.version=$(VERSION)

# All targets compile with the same flags, and .ci/tier reads these two lines, so each package is
# compiled once. Tests are built as what ships is: without C, without this machine's paths and
# without what only debuggers read. make lint vets them. The compiler is faster if it collects its
# garbage late, and if it does not inline (-l) in the large generated libraries of Kubernetes, Argo
# and Arrow. To debug, use go test itself, or make test GOFLAGS=.
export CGO_ENABLED := 0
export GOFLAGS := -trimpath -buildvcs=false -gcflags=all=-dwarf=false '-gcflags=k8s.io/...=-dwarf=false -l' '-gcflags=github.com/argoproj/...=-dwarf=false -l' '-gcflags=github.com/apache/arrow/go/v15/arrow/compute/...=-dwarf=false -l' -ldflags=-w -vet=off '-toolexec=env GOGC=off GOMEMLIMIT=1500MiB'
# .goreleaser.yaml alone says how the files of a release are built, and they name their commit.
snapshot release sbom: GOFLAGS :=
# What is installed in a cluster is inlined everywhere, because the last -gcflags wins.
install: GOFLAGS += -gcflags=all=-dwarf=false

# go test for a target with a filter. It fails if that matches no test.
FILTERED := '$(CURDIR)/.ci/filtered' $(GO) test

# Pinned, and run without becoming a dependency of the module.
STATICCHECK := honnef.co/go/tools/cmd/staticcheck@v0.8.2
GOVULNCHECK := golang.org/x/vuln/cmd/govulncheck@v1.11.0
CYCLONEDX := github.com/CycloneDX/cyclonedx-gomod/cmd/cyclonedx-gomod@v1.10.0
GORELEASER := github.com/goreleaser/goreleaser/v2@v2.17.0
ARGOCD := 3.4.3

# The build tags of all tests.
TAGS := apiserver,closedloop,compat,demo,e2e,gitops,load,measure,minio,nginx,page,prometheus,release,report,schemathesis

# The modules that make lint checks.
LINTED ?= . test/gitops charts/images test/page test/chart test/crd

# The packages that make test runs, and flags for go test. With -short, slow scenarios run only a quick case.
PKG := -short ./...

# Where the demonstration writes, and how long each fuzz target runs.
OUT ?= selfscale-demo
FUZZTIME ?= 10s
# Which benchmarks run.
BENCH ?= .
# Where screenshots of the web page go.
SHOTS ?= bin/page

# With VERBOSE=, the tests on a cluster print only what fails, with its message first.
VERBOSE ?= -v
E2E := $(FILTERED) -count=1 -timeout 60m -parallel 5 -tags e2e $(VERBOSE) ./test/e2e
# The tests on a cluster that take long, or break what the others need. They are in the long tier.
BYHAND := ^Test(Manual|Queues|Faults|UpgradeFromReleases|Scale|Balance|Latency|Tutorial|OffPeak|SLO|Events)

.DEFAULT_GOAL := help
.PHONY: help help-all demo build install verify test test-all lint lint-python test-compat test-chart test-closed-loop test-demo test-gitops test-minio test-page test-schemathesis cluster images-twice e2e cluster-down test-writes test-tenants test-argocd test-standalone test-race fuzz test-oracle test-prometheus test-release systems test-pause test-events test-obstacles test-life test-patches test-settings test-slo test-report measure load test-newest e2e-writer e2e-manual e2e-tutorials e2e-events e2e-faults e2e-upgrade e2e-latency e2e-off-peak e2e-queues e2e-balance e2e-scale test-modules images bench compare-chronos vulncheck sbom generate snapshot release clean test-defaults test-ceiling test-crossing test-nginx test-versity

##@ Everyday

help: ## list the everyday targets
	@$(call list,/^##@ The cluster/ {exit} /^##@ The gate/ {next} !/^(##@|test:|lint:|help|demo:|build:|install:|verify:)/ {next})
	@printf '\nmake help-all lists the other targets, and the tier of each test.\n'

help-all: ## list all targets, by the tier that runs them
	@$(call list)

# list prints the targets with their descriptions. Its argument are rules of awk that leave some out.
define list
awk 'BEGIN {FS = ":.*## "} $(1) /^##@ / {printf "\n%s\n", substr($$0, 5)} /^[a-z0-9-]+:.*## / {printf "  make %-18s %s\n", $$1, $$2}' $(MAKEFILE_LIST)
endef

demo: ## show on recorded usage what self-scaling saves, into OUT=selfscale-demo
	$(GO) run ./cmd/selfscale/demo --out $(OUT)

build: ## build all binaries into bin/, kubectl's plugin among them
	$(GO) build -trimpath -ldflags '$(LDFLAGS)' -o bin/ $(dir $(wildcard ./cmd/*/main.go))
	ln -sf selfscale bin/kubectl-selfscale
	ln -sf selfscale bin/kubectl_complete-selfscale

install: ## build the image and install it in the current kind or minikube cluster, or through REGISTRY; VALUES go to Helm
	$(GO) -C charts/images run . -install $(if $(REGISTRY),-push '$(REGISTRY)') -- $(VALUES)

verify: ## run the gate, which every change must pass
	.ci/run

##@ The gate: .ci/run runs these for every change

test: ## run the quick tests, which need neither network nor server, or all tests of PKG=./autoscaler/replicas
	GOGC=400 $(GO) test $(PKG)

test-all: ## run make test with its slow scenarios, too
	$(MAKE) test PKG=./...

lint: ## check form: gofmt, vet, staticcheck, go.mod, import arrows
	@unformatted=$$(gofmt -l $$(git ls-files '*.go')); \
	if [ -n "$$unformatted" ]; then echo "gofmt must leave these files as they are:"; echo "$$unformatted"; exit 1; fi
	@set -ex; for module in $(LINTED); do \
		$(GO) -C $$module vet -tags $(TAGS) ./...; \
		$(GO) -C $$module run $(STATICCHECK) -tags $(TAGS) ./...; \
		$(GO) -C $$module mod tidy -diff; done
	$(FILTERED) -count=1 ./schemas -run 'Imports|Violations'

lint-python: ## check the types of test/chronos with mypy (installed on first use)
	"$$(.ci/python mypy==2.5.0)" -m mypy --config-file test/chronos/mypy.ini test/chronos

test-compat: ## compare interfaces and stores with those of the releases, and try the program of go install
	$(GO) test -count=1 -timeout 30m -tags compat ./test/compat

test-chart: ## test the chart, the CRD, the builder of images, and Parquet against other readers
	@set -ex; for module in test/chart test/crd charts/images schemas/columnar/compat; do $(GO) -C $$module test -count=1 -timeout 30m ./...; done

test-closed-loop: ## run weeks against simulated pods; LOOP=-whole does so with the controller and all pipelines
	$(FILTERED) -count=1 -timeout 3h -tags closedloop -v -run '^TestClosedLoop' ./cmd/selfscale/internal/serve -args $(LOOP)

test-demo: ## run the demonstration and hold its figures to what is promised
	$(GO) test -count=1 -timeout 30m -tags demo -v ./test/demo

test-gitops: ## deploy under a floor with kubectl, Helm and Flux, on an API server with the chart's admission
	tools="$$($(GO) run ./test/cluster path)" && cd test/gitops && PATH="$$tools:$$PATH" $(GO) test -count=1 -timeout 30m -tags gitops .

test-minio: ## run the store's suite against a real MinIO server
	$(GO) test -count=1 -timeout 30m -tags minio -v ./test/minio/...

test-nginx: ## log in with 200 groups through Debian's nginx, with its default buffers
	nginx="$$(command -v nginx >/dev/null || $(GO) run ./test/cluster nginx)" && PATH="$${nginx:+$$nginx:}$$PATH" $(FILTERED) -count=1 -tags nginx -run Nginx ./cmd/internal/login

test-page: ## drive the web UI in Chromium (installed if missing on Debian); screenshots go to SHOTS=bin/page
	@.ci/need chromium
	tools="$$($(GO) run ./test/cluster path)" && cd test/page && PATH="$$tools:$$PATH" $(FILTERED) -count=1 -timeout 40m -tags page -v . -args -screenshots '$(abspath $(SHOTS))' $(PAGE)

test-schemathesis: ## hold the REST interface to its own description, with requests that Schemathesis makes (installed on first use)
	SCHEMATHESIS="$$(.ci/schemathesis)" $(FILTERED) -count=1 -timeout 20m -tags schemathesis -v -run '^TestSchemathesis' ./test/rest

##@ The cluster tier: .ci/cluster runs these, as root on Debian

cluster: ## run a real Kubernetes of one node, with ARGO=v4.1.4 or v3.7.18 (Debian, root)
	@ARGO='$(ARGO)' $(GO) run ./test/cluster up

images-twice: ## build the images again, and fail unless they are the same
	@$(GO) run ./test/cluster reproduce

e2e: ## run the tests on a real cluster: KUBECONFIG's, or that of make cluster
	@[ -n "$$KUBECONFIG" ] || { $(MAKE) cluster && $(GO) run ./test/cluster keda; }
	ARGO='$(ARGO)' $(E2E) -skip '$(BYHAND)'

cluster-down: ## stop that cluster and remove all but its programs
	@$(GO) run ./test/cluster down

##@ The long tier: .ci/long runs these, or only those that it is given

test-race: ## run make test-all under the race detector, or only the packages RACED (at most 60 minutes)
	CGO_ENABLED=1 $(GO) test -race -timeout 60m $(or $(RACED),./...)

fuzz: ## run every fuzz target for FUZZTIME=10s (at most 30 minutes)
	@GO='$(GO)' FUZZTIME='$(FUZZTIME)' ./.ci/fuzz

test-oracle: ## compare our model of the HPA with Kubernetes' own code (at most 30 minutes)
	cd test/hpaoracle && $(GO) test -count=1 -timeout 30m ./...

test-prometheus: ## read weeks of usage from Debian's Prometheus 2 and 3 and VictoriaMetrics (about 2 minutes)
	PATH="$$($(GO) run ./test/cluster prometheus):$$PATH" $(FILTERED) -count=1 -tags prometheus -v -run '^TestServer' ./controller/cluster/prometheus ./cmd/selfscale/internal/report

test-release: ## run GoReleaser for a tag, against a stand-in for GitHub (about 6 minutes)
	GOBIN='$(abspath bin)' $(GO) install $(GORELEASER)
	$(GO) test -count=1 -timeout 30m -tags release ./test/release -args -goreleaser '$(abspath bin/goreleaser)'

systems: ## check that the command line compiles for Windows and macOS, too (at most 30 minutes)
	GOOS=windows $(GO) vet ./cmd/selfscale
	GOOS=darwin GOARCH=arm64 $(GO) vet ./cmd/selfscale

test-pause: ## pause a thousand workloads on a real API server (at most 30 minutes)
	$(GO) build -o bin/ ./cmd/selfscale
	tools="$$($(GO) run ./test/cluster path)" && cd test/gitops && PATH="$$tools:$$PATH" $(FILTERED) -count=1 -timeout 30m -tags gitops -v -run Pause . -args -selfscale '$(abspath bin/selfscale)'

test-writes: ## write a thousand floors with a working and a silent webhook, and audit a read-only trial (about 3 minutes)
	$(GO) build -o bin/ ./cmd/selfscale ./cmd/inference
	tools="$$($(GO) run ./test/cluster path)" && cd test/gitops && PATH="$$tools:$$PATH" $(FILTERED) -count=1 -timeout 30m -tags gitops -v -run 'AThousandFloors|ReadOnlyTrial' . -args -selfscale '$(abspath bin/selfscale)'

test-tenants: ## deploy a team's chart with Helm 4, delete a watched namespace, replace a stuck pod and change 1,000 policies, on a real API server (about 5 minutes)
	$(GO) build -o bin/ ./cmd/selfscale
	tools="$$($(GO) run ./test/cluster path)" && cd test/gitops && PATH="$$tools:$$PATH" $(FILTERED) -count=1 -timeout 30m -tags gitops -v -run 'WaitsForUs|ADeletedNamespace|AWatchedNamespace|AnOldCRD|ManageBySelector|ACorrectedRelease' . -args -selfscale '$(abspath bin/selfscale)'

# Each test of Argo CD gets an API server of its own, because it leaves its Applications behind.
with-argocd = source="$$($(GO) mod download -json github.com/argoproj/argo-cd/v3@v$(ARGOCD) | sed -n 's/.*"Dir": "\(.*\)".*/\1/p')" && tools="$$($(GO) run ./test/cluster path)" && cd test/gitops && \
	PATH="$$tools:$(abspath bin/argocd/bin):$$PATH" $(FILTERED) -count=1 -timeout 30m -tags gitops -v $(1) . -args -selfscale '$(abspath bin/selfscale)' -argocd argocd -argocd-crds "$$source/manifests/crds"

test-argocd: ## let Argo CD's own controller sync autoscalers under floors, and install and remove examples/gitops; needs micromamba (about 5 minutes)
	$(GO) build -o bin/ ./cmd/selfscale
	test -x bin/argocd/bin/argocd || micromamba create --yes --quiet --prefix '$(abspath bin/argocd)' --channel conda-forge argocd-cli=$(ARGOCD) redis-server
	$(call with-argocd, -run '^TestArgoCD$$')
	$(call with-argocd, -run '^TestArgoCDInstallsAndRemovesUs$$')

test-standalone: ## measure standalone with WORKLOADS=1000 on kwok, and with a tenth of them (about 15 minutes)
	$(GO) build -o bin/ ./cmd/selfscale
	tools="$$($(GO) run ./test/cluster path)" && kwok="$$($(GO) run ./test/cluster kwok)" && cd test/gitops && PATH="$$tools:$$PATH" $(FILTERED) -count=1 -timeout 2h -tags gitops -v -run StandaloneWith . -args -selfscale '$(abspath bin/selfscale)' -kwok "$$kwok" -workloads '$(or $(WORKLOADS),1000)'

test-events: ## run ScalingEvents for 200 workloads on a real API server, with a ramp on kwok's nodes (about 25 minutes)
	tools="$$($(GO) run ./test/cluster path):$$($(GO) run ./test/cluster path kube-scheduler):$$(dirname "$$($(GO) run ./test/cluster kwok)")" && cd test/gitops && PATH="$$tools:$$PATH" $(FILTERED) -count=1 -timeout 60m -tags gitops -v -run OfTwoHundred . -args -event-figures

test-obstacles: ## compare the checks and statuses of events with the pods of 50 seeded clusters (about 7 minutes)
	tools="$$($(GO) run ./test/cluster path):$$($(GO) run ./test/cluster path kube-scheduler):$$(dirname "$$($(GO) run ./test/cluster kwok)")" && cd test/gitops && PATH="$$tools:$$PATH" $(FILTERED) -count=1 -timeout 60m -tags gitops -v -run InSeededClusters . -args -seeds 50 -first-seed '$(or $(SEED),0)'

test-life: ## run the closed loop with all kinds of pods, and with rollouts, outages and incidents (about 20 minutes)
	$(MAKE) test-closed-loop LOOP='-long -life .'

test-patches: ## try the patches of the report for 500 generated workloads on a real API server (about 2 minutes)
	tools="$$($(GO) run ./test/cluster path)" && cd test/gitops && PATH="$$tools:$$PATH" $(FILTERED) -count=1 -timeout 30m -tags gitops -v -run EachWrittenPatch . -args -patched 500

test-defaults: ## add and remove an entry of defaults for 500 HPAs, with the built program on a real API server (about 5 minutes)
	$(GO) build -o bin/defaults/ ./cmd/selfscale ./test/internal/steady
	tools="$$($(GO) run ./test/cluster path)" && cd test/gitops && PATH="$$tools:$$PATH" $(FILTERED) -count=1 -timeout 30m -tags gitops -v -run DefaultsFor500 . \
		-args -selfscale $(CURDIR)/bin/defaults/selfscale -steady $(CURDIR)/bin/defaults/steady

test-versity: ## run the store's suite against Versity S3 Gateway, and compose.yaml and serve --data as plain processes (at most 30 minutes)
	$(GO) test -count=1 -timeout 30m -tags minio -v ./test/minio -args -server versitygw
	$(GO) build -o bin/outside/ ./cmd/selfscale ./test/internal/steady
	tools="$$($(GO) run ./test/cluster path)" && versity="$$($(GO) run ./test/cluster path versitygw)" && cd test/gitops && PATH="$$tools:$$PATH" $(FILTERED) -count=1 -timeout 30m -tags gitops -v -run 'OutsideTheCluster|S3Example' . \
		-args -selfscale '$(abspath bin/outside/selfscale)' -steady '$(abspath bin/outside/steady)' -versitygw "$$versity/versitygw"

test-ceiling: ## run the closed loop with 200 mixtures without a ceiling of cores, and under half their peak (about 10 minutes)
	$(FILTERED) -count=1 -timeout 3h -tags closedloop -v -run '^TestClosedLoopUnderOneCeiling$$' ./cmd/selfscale/internal/serve -args -mixtures 200

test-crossing: ## cross modes, events, pauses, restarts and refusals at random, with CROSSINGS=500 seeds or only SEEDS=7,16 (about 22 minutes)
	$(FILTERED) -count=1 -timeout 3h -tags closedloop -v -run '^TestClosedLoopCrossesTheFeatures$$' ./cmd/selfscale/internal/serve -args $(if $(SEEDS),-crossing-seeds '$(SEEDS)' -crossing-log,-crossings '$(or $(CROSSINGS),500)')

# Each line is one run, and two run at once. One that fails stops no other.
NEW ?= 3001-3100
BOTH := -with-slo -off-peak-min 3
test-settings: ## run 200 mixtures and the seeds NEW=3001-3100 without and with slo and an off-peak minimum, and 20 with a budget of 20 (about 65 minutes)
	printf '%s\n' '$(NEW) $(BOTH)' '$(NEW)' '0-99 $(BOTH)' '0-99' '100-199 $(BOTH)' '100-199' '1001-1020 $(BOTH) -budget 20' '1001-1020 -budget 20' | \
		GOGC=200 xargs -L 1 -P 2 $(FILTERED) -count=1 -timeout 3h -tags closedloop -v -run '^TestClosedLoopWithMixtures$$' ./cmd/selfscale/internal/serve -args -seeds

test-slo: ## measure the setting slo in the closed loop, on the demo's workloads (about 18 minutes)
	$(FILTERED) -count=1 -timeout 3h -tags closedloop -v -run '^TestClosedLoopWithSLO' ./cmd/selfscale/internal/serve -args -slo 1 -long $(LOOP)

test-report: ## measure selfscale report on two weeks of WORKLOADS=25 in Prometheus (at most 2 hours)
	PATH="$$($(GO) run ./test/cluster prometheus):$$PATH"; cd test/report && $(GO) test -count=1 -timeout 2h -tags report -v . -args -workloads '$(or $(WORKLOADS),25)'

measure: ## measure training, the review and the store for large fleets (at most 3 hours)
	$(GO) test -count=1 -timeout 3h -tags measure -v ./test/measure

load: ## put the REST API under load, also while its store is down (about 15 minutes)
	$(GO) test -count=1 -timeout 40m -tags load -v ./test/rest $(if $(LOAD),-args $(LOAD))

test-newest: ## run test-oracle and test-gitops with Kubernetes 1.37, built from its sources (about 30 minutes)
	@GO='$(GO)' .ci/newest
	$(MAKE) test-gitops KUBERNETES=newest

e2e-writer: ## check the writer of floors against the cluster's API server (at most 60 minutes)
	@$(MAKE) cluster
	KUBECONFIG="$$($(GO) run ./test/cluster kubeconfig)" $(FILTERED) -count=1 -tags apiserver -run '^TestServer' ./controller/cluster/bind

e2e-manual: ## run the helm, kubectl, argo and curl lines of the manual, in each way to install (about 5 minutes)
	@$(MAKE) cluster
	ARGO='$(ARGO)' $(E2E) -run '^TestManual'

e2e-tutorials: export KUBERNETES ?= newest
e2e-tutorials: ## follow both tutorials as they are written, on Kubernetes 1.37, or on 1.34 with KUBERNETES= (about 20 minutes)
	@$(MAKE) cluster
	ARGO='$(ARGO)' $(E2E) -run '^TestTutorial'

e2e-events: ## take 100 HPAs through overlapping events, a typo, a refused list and a hold (about 7 minutes)
	@$(MAKE) cluster
	ARGO='$(ARGO)' $(E2E) -run '^TestEvents'

e2e-faults: ## kill each part of a run in its midst (at most 60 minutes)
	@$(MAKE) cluster
	ARGO='$(ARGO)' $(E2E) -run '^TestFaults'

e2e-upgrade: ## install each release from a registry, upgrade it to HEAD, and roll back (at most 60 minutes)
	@$(MAKE) cluster
	ARGO='$(ARGO)' $(E2E) -run '^TestUpgradeFromReleases'

e2e-latency: ## send real requests in three rises, beside twins under the HPA alone (about 17 minutes)
	@$(MAKE) cluster
	ARGO='$(ARGO)' $(E2E) -run '^TestLatency'

e2e-queues: ## try the recipes for a queue and a model server, beside twins under KEDA alone (about 12 minutes)
	@.ci/need redis-server && $(MAKE) cluster && $(GO) run ./test/cluster keda && $(GO) run ./test/cluster model
	ARGO='$(ARGO)' $(E2E) -run '^TestQueues'

e2e-off-peak: ## see a lowered minReplicas return, and a raised target that misses an SLO withdrawn (about 35 minutes)
	@$(MAKE) cluster
	ARGO='$(ARGO)' $(E2E) -run '^Test(OffPeak|SLO)'

e2e-balance: ## compare a replay with real autoscalers (at most 60 minutes)
	@$(MAKE) cluster
	ARGO='$(ARGO)' $(E2E) -run '^TestBalance'

e2e-scale: ## simulate a thousand workloads and ten thousand pods (about 15 minutes)
	@$(MAKE) cluster
	KWOK="$$($(GO) run ./test/cluster kwok)" ARGO='$(ARGO)' $(E2E) -run '^TestScale'

##@ In no tier: tools, and checks that need your own data or the internet

test-modules: test-chart test-oracle ## run the tests of all modules below this one that need no server

images: ## build the images without a registry, and import them into that cluster
	@$(GO) run ./test/cluster images

bench: ## run the benchmarks whose names match BENCH=.
	$(GO) test -run '^$$' -bench '$(BENCH)' -benchmem ./...

compare-chronos: ## our forecasts beside those of Chronos-2 on DATA=series.csv (installs PyTorch, downloads the model)
	@mkdir -p bin/chronos
	$(GO) run ./cmd/selfscale backtest --data '$(or $(DATA),$(error DATA must name a file of series))' --origins $(or $(ORIGINS),4) --export bin/chronos/windows
	"$(or $(PYTHON),$$(.ci/python chronos-forecasting==3.0.0))" test/chronos/compare.py --answers bin/chronos/answers bin/chronos/windows

vulncheck: ## look up known weaknesses of what the programs call (needs the network)
	$(GO) run $(GOVULNCHECK) ./cmd/...

sbom: ## list the libraries in each program, as CycloneDX in bin/sbom (needs the network)
	@mkdir -p bin/sbom
	@set -e; for main in cmd/*/main.go; do program=$$(basename $$(dirname $$main)); echo "bin/sbom/$$program.cdx.json"; \
		$(GO) run $(CYCLONEDX) app -json -licenses -std -main cmd/$$program -output bin/sbom/$$program.cdx.json .; done

generate: ## make generated files again
	$(GO) generate ./...

snapshot: ## make the files of a release in dist/, for all systems, and publish nothing (needs the network)
	$(GO) run $(GORELEASER) release --snapshot --clean

release: ## what the workflow of a tag runs: publish these files, with the notes in NOTES
	$(GO) run $(GORELEASER) release --clean --release-notes '$(NOTES)'

clean: ## remove what make build and make demo wrote
	rm -rf bin dist selfscale-demo
