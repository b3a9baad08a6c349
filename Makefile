# Start with `make run`, `make check` and `make test`. `make help` lists the other targets.
SHELL := /bin/bash
GO ?= go
BIN := bin/domicile
# The commit comes from git directly, because go build rejects another user's clone when run as root, as in `sudo make install`.
COMMIT := $(shell test -e .git && git -c safe.directory='*' rev-parse HEAD 2>/dev/null)
# Tests, installation and packages use the same flags, so that they share the build cache. The build uses no cgo, and omits the source path
# to keep packages reproducible. nomsgpack removes a gin format that no route uses.
export CGO_ENABLED := 0
export GOFLAGS := $(GOFLAGS) -buildvcs=false -trimpath -tags=nomsgpack
# Only debuggers need DWARF; stack traces and profiles do not. Leaving it out shortens the build. make build DEBUG=1 keeps it.
# Test binaries also lack the symbol table.
DEBUG :=
ifndef DEBUG
export GOFLAGS += -gcflags=all=-dwarf=false -ldflags=-s
endif
# With less frequent garbage collection, the tools and the tests need more memory and less time.
lint check test generated race: export GOGC ?= 300
build: export GOGC ?= 500
LDFLAGS := $(if $(DEBUG),,-w) -X domicile/internal/release.commit=$(COMMIT)
# PREFIX is where `make install` installs. DESTDIR is the staging directory for packages.
PREFIX ?= /usr/local
DESTDIR ?=
UNITS := domicile.service domicile-mirror.service
# Slow tests live in these suites, or in files with the build tag slow. make test starts the suites first, because several mostly wait.
SLOW_SUITES := test/e2e test/dev test/alerts test/simulate test/product/...
ALL_TIERS := -tags=nomsgpack,slow
# One test has a tag of its own, because it needs a download; see google-api.
ALL_TAGS := $(ALL_TIERS),googleapi
STATICCHECK := $(GO) run honnef.co/go/tools/cmd/staticcheck@v0.8.2

.PHONY: help
help: ## show this list
	@grep -hE '^[a-z-]+:.*## ' $(MAKEFILE_LIST) | awk -F':.*## ' '{printf "  %-12s %s\n", $$1, $$2}'

.PHONY: build
build: ## build bin/domicile
	@mkdir -p bin
	$(GO) build -ldflags "$(LDFLAGS)" -o $(BIN) ./cmd/domicile

.PHONY: install
install: ## install the binary, its systemd units, the manual, man pages and shell completions: PREFIX=/usr/local, DESTDIR=
	@if command -v $(GO) >/dev/null; then $(MAKE) --no-print-directory build; \
	  else test -x $(BIN) || { echo "there is no $(GO) in PATH: run make build first"; exit 1; }; fi
	@$(MAKE) --no-print-directory install-files

# The manual is installed next to deploy, because it links there. Keys in deploy/etc are not installed. Pages of an earlier release are removed.
.PHONY: install-files
install-files:
	install -d $(addprefix $(DESTDIR)$(PREFIX)/,bin lib/systemd/system lib/sysusers.d share/domicile share/doc/domicile/deploy)
	install -m 755 $(BIN) $(DESTDIR)$(PREFIX)/bin/domicile
	set -e; umask 022; for unit in $(UNITS); do \
	  sed 's|/usr/bin/|$(PREFIX)/bin/|; s|/usr/share/|$(PREFIX)/share/|' deploy/$$unit >$(DESTDIR)$(PREFIX)/lib/systemd/system/$$unit; done
	GO=$(GO) deploy/package/help.sh $(BIN) "$(DESTDIR)" "$(PREFIX)"
	install -m 644 deploy/package/domicile.sysusers $(DESTDIR)$(PREFIX)/lib/sysusers.d/domicile.conf
	install -m 644 deploy/domicile.yaml $(DESTDIR)$(PREFIX)/share/domicile/domicile.yaml
	rm -rf "$(DESTDIR)$(PREFIX)/share/doc/domicile/docs"
	cp -R README.md ARCHITECTURE.md CHANGELOG.md CONTRIBUTING.md docs $(DESTDIR)$(PREFIX)/share/doc/domicile/
	tar -c --exclude-from=deploy/examples/.gitignore $(addprefix deploy/,domicile.yaml $(UNITS) examples prometheus grafana) | \
	  tar -xm --no-same-owner -C $(DESTDIR)$(PREFIX)/share/doc/domicile
	chmod -R u=rwX,go=rX $(DESTDIR)$(PREFIX)/share/doc/domicile

