# Start with `make demo` or `make test`: they need no preparation. Tools, the control plane,
# cert-manager and Kafka's jars are built or downloaded once into $(CACHE), by version.

SHELL := /bin/bash
.SHELLFLAGS := -eu -o pipefail -c
.DEFAULT_GOAL := help

CACHE ?= $(or $(SLUICE_CACHE),$(or $(XDG_CACHE_HOME),$(HOME)/.cache)/sluice)
export SLUICE_CACHE := $(CACHE)

# Every Go module of the repository.
MODULES := $(patsubst %/,%,$(dir $(shell git ls-files -c -o --exclude-standard -- 'go.mod' '*/go.mod')))

# The path of a pinned tool in the cache; its name changes with its version.
tool = $(CACHE)/bin/$(1)-$(shell cat .tools/$(1)/go.mod .tools/$(1)/go.sum | sha256sum | cut -c1-12)
CONTROLLER_GEN := $(call tool,controller-gen)
CRANE          := $(call tool,crane)
FREEZE         := $(call tool,freeze)
GOLANGCI_LINT  := $(call tool,golangci-lint)
GOVULNCHECK    := $(call tool,govulncheck)
HELM           := $(call tool,helm)
HELM_DOCS      := $(call tool,helm-docs)
SETUP_ENVTEST  := $(call tool,setup-envtest)
GOTESTSUM      := $(call tool,gotestsum)
VALE           := $(call tool,vale)

MAIN_TARGETS := demo|build|test-unit|test|test-long|test-all|search|lint|verify|generate|bench|push-image|release|help-all
list-targets = @awk -F':.*\#\# ' '/^($(1)):.*\#\# /{printf "  make %-16s %s\n", $$1, $$2}' $(MAKEFILE_LIST)
.PHONY: help help-all
help:
	$(call list-targets,$(MAIN_TARGETS))
	@printf '\nRun make test-unit while editing, make test for each change, .ci/run before a merge, and make test-all at night.\n'
help-all: ## List all targets
	$(call list-targets,[a-z0-9-]+)

$(CONTROLLER_GEN):
	@.tools/build controller-gen sigs.k8s.io/controller-tools/cmd/controller-gen $@ "half a minute"
$(CRANE):
	@.tools/build crane github.com/google/go-containerregistry/cmd/crane $@ "less than a minute"
$(FREEZE):
	@.tools/build freeze github.com/charmbracelet/freeze $@ "about a minute"
$(GOLANGCI_LINT):
	@.tools/build golangci-lint github.com/golangci/golangci-lint/v2/cmd/golangci-lint $@ "3 to 7 minutes"
$(GOVULNCHECK):
	@.tools/build govulncheck golang.org/x/vuln/cmd/govulncheck $@ "half a minute"
$(HELM):
	@.tools/build helm helm.sh/helm/v4/cmd/helm $@ "1 to 2 minutes"
$(HELM_DOCS):
	@.tools/build helm-docs github.com/norwoodj/helm-docs/cmd/helm-docs $@ "half a minute"
$(SETUP_ENVTEST):
	@.tools/build setup-envtest sigs.k8s.io/controller-runtime/tools/setup-envtest $@ "a few seconds"
$(GOTESTSUM):
	@.tools/build gotestsum gotest.tools/gotestsum $@ "a few seconds"
$(VALE):
	@command -v "$$(go env CC)" >/dev/null || { echo "vale, the prose linter, needs a C compiler: install gcc"; exit 1; }
	@CGO_ENABLED=1 .tools/build vale github.com/vale-cli/vale/v3/cmd/vale $@ "1 to 2 minutes"

.PHONY: build
build: ## Build bin/sluice
	go build -o bin/sluice ./cmd/sluice

# docs/contributing/releases.md describes these targets and variables.
VERSION   = $(shell sed -n 's/^appVersion: //p' charts/sluice/Chart.yaml | tr -d '"')
PLATFORMS = linux/amd64 linux/arm64 darwin/amd64 darwin/arm64
ARCHS     = amd64 arm64
OUT       = out
SOURCE_DATE_EPOCH ?= $(or $(shell git log -1 --no-show-signature --format=%ct),0)
REVISION  = $(shell git describe --always --dirty --abbrev=40 --exclude='*')
RELEASE   = bin/release -out '$(OUT)' -version '$(VERSION)' -revision '$(REVISION)' -epoch $(SOURCE_DATE_EPOCH) -archs '$(ARCHS)'

.PHONY: version
version:
	@echo '$(VERSION)'

