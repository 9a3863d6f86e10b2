# self-scaling. `make` lists what can be done.

GO ?= go
VERSION ?= $(shell git describe --tags --always --dirty 2>/dev/null || echo unknown)
LDFLAGS := -s -w -X main.version=$(VERSION)

# Pinned, and run without becoming a dependency of the module.
STATICCHECK := honnef.co/go/tools/cmd/staticcheck@v0.8.2
GOVULNCHECK := golang.org/x/vuln/cmd/govulncheck@v1.11.0
CYCLONEDX := github.com/CycloneDX/cyclonedx-gomod/cmd/cyclonedx-gomod@v1.10.0
GORELEASER := github.com/goreleaser/goreleaser/v2@v2.17.0

# The build tags of all tests.
TAGS := closedloop,compat,demo,e2e,gitops,load,measure,minio,page,prometheus,report,schemathesis

# The modules that make lint checks.
LINTED ?= . test/gitops charts/images

# Where the demonstration writes, and how long each fuzz target runs.
OUT ?= selfscale-demo
FUZZTIME ?= 10s
# Which benchmarks run.
BENCH ?= .
# Where screenshots of the web page go.
SHOTS ?= bin/page

.DEFAULT_GOAL := help
.PHONY: help test test-race test-compat test-minio test-prometheus test-report test-oracle test-gitops test-modules test-demo test-closed-loop test-page test-schemathesis load lint lint-python compare-chronos systems vulncheck sbom verify cluster cluster-down images images-twice e2e e2e-balance e2e-faults e2e-latency e2e-manual e2e-queues test-newest e2e-scale e2e-upgrade fuzz bench build demo generate snapshot release clean

##@ Everyday

help: ## list the targets
	@awk 'BEGIN {FS = ":.*## "} \
		/^##@ / {printf "\n%s\n", substr($$0, 5)} \
		/^[a-z0-9-]+:.*## / {printf "  make %-14s %s\n", $$1, $$2}' $(MAKEFILE_LIST)

demo: ## show on recorded usage what self-scaling saves, into OUT=selfscale-demo
	$(GO) run ./cmd/selfscale/demo --out $(OUT)