# make package builds for both architectures, and every other target for this machine's. bin/domicile.deb is for the first in the list.
ARCH = $(shell $(GO) env GOARCH)
ARCHES = $(ARCH) $(if $(filter package,$(MAKECMDGOALS)),$(filter-out $(ARCH),amd64 arm64))

.PHONY: deb
deb: ## build a reproducible bin/domicile.deb and an archive (needs dpkg-deb and jq)
	@set -e; for arch in $(ARCHES); do \
	  export GO=$(GO) GOARCH=$$arch BIN=bin/package/$$arch/domicile OUT=bin; \
	  $(GO) build -ldflags "-s -w $(LDFLAGS)" -o $$BIN ./cmd/domicile; deploy/package/build.sh; done
	@. deploy/package/version.sh; cp "bin/$$(deb_file $(firstword $(ARCHES)))" bin/domicile.deb

.PHONY: image
image: deb ## build a reproducible OCI image in bin/, without a daemon or a registry (also needs apt-get)
	@set -e; for arch in $(ARCHES); do deploy/package/image.sh $$arch bin; done

.PHONY: package
package: image ## build the .deb, the archive and the image for ARCHES="amd64 arm64", the chart, and their checksums
	@deploy/package/chart.sh bin
	@deploy/package/checksums.sh bin $(ARCHES)

.PHONY: package-check
package-check: package ## install, upgrade and remove the .deb in a temporary root, and run the installed binary
	@test/require.sh skopeo
	deploy/package/check.sh

.PHONY: install-check
install-check: deb jq ## follow docs/operate/install.md with the .deb, on hosts in namespaces (needs root, openssl and curl)
	@test/require.sh iproute2 haproxy
	test/install/check.sh $(ARGS)

.PHONY: memory-check
memory-check: build ## fill a region's memory under a real limit, in children of the test's own cgroup (needs write access to it)
	DOMICILE_BINARY=$(CURDIR)/$(BIN) $(GO) test -tags=nomsgpack,slow,cgroup -count=1 -run '^TestMemory_' $(ARGS) ./test/e2e

.PHONY: image-check
image-check: image ## run three nodes from the image with runc, and provision and sign in a user (needs root)
	@test/require.sh iproute2 runc umoci
	. deploy/package/version.sh; $(GO) run -exec 'unshare --net --pid --fork --kill-child --mount-proc' ./test/image -image "bin/$$(image_file $(ARCH))"

.PHONY: run
run: ## run two regions with sample data, a demo identity provider and a mail sink locally (domicile dev)
	@test -x $(BIN) || echo "The first build takes some minutes. Later ones compile only what has changed."
	@$(MAKE) --no-print-directory build
	$(BIN) dev --sample-data $(ARGS)

# $(call run-tests,TAGS,PACKAGES,DIRECTORY,FLAGS) tests packages. Linking takes longer than most tests do, so the
# test binaries stay in the directory, where go test reuses those that are up to date. Their names must differ, so
# a package whose name is taken goes into the next batch.
run-tests = set -o pipefail; $(GO) list $(1) $(2) | \
  awk -F/ '{ n = ++seen[$$NF]; batch[n] = batch[n] " " $$0 } END { for (n = 1; n in batch; n++) print "-o $(3)/" n "/" batch[n] }' | \
  xargs -r -L1 $(GO) test $(1) -count=1 -timeout 20m -vet=off -p 4 $(4)
RUN_FLAG = -run '$(subst ','\'',$(value RUN))'