.PHONY: image
image: ## Build the image for amd64 and arm64 into out/image, without a container engine
	go build -C .release -o ../bin/release .
	$(RELEASE)

.PHONY: push-image
push-image: $(if $(IMAGE),image $(CRANE)) ## Build the image and push it to IMAGE=registry.example.com/sluice
	$(if $(IMAGE),,$(error IMAGE is missing: name a repository, as in IMAGE=registry.example.com/sluice))
	$(CRANE) push '$(OUT)/image' '$(IMAGE):$(VERSION)' --image-refs '$(OUT)/pushed-image.txt'

.PHONY: release
release: image $(HELM) ## Build the image, and the binaries, SBOMs, chart and checksums into out/release
	rm -rf '$(OUT)/release' && mkdir '$(OUT)/release'
	$(RELEASE) -archives '$(PLATFORMS)'
	SOURCE_DATE_EPOCH=$(SOURCE_DATE_EPOCH) $(HELM) package charts/sluice --version '$(VERSION)' --app-version '$(VERSION)' --destination '$(OUT)/release'
	cd '$(OUT)/release' && export LC_ALL=C && sha256sum sluice* > checksums.txt

# Runs the tests of one file, whose flags have them write what they otherwise compare.
tests-in = go test ./$(dir $(1)) -count=1 -run "^($$(sed -n 's/^func \(Test[[:alnum:]_]*\).*/\1/p' $(1) | paste -sd'|' -))$$"

.PHONY: generate
generate: generate-chart $(CONTROLLER_GEN) ## Generate deep copies, the CRDs, the rule and command pages, and the chart's README
	$(CONTROLLER_GEN) object:headerFile=/dev/null paths=./api/v1
	@tmp=$$(mktemp -d); trap 'rm -rf "$$tmp"' EXIT; \
	$(CONTROLLER_GEN) crd:headerFile=/dev/null paths=./api/v1 output:crd:dir=$$tmp && \
	go run ./api/crdgen $$tmp internal/kube/crds
	go run ./internal/rulesdoc/generate docs/reference
	$(call tests-in,cmd/sluice/commands_page_test.go) -write-commands-page
	$(call tests-in,internal/validation/kafka/unsupported_fields_page_test.go) -write-ignored-fields-page
	$(call tests-in,internal/rulesdoc/mistakes_test.go) -write-mistakes

.PHONY: generate-chart
generate-chart: $(HELM_DOCS)
	$(HELM_DOCS) --chart-search-root charts --sort-values-order file --log-level warning

# Not part of generate, because it needs Java, Maven, and Kafka's jars for each version.
.PHONY: generate-options
generate-options: ## Generate the list of Kafka's options from its classes
	go run ./internal/kafka/configdef/generate/cmd internal/kafka/configdef/options.json

# Not part of generate, because it needs a Java compiler and Kafka's jars.
.PHONY: generate-class
generate-class: ## Compile the class with which Kafka loads replaced certificates
	@libs=$$(go run ./test/kafka/fetch) && cd internal/cluster/brokerpod && \
	javac --release 17 -g:none -cp "$$libs/*" -d . ReloadingSslEngineFactory.java

# Not part of generate, because it needs a clone of Strimzi's repository.
.PHONY: generate-fields
generate-fields: ## Generate the list of all fields from Strimzi's CRDs; STRIMZI=DIR is a clone of its repository
	go run ./internal/validation/fields/generate $(STRIMZI) internal/validation/fields/strimzi.txt

.PHONY: format
format: ## Format all Go files
	gofmt -w $$(git ls-files -c -o --exclude-standard -- '*.go')

.PHONY: tidy
tidy: ## Tidy every module
	@go mod tidy && .tools/share-versions $(filter test/%,$(MODULES))
	@for m in $(filter-out .,$(MODULES)); do (cd "$$m" && go mod tidy) || exit 1; done

.PHONY: verify
verify: verify-releases ## Generate, format and tidy; fail if a file changed, a page has a broken link, or a released name is gone
	@.tools/check-links
	@before=$$(.tools/tree-state); $(MAKE) --no-print-directory generate format tidy; after=$$(.tools/tree-state); \
	if [ "$$before" != "$$after" ]; then \
	  echo "verify: these files are not as 'make generate format tidy' leaves them; commit the change:"; \
	  git status --short; git diff --stat; exit 1; \
	fi; echo "verify: nothing to change"