build: ## build all binaries into bin/, kubectl's plugin among them
	$(GO) build -trimpath -ldflags '$(LDFLAGS)' -o bin/ $(dir $(wildcard ./cmd/*/main.go))
	ln -sf selfscale bin/kubectl-selfscale
	ln -sf selfscale bin/kubectl_complete-selfscale

test: ## run the tests that need neither network nor server
	$(GO) test ./...

lint: ## check form: gofmt, vet, staticcheck, go.mod, import arrows
	@unformatted=$$(gofmt -l $$(git ls-files '*.go')); \
	if [ -n "$$unformatted" ]; then echo "gofmt must leave these files as they are:"; echo "$$unformatted"; exit 1; fi
	@set -ex; for module in $(LINTED); do \
		$(GO) -C $$module vet -tags $(TAGS) ./...; \
		$(GO) -C $$module run $(STATICCHECK) -tags $(TAGS) ./...; \
		$(GO) -C $$module mod tidy -diff; done
	$(GO) test -count=1 ./schemas -run 'Imports|Violations'

lint-python: ## check the types of test/chronos with mypy (installed on first use)
	"$$(.ci/python mypy==2.5.0)" -m mypy --config-file test/chronos/mypy.ini test/chronos

systems: ## check that the command line compiles for Windows and macOS, too
	GOOS=windows $(GO) vet ./cmd/selfscale
	GOOS=darwin GOARCH=arm64 $(GO) vet ./cmd/selfscale

vulncheck: ## look up known weaknesses of what the programs call (needs the network)
	$(GO) run $(GOVULNCHECK) ./cmd/...

sbom: ## list the libraries in each program, as CycloneDX in bin/sbom (needs the network)
	@mkdir -p bin/sbom
	@set -e; for main in cmd/*/main.go; do program=$$(basename $$(dirname $$main)); echo "bin/sbom/$$program.cdx.json"; \
		$(GO) run $(CYCLONEDX) app -json -licenses -std -main cmd/$$program -output bin/sbom/$$program.cdx.json .; done

verify: lint test test-race ## what must pass before a commit is shared

##@ Slower checks

test-race: ## run the same tests under the race detector, or those of the packages RACED
	CGO_ENABLED=1 $(GO) test -race -timeout 60m $(or $(RACED),./...)

test-compat: ## compare interfaces and stores with those of the releases, and try the program of go install
	$(GO) test -count=1 -timeout 30m -tags compat ./test/compat

test-minio: ## run the store's suite against a real MinIO server, built on first use
	$(GO) test -count=1 -timeout 30m -tags minio -v ./test/minio/...

test-prometheus: ## measure weeks through Debian's Prometheus 2 and 3 and VictoriaMetrics
	PATH="$$($(GO) run ./test/cluster prometheus):$$PATH" $(GO) test -count=1 -tags prometheus -v -run '^TestServer' ./controller/cluster/prometheus ./cmd/selfscale/internal/report

test-report: ## measure selfscale report on two weeks of WORKLOADS=25 in Debian's Prometheus
	PATH="$$($(GO) run ./test/cluster prometheus):$$PATH"; cd test/report && $(GO) test -count=1 -timeout 2h -tags report -v . -args -workloads '$(or $(WORKLOADS),25)'

test-oracle: ## compare our HPA with Kubernetes' own (builds parts of Kubernetes)
	cd test/hpaoracle && $(GO) test -count=1 -timeout 30m ./...

test-gitops: ## deploy under a floor with kubectl, Helm and Flux, on an API server with the chart's admission
	tools="$$(ARGO='$(ARGO)' $(GO) run ./test/cluster path)" && cd test/gitops && PATH="$$tools:$$PATH" $(GO) test -count=1 -timeout 30m -tags gitops .

test-newest: ## by hand: test-oracle and test-gitops with Kubernetes 1.NEWEST=37.3, which takes half an hour to build
	@GO='$(GO)' .ci/newest '$(or $(NEWEST),37.3)'

test-modules: ## run the tests of the modules below this one that have their own go.mod
	@set -e; for mod in $$(git ls-files '*/go.mod' ':!test/cluster/tools'); do dir=$${mod%/go.mod}; \
		echo "# $$dir"; (cd $$dir && $(GO) test -count=1 -timeout 30m ./...); done

test-demo: ## run the demonstration and hold its figures to what is promised
	$(GO) test -count=1 -timeout 30m -tags demo -v ./test/demo

test-closed-loop: ## run weeks against simulated real pods; by hand also LOOP='-mixtures 200' or LOOP=-whole
	$(GO) test -count=1 -timeout 3h -tags closedloop -v -run '^TestClosedLoop' ./cmd/selfscale/internal/serve -args $(LOOP)

test-page: ## drive the web page in Chromium (installed if missing on Debian); screenshots go to SHOTS=bin/page
	@.ci/need chromium
	tools="$$(ARGO='$(ARGO)' $(GO) run ./test/cluster path)" && cd test/page && PATH="$$tools:$$PATH" $(GO) test -count=1 -timeout 40m -tags page -v . -args -screenshots '$(abspath $(SHOTS))' $(PAGE)

test-schemathesis: ## hold the REST interface to its own description, with requests that Schemathesis makes (installed on first use)
	SCHEMATHESIS="$$(.ci/schemathesis)" $(GO) test -count=1 -timeout 20m -tags schemathesis -v -run '^TestSchemathesis' ./test/rest

compare-chronos: ## by hand: our forecasts beside those of Chronos-2 on DATA=series.csv (installs PyTorch, downloads the model)
	@mkdir -p bin/chronos
	$(GO) run ./cmd/selfscale backtest --data '$(or $(DATA),$(error DATA must name a file of series))' --origins $(or $(ORIGINS),4) --export bin/chronos/windows
	"$(or $(PYTHON),$$(.ci/python chronos-forecasting==3.0.0))" test/chronos/compare.py --answers bin/chronos/answers bin/chronos/windows

load: ## by hand: the REST interface's program under load, and without a store, for 15 minutes
	$(GO) test -count=1 -timeout 40m -tags load -v ./test/rest $(if $(LOAD),-args $(LOAD))

cluster: ## run a real Kubernetes of one node, with ARGO=v4.1.4 or v3.7.18 (Debian, root)
	@ARGO='$(ARGO)' $(GO) run ./test/cluster up

cluster-down: ## stop that cluster and remove all but its programs
	@$(GO) run ./test/cluster down

images: ## build the images without a registry, and import them into that cluster
	@$(GO) run ./test/cluster images

images-twice: ## build the images again, and fail unless they are the same
	@$(GO) run ./test/cluster reproduce

# The tests by hand take long, or break what the others need.
# With VERBOSE=, only what fails is printed, with its message first.
VERBOSE ?= -v
E2E := $(GO) test -count=1 -timeout 60m -parallel 5 -tags e2e $(VERBOSE) ./test/e2e
BYHAND := ^Test(Manual|Queues|Faults|UpgradeFromReleases|Scale|Balance|Latency)

e2e: ## run the tests on a real cluster: KUBECONFIG's, or that of make cluster
	@[ -n "$$KUBECONFIG" ] || { $(MAKE) cluster && $(GO) run ./test/cluster keda; }
	ARGO='$(ARGO)' $(E2E) -skip '$(BYHAND)'

e2e-faults: ## by hand: kill each part of a run in its midst, on the cluster of make cluster
	@$(MAKE) cluster
	ARGO='$(ARGO)' $(E2E) -run '^TestFaults'

e2e-balance: ## by hand: compare a replay with real autoscalers, for most of an hour
	@$(MAKE) cluster
	ARGO='$(ARGO)' $(E2E) -run '^TestBalance'

e2e-latency: ## by hand: real requests in three rises, beside twins under the HPA alone, for 17 minutes
	@$(MAKE) cluster
	ARGO='$(ARGO)' $(E2E) -run '^TestLatency'

e2e-queues: ## by hand: the recipes for a queue and a model server, beside twins under KEDA alone, for 12 minutes
	@.ci/need redis-server && $(MAKE) cluster && $(GO) run ./test/cluster keda && $(GO) run ./test/cluster model
	ARGO='$(ARGO)' $(E2E) -run '^TestQueues'

e2e-manual: ## by hand: the helm, kubectl, argo and curl lines of the manual, in each way to install
	@$(MAKE) cluster
	ARGO='$(ARGO)' $(E2E) -run '^TestManual'

e2e-scale: ## by hand: a thousand components and ten thousand pods, simulated
	@$(MAKE) cluster
	KWOK="$$($(GO) run ./test/cluster kwok)" ARGO='$(ARGO)' $(E2E) -run '^TestScale'

e2e-upgrade: ## by hand: install each release from a registry, upgrade it to HEAD, and roll back
	@$(MAKE) cluster
	ARGO='$(ARGO)' $(E2E) -run '^TestUpgradeFromReleases'

fuzz: ## run every fuzz target for FUZZTIME=10s
	@GO='$(GO)' FUZZTIME='$(FUZZTIME)' ./.ci/fuzz

bench: ## run the benchmarks whose names match BENCH=.
	$(GO) test -run '^$$' -bench '$(BENCH)' -benchmem ./...

##@ Upkeep

generate: ## make generated files again
	$(GO) generate ./...

snapshot: ## make the files of a release in dist/, for all systems, and publish nothing (needs the network)
	$(GO) run $(GORELEASER) release --snapshot --clean

release: ## what the workflow of a tag runs: publish these files, with the notes in NOTES
	$(GO) run $(GORELEASER) release --clean --release-notes '$(NOTES)'

clean: ## remove what make build and make demo wrote
	rm -rf bin dist selfscale-demo