.PHONY: check
# The quick tests get an empty PATH, so that none can come to depend on an installed program. go test itself passes if no test matches.
check: PKG = $(filter-out $(if $(SLOW),,$(addprefix domicile/,$(subst ...,%,$(SLOW_SUITES)))),$(or $(TESTED),$(error go list has failed)))
check: TESTED = $(shell $(GO) list -buildvcs=false $(TIER) -f '{{if or .TestGoFiles .XTestGoFiles}}{{.ImportPath}}{{end}}' ./...)
check: TIER = $(if $(SLOW),$(ALL_TIERS))
check: ## run the quick tests, which need only Go; PKG=./fsm RUN=Name runs one, and SLOW=1 lets it be a slow one
	@$(call run-tests,$(TIER),$(PKG),bin/tests/$(if $(SLOW),all,quick),$(if $(SLOW),,-short -exec 'env PATH=') $(RUN_FLAG)) | \
	  awk '{ print; fflush() } /^(ok|FAIL)/ && !/no tests to run/ { ran = 1 } END { if (!ran) { print "no test matches; a slow test needs SLOW=1"; exit 1 } }'

test generated: export DOMICILE_BINARY := $(CURDIR)/$(BIN)

.PHONY: test
test: export DOMICILE_CLOCKSHIFT_BINARY := $(CURDIR)/bin/tests/domicile-clockshift
test: test-programs build ## run all tests: unit, architecture, and SCIM and sign-in against real processes
	$(GO) build -tags=nomsgpack,clockshift -o $(DOMICILE_CLOCKSHIFT_BINARY) ./cmd/domicile
	@$(call run-tests,$(ALL_TIERS),$(addprefix ./,$(SLOW_SUITES)) ./cluster ./...,bin/tests/all,-short)
	$(GO) -C test/bench test -o $(CURDIR)/bin/tests/ -count=1 -vet=off -run '^TestSweep_' .