# docs/contributing/releases.md describes these two targets. Only the second needs git.
SURFACE = go run -C .tools/surface .
.PHONY: verify-releases record-release
verify-releases: ## Fail if a flag, value, annotation, metric, reason, rule or Go name of a release is gone
	@$(SURFACE) check '$(CURDIR)' $(patsubst %,'$(CURDIR)/%',$(wildcard .release/surface/*))
record-release: ## Record what the tag or commit FROM offers, for make verify
	$(if $(FROM),,$(error FROM is missing: name the tag of a release, as in FROM=v$(VERSION)))
	@tmp=$$(mktemp -d); trap 'rm -rf "$$tmp"' EXIT; git archive '$(FROM)' | tar -x -C "$$tmp"; \
	$(SURFACE) record "$$tmp" '$(CURDIR)/.release/surface/$(FROM)'; \
	sed '/^  repository: /d' "$$tmp/charts/sluice/values.yaml" > 'test/integration/testdata/values/$(FROM).yaml'

.PHONY: lint
lint: lint-prose $(GOLANGCI_LINT) ## Check code, imports and words
	$(GOLANGCI_LINT) run --allow-parallel-runners ./...
	@for m in $(filter-out .,$(MODULES)); do [ -n "$$(find "$$m" -name '*.go')" ] || continue; echo "lint $$m"; (cd "$$m" && $(GOLANGCI_LINT) run --allow-parallel-runners --config $(CURDIR)/.golangci.yml ./...) || exit 1; done

# PROSE=docs checks only these folders or files.
PROSE ?= .
.PHONY: lint-prose
lint-prose: $(VALE) ## Check that the pages and the chart use the preferred terms
	@$(VALE) --no-global --output=line --glob='!out/**' $(PROSE)

# Not part of CI, because its result changes without a commit. VULNDB=URL names a mirror of Go's database.
.PHONY: vulnerabilities
vulnerabilities: $(GOVULNCHECK) build ## Fail if the binary contains code with a known vulnerability, from a module or from Go itself
	$(GOVULNCHECK) $(if $(VULNDB),-db '$(VULNDB)') -mode binary bin/sluice

# CONTRIBUTING.md describes SITE_BASE. check-links covers the links that leave docs/.
.PHONY: site
site: ## Build the manual into out/site, and fail on a broken link; needs Node.js
	@.tools/check-links
	@.tools/site/build

.PHONY: chart
chart: ## Lint and render the chart
	@helm=$$(go run ./test/harness/assets helm) && $$helm lint --strict charts/sluice && \
	mkdir -p out && $$helm template sluice charts/sluice --namespace sluice > out/chart.yaml && \
	$$helm template sluice charts/sluice --namespace sluice --set certManager.enabled=true > out/chart-cert-manager.yaml && \
	echo "rendered out/chart.yaml and out/chart-cert-manager.yaml"

# For programs that need a tool: print its path, and build it if it is missing.
.PHONY: crane-path helm-path setup-envtest-path
crane-path: $(CRANE)
	@echo $(CRANE)
helm-path: $(HELM)
	@echo $(HELM)
setup-envtest-path: $(SETUP_ENVTEST)
	@echo $(SETUP_ENVTEST)

# Where Helm is once it has been built.
.PHONY: helm-location
helm-location:
	@echo $(HELM)

.PHONY: controlplane
controlplane: ## Download or build the API server and etcd
	go run ./test/harness/assets etcd kube-apiserver

TEST_TARGETS := test-unit test test-long test-all search
# Tests have memory to spare. Collecting garbage less often saves a fifth of the CPU
# time of tests, API servers and compilers. The product itself runs with Go's default.
$(TEST_TARGETS) demo demo-all: export GOGC = 400

# CONTRIBUTING.md describes the variables. Not `go run`, which ends before the tests do after a signal.
.PHONY: $(TEST_TARGETS)
test-unit: ## Run the product's tests that need only Go, unless Go has cached their results
test: ## Also test admission, pods, topics and a drain on a real API server and real brokers
test-long: ## Run the other tests that a merge requires
test-all: ## Run all tests that a release requires, which takes hours; SUBJECT= and SHARD= select a part
search: ## Run the open-ended searches and the fuzz targets
test-all: export CI = true
test-all: export SLUICE_PREBUILT ?= false
test-all: export SLUICE_KAFKA_VERSIONS ?= all
# Tests cannot share an existing cluster.
JOBS ?= $(if $(CONTEXT),1)
$(TEST_TARGETS): $(GOTESTSUM)
	@go build -o bin/run-tests ./test/suite/run
	@exec bin/run-tests -gotestsum $(GOTESTSUM) -target $@ -subject '$(SUBJECT)' -shard '$(SHARD)' -run '$(value RUN)' \
	  $(if $(JOBS),-jobs '$(JOBS)') $(if $(FUZZTIME),-fuzztime '$(FUZZTIME)') $(if $(filter true,$(CI)),-shuffle) \
	  $(if $(RACE),-race) $(if $(RESUME),-resume) $(if $(LIST),-list)

# The release that the tests upgrade from, which is the last one. It is built like the image, whose compiled libraries it shares.
UPGRADE_FROM ?= acc723ec
.PHONY: previous bin/node
previous:
	@rm -rf out/previous && mkdir -p out/previous/source
	git rev-parse --verify '$(UPGRADE_FROM)^{commit}' > out/previous/commit
	git archive $(UPGRADE_FROM) | tar -x -C out/previous/source
	GOOS=linux CGO_ENABLED=0 go build -C out/previous/source -trimpath -buildvcs=false -gcflags=all=-dwarf=false -ldflags='-s -w' -o ../sluice ./cmd/sluice
	cd out/previous && tar -cf layer.tar sluice && mv source/charts/sluice chart && rm -rf source
bin/node:
	go build -o $@ ./test/kubernetes/node

.PHONY: demo demo-all
demo: ## Show refusals, templated volumes, topics and a drain on real parts; KEEP=1 leaves them running
	@test/demo/run
demo-all: ## Run the demo with cert-manager, a hot broker, a predicted loss, a scale-up and an outage check
	@test/demo/run -all

.PHONY: pictures
pictures: $(FREEZE) build ## Render the pictures in docs/images from the command's output on real brokers
	$(call tests-in,test/integration/pictures_test.go) -render-with $(FREEZE)
	$(call tests-in,test/traffic/live_test.go) -render-with $(FREEZE)

# No test depends on the results. Run benchmarks on an otherwise idle machine.
.PHONY: bench bench-admission bench-topics bench-plan bench-encryption bench-memory bench-traffic bench-fleet
bench: bench-admission bench-topics bench-plan bench-encryption bench-memory bench-traffic bench-fleet bench-by-name ## Run all benchmarks, and print the results with the machine

BENCHFLAGS ?=
bench-admission: ## Measure admission alone and through a real API server; BENCHFLAGS=-h explains
	go test -run '^$$' -bench . -benchmem ./internal/validation ./webhooks/...
	go run ./test/bench/admission $(BENCHFLAGS)

# Not `go run`, because it starts itself again to serve a Kafka.
BENCH_TOPICS_FLAGS ?=
bench-topics: ## Measure the topic controller; BENCH_SIZES=1000 limits it, BENCH_TOPICS_FLAGS=-h explains
	go build -o bin/bench-topics ./test/bench/topics && bin/bench-topics $(BENCH_TOPICS_FLAGS)

MODELS ?= test/bench/plan/models
bench-plan: ## Compare rebalance plans with Cruise Control's, and time removals; MODELS=DIR uses other cluster models
	go run ./test/bench/plan -models $(MODELS)

# Not `go run`, because it starts itself again in a network of its own.
BENCH_ENCRYPTION_FLAGS ?=
bench-encryption: ## Compare clusters with and without TLS; BENCH_ENCRYPTION_FLAGS=-h explains
	go build -o bin/bench-encryption ./test/bench/encryption && bin/bench-encryption $(BENCH_ENCRYPTION_FLAGS)

BENCH_MEMORY_FLAGS ?=
bench-memory: ## Measure what large objects with Sluice's labels cost the operator; BENCH_MEMORY_FLAGS=-h explains
	go run ./test/bench/memory $(BENCH_MEMORY_FLAGS)

.PHONY: bench-by-name
bench-by-name: ## Compare sluice check through port-forwards with a direct connection
	go test -run '^$$' -bench CheckByName -benchtime 9x ./test/integration

BENCH_TRAFFIC_FLAGS ?=
bench-traffic: ## Measure what the sampling of traffic costs a broker and Sluice; BENCH_TRAFFIC_FLAGS=-h explains
	go test -run '^$$' -bench Keys ./internal/cli/top
	go run ./test/bench/traffic $(BENCH_TRAFFIC_FLAGS)

# Not `go run`, because it starts itself again in a network of its own.
BENCH_FLEET_FLAGS ?=
bench-fleet: ## Measure one operator with 50 and 500 clusters, of which some hang; BENCH_FLEET_FLAGS=-h explains
	go build -o bin/bench-fleet ./test/bench/fleet && bin/bench-fleet $(BENCH_FLEET_FLAGS)