.PHONY: generated
generated: PKG = $(sort $(dir $(shell grep -rl --include='*_test.go' --exclude-dir=node_modules 'tier\.Count[^,]' ./*)))
generated: test-programs build ## run the packages that have generated tests, with all of their seeds; PKG=./fsm runs one
	@$(call run-tests,$(ALL_TIERS),$(PKG),bin/tests/all)

.PHONY: race
race: export CGO_ENABLED := 1
# raft 1.8.0 reads a node's entry without locking while its address changes (updateLastAppended), so only make test runs that test.
race: SKIP := TestMembership_survivesAddressChanges
# These tests would take minutes here, so only make test runs them. Shorter tests cover their concurrent parts.
race: SKIP += TestSimulation_randomFaults TestFeed_reproducesState TestFSM_isDeterministic TestModel TestErasure_leavesNoPersonalData.*
race: SKIP += TestImportArchive_reproducesOrganization TestPrepare_mappingChangeHasSameEffect.* TestRegionAudit_keepsDeletionRecordsForOneYear
race: SKIP += TestRollback_survivorKeepsTheLostWriteAndIsExcluded Test.*(Is|Was|Were|Not)Evicted.* TestRecover_withoutCopyKeepsMoreLeavers.*
race: SKIP += TestSyncLog_evictionIsDeterministicAcrossRestore TestSyncLog_keepsEarlierDaysDuringLargeSync
race: SKIP += TestFullLogs_.* TestRetention_.* TestLog_behavesLikePlainList TestRegionSessionEvents_stayWithinLimit TestRefresh_.*24000.*
race: SKIP += TestPutProvider_alwaysHasRoomForIssuersInUse
race: PKG = ./cluster/... ./internal/seal ./internal/telemetry ./fsm/... ./scim ./oidc/... ./events/... ./admin ./admin/connection
race: PKG += ./admin/move ./admin/recovery ./cmd/domicile/node/jobs ./httpapi ./httpapi/limit ./httpapi/openapi ./service/apischema
race: PKG += ./console ./test/product/...
race: ## test the concurrent packages with the race detector; PKG=./cluster RUN=Name selects some tests
	$(GO) test $(ALL_TIERS) -race -count=1 -timeout 30m -vet=off -p 3 $(RUN_FLAG) -skip '^($(subst $() ,|,$(SKIP)))$$' $(PKG)

.PHONY: lint
lint: ## run gofmt, vet and staticcheck on every module
	@test -z "$$(gofmt -l .)" || { echo "not gofmt-ed:"; gofmt -l .; exit 1; }
	@set -e; for module in $(dir $(wildcard go.mod test/*/go.mod test/interop/*/go.mod deploy/examples/*/go.mod)); do \
	  echo "== vet and staticcheck $$module"; (cd $$module; $(GO) vet $(ALL_TAGS) ./...; $(STATICCHECK) $(ALL_TAGS) ./...); done
	$(GO) vet $(ALL_TAGS),clockshift ./cmd/domicile/node
	$(STATICCHECK) $(ALL_TAGS),clockshift ./cmd/domicile/node
	$(GO) vet $(ALL_TAGS),cgroup ./test/e2e
	$(STATICCHECK) $(ALL_TAGS),cgroup ./test/e2e

.PHONY: test-programs browser strace jq promtool postgresql pgbouncer nginx etcd
test-programs: ## install the programs that make test needs, if they are missing (with sudo, unless you are root)
	@test/require.sh chromium-headless-shell strace jq promtool postgresql pgbouncer nginx
strace jq promtool postgresql pgbouncer nginx:
	@test/require.sh $@
browser:
	@test/require.sh chromium
etcd:
	@test/require.sh etcd-server

.PHONY: screenshots
screenshots: build browser ## save a screenshot of every page to bin/screens (needs a running make run)
	$(GO) run ./test/screens $(ARGS)

.PHONY: accessibility
accessibility: build browser ## check every page with axe-core, in each appearance (needs a running make run, Node.js and npm)
	cd test/screens/node && npm ci --ignore-scripts --no-audit --no-fund --silent
	$(GO) run ./test/screens -axe test/screens/node/node_modules/axe-core/axe.min.js $(ARGS)

.PHONY: fuzz
# By default, minimizing one interesting input can take a minute, which would leave no time for fuzzing.
fuzz: ## run each fuzz target for FUZZTIME (default 30s); FUZZFLAGS=-parallel=1 keeps the machine usable
	@set -e; packages=$$($(GO) list $(ALL_TIERS) ./...); for pkg in $$packages; do \
	  for f in $$(grep -sho '^func Fuzz[[:alnum:]_]*' .$${pkg#domicile}/*_test.go | cut -c6-); do \
	    echo "== $$pkg $$f"; $(GO) test $(ALL_TIERS) -vet=off -run '^$$' -fuzz "^$$f$$" -fuzztime $(or $(FUZZTIME),30s) -fuzzminimizetime 20x $(FUZZFLAGS) $$pkg; done; done

.PHONY: conformance
conformance: ## replay the SCIM conversations (or CONVERSATIONS=directory) against a follower, and report by provider and RFC section
	$(GO) test $(ALL_TIERS) -count=1 -v -run TestConversations ./test/conformance $(if $(CONVERSATIONS),-conversations $(abspath $(CONVERSATIONS)))

.PHONY: attacks
attacks: export GOFLAGS += $(ALL_TIERS)
attacks: ## list known attacks and the OpenID Foundation's test modules, each with its tests
	@test/require.sh chromium-headless-shell
	$(GO) run ./test/attacks

.PHONY: chaos
chaos: build strace postgresql ## run two regions under load while killing, pausing and partitioning leaders, and failing and filling their disks
	$(GO) run ./test/chaos -binary $(BIN) $(ARGS)

.PHONY: guarantees
guarantees: ## test the access guarantees with random operations and new seeds for DURATION (default 30m)
	$(GO) test -count=1 -v -timeout 0 ./test/guarantees -first $(or $(FIRST),$(shell date +%s)) -duration $(or $(DURATION),30m) $(ARGS)

.PHONY: message-order
# Each process runs 100 seeds, because raft leaves goroutines behind that keep their node in memory.
message-order: ## test the cluster with random message order on a fake clock, for SEEDS seeds (default 2000)
	$(GO) test -c -o bin/cluster.test ./cluster
	@seq 1 100 $(or $(SEEDS),2000) | GOMAXPROCS=2 xargs -P "$$(nproc)" -I FIRST sh -c \
	  'bin/cluster.test -test.run TestSimulation_randomFaults -first-seed FIRST -seeds 100 && echo "100 seeds from FIRST passed"'

# Tools that the helm and kubernetes targets install come last in PATH, so that the system's take precedence.
chart chart-check helm kubernetes: export PATH := $(PATH):$(CURDIR)/bin/helm/bin:$(CURDIR)/bin/kubernetes/bin

.PHONY: chart-check
chart-check: helm ## lint the Helm chart and render its variants
	test/chart/check.sh

.PHONY: chart-files
chart-files: ## copy the alerts and the dashboard into the chart, where Flux would drop symbolic links
	cp deploy/prometheus/rules.yaml deploy/chart/files/rules.yaml
	cp deploy/grafana/domicile.json deploy/chart/files/dashboard.json

.PHONY: chart
chart: build helm kubernetes etcd jq ## install the chart on a real API server, run its pods as processes, scale the region under load, and restore it
	$(GO) run ./test/chart -binary $(BIN)

.PHONY: helm
helm: ## install Helm into bin/ if missing; without micromamba it is built from source, which takes minutes
	@command -v helm >/dev/null || micromamba create -y -q -p $(CURDIR)/bin/helm -c conda-forge kubernetes-helm=4 || \
	  GOBIN=$(CURDIR)/bin/helm/bin $(GO) install helm.sh/helm/v4/cmd/helm@v4.3.3

.PHONY: kubernetes
kubernetes: ## install the Kubernetes API server, controllers and kubectl into bin/ if missing (needs micromamba)
	@{ command -v kube-apiserver && command -v kube-controller-manager && command -v kubectl; } >/dev/null || \
	  micromamba create -y -q -p $(CURDIR)/bin/kubernetes -c conda-forge kubernetes-server=1.34 kubernetes-client=1.34 || \
	  { echo "put kube-apiserver, kube-controller-manager and kubectl, or micromamba, into PATH"; exit 1; }

.PHONY: simulate
simulate: build ## simulate each identity provider with 10,000 users and 500 groups while killing leaders
	$(GO) run ./test/simulate -binary $(BIN) $(ARGS)

# apache2-bin has the server and its modules, but no service. The package apache2 would start one.
INTEROP_PACKAGES := apache2-bin libapache2-mod-auth-openidc python3-django python3-social-django python3-jose git
INTEROP_PACKAGES += php-cli php-mbstring php-xml python3-pysaml2 xmlsec1

# The package simplesamlphp depends on a web server with a service, so it is only unpacked.
.PHONY: programs
programs: ## install if missing: Debian's Apache, Django, PHP and pysaml2, and SimpleSAMLphp, Gitea and oauth2-proxy into bin/
	@test "$$(dpkg-query -Wf '$${Status}\n' $(INTEROP_PACKAGES) 2>&1 | sort -u)" = 'install ok installed' || { apt-get update -qq && \
	  DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends $(INTEROP_PACKAGES); }
	@test -d bin/simplesamlphp || { set -e; apt-get update -qq; dir=$$(mktemp -d); trap 'rm -rf "$$dir"' EXIT; \
	  chown _apt "$$dir" 2>/dev/null || true; cd "$$dir"; apt-get download -qq simplesamlphp; \
	  dpkg-deb -x simplesamlphp_*.deb files; mkdir -p $(CURDIR)/bin; mv files $(CURDIR)/bin/simplesamlphp; }
	@test -x bin/clients/bin/gitea -a -x bin/clients/bin/oauth2-proxy || \
	  micromamba create -y -q -p $(CURDIR)/bin/clients -c conda-forge gitea=1.25 oauth2-proxy=7.15

.PHONY: interop
interop: build postgresql browser programs jq ## test with OpenID Connect and SAML providers, standard clients, the recipes, the OpenTelemetry Collector, an S3 server and Vault (needs Node.js, npm and micromamba)
	@command -v vault >/dev/null || test -x bin/vault/bin/vault || micromamba create -y -q -p $(CURDIR)/bin/vault -c conda-forge vault
	@test -x bin/python/bin/python3 || micromamba create -y -q -p $(CURDIR)/bin/python -c conda-forge python=3.12 'authlib>=1.6' flask psycopg
	set -e; for dir in test/interop/node $(dir $(wildcard deploy/examples/*/package.json)); do \
	  (cd $$dir; npm ci --ignore-scripts --no-audit --no-fund --silent); done
	cd deploy/examples/nextjs && npm run --silent build
	GOBIN=$(CURDIR)/bin/interop $(GO) install github.com/versity/versitygw/cmd/versitygw@v1.12.0
	$(GO) -C test/interop/collector build -o $(CURDIR)/bin/interop/collector .
	DOMICILE_BINARY=$(CURDIR)/$(BIN) PATH=$(CURDIR)/bin/interop:$(CURDIR)/bin/python/bin:$$PATH:$(CURDIR)/bin/vault/bin:$(CURDIR)/bin/clients/bin \
	  $(GO) -C test/interop test -count=1 -timeout 40m -v ./... $(ARGS)

.PHONY: openapi
openapi: ## lint the OpenAPI description with Redocly and Spectral (needs Node.js and npm)
	cd test/openapi && npm ci --ignore-scripts --no-audit --no-fund --silent
	$(GO) test -count=1 ./httpapi -run TestOpenAPI -openapi $(CURDIR)/test/openapi/openapi.json
	cd test/openapi && REDOCLY_TELEMETRY=off npx redocly lint openapi.json && npx spectral lint openapi.json

.PHONY: reference
reference: ## generate the pages of docs/reference that come from the code
	DOMICILE_UPDATE_MANUAL=1 $(GO) test -count=1 -vet=off -run '^TestReference_' \
	  $(sort $(dir $(shell grep -rl --include='*_test.go' --exclude-dir=node_modules '^func TestReference_' ./*)))

.PHONY: google-api
# The module is downloaded outside of this one, so that it never enters go.mod or go.sum.
google-api: jq ## check the stand-in for Google and the client against Google's description of the Directory API
	set -eo pipefail; module=$$($(GO) -C / mod download -json google.golang.org/api@v0.319.0 | jq -er .Dir); \
	  $(GO) test $(ALL_TAGS) -count=1 -run TestDiscovery ./internal/google -discovery "$$module/admin/directory/v1/admin-api.json"

.PHONY: upgrade
upgrade: build ## test the upgrade from the last release node by node, and from older ones by a full stop (needs the Git history)
	$(GO) run ./test/chaos -upgrade -binary $(BIN) $(ARGS)

.PHONY: bench
BESIDE_POLIS := $(filter -polis --polis -polis=true,$(ARGS))
bench: $(if $(BESIDE_POLIS),polis,etcd) build ## benchmark a 3-node region beside plain gin, plain raft and etcd, 100,000 users, and a SaaS with many organizations; ARGS=-polis compares with Ory Polis
ifeq ($(BESIDE_POLIS),)
	$(GO) test -run '^$$' -bench 'Access|Attributes' ./admin/access ./events
	$(GO) test -run '^$$' -bench SignIn ./internal/saml
	$(GO) test -run '^$$' -bench ProductLogin -benchmem -benchtime 1000x ./test/product/signin
	$(GO) test -run '^$$' -bench Google -benchtime 3x -timeout 20m ./test/product/google
endif
	$(GO) -C test/bench run . -binary $(CURDIR)/$(BIN) $(ARGS)

.PHONY: polis
# npm writes node_modules/.package-lock.json last, so an interrupted installation is repeated.
polis: postgresql
	@for program in node npm; do command -v $$program >/dev/null || \
	  { echo "$$program is missing: the comparison with Polis needs Node.js 26 or later, and npm" >&2; exit 1; }; done
	@cd test/bench/polis && test node_modules/.package-lock.json -nt package-lock.json || \
	  { echo "installing Polis into test/bench/polis/node_modules"; npm ci --ignore-scripts --no-audit --no-fund --loglevel=error; }

.PHONY: clean
clean: ## remove bin/ and .dev/
	rm -rf bin .dev
