# Build, tests and running of the product. `make help` lists the targets.
# Debian 12's cc lacks C23, so deploy/install-dependencies.sh installs clang-22 there.
ifeq ($(origin CC),default)
CC      := $(shell cc -std=c23 -fsyntax-only -x c /dev/null 2>/dev/null && echo cc || echo clang-22)
endif
BUILD   ?= build
CFLAGS  ?= -O2 -g
# Warnings stop only a developer's checks: a newer compiler must not keep a user from building.
ifneq ($(filter test test-slow test-all test-extended check lint unit unit-sanitize,$(MAKECMDGOALS)),)
export WERROR ?= -Werror
endif
WARN    := -Wall -Wextra -Wshadow -Wconversion $(WERROR)
PG_INC  := $(shell pg_config --includedir 2>/dev/null)
comma   := ,
# SANITIZE=address,undefined or SANITIZE=thread builds into a directory of its own.
ifdef SANITIZE
BUILD   := build-$(subst $(comma),-,$(SANITIZE))
CFLAGS  := -O0 -g -fno-omit-frame-pointer -fsanitize=$(SANITIZE) -fno-sanitize-recover=all
endif
CPPFLAGS := -D_GNU_SOURCE -Iapp $(if $(PG_INC),-isystem $(PG_INC)) -I$(BUILD)
ALL_CFLAGS := -std=c23 $(WARN) $(CFLAGS) -pthread -MMD -MP
ifdef SANITIZE
# -O0 compiles soonest, but the model of the dedup index runs these files millions of times.
$(patsubst %,$(BUILD)/%.o,app/shm/dedup app/shm/dedup_tables app/base/table app/log/txn_hash tests/unit/shm/dedup_model_test): ALL_CFLAGS += -O1
endif
LDLIBS  := -Wl,--as-needed -lpq -lzstd -lxxhash -lfcgi -lssl -lcrypto -lcurl -ljson-c -luuid -lsystemd -lrt

# $(call show,VERB) before a command prints a short line in its place, $(Q) nothing. V=1 shows all.
ifneq ($(V),1)
Q       := @
show     = @$(if $(findstring s,$(firstword -$(MAKEFLAGS))),,echo '  $1 $(or $2,$@)';)
endif
# One line for each folder that has something to compile.
show_folder = $(if $(shown_$(<D)),$(Q),$(eval shown_$(<D) := yes)$(call show,compiling,$(<D)))

LIBS    := base wire where auth log shm pg store fcgi
LIB_SRC := $(foreach d,$(LIBS),$(wildcard app/$d/*.c))
LIB_OBJ := $(LIB_SRC:%.c=$(BUILD)/%.o)
PROGRAMS := worker flusher keeper pool ctl
BIN_worker := queen-worker
BIN_flusher := queen-flusher
BIN_keeper := queen-keeper
BIN_pool := queen-pool
BIN_ctl := queenctl
BINS    := $(foreach p,$(PROGRAMS),$(BUILD)/bin/$(BIN_$p))

.PHONY: all
all: $(BINS)

.PHONY: help
help:
	@echo 'make run          install what is missing, build, start, stay until Ctrl-C'
	@echo 'make up / down    the same in the background / stop it; make status'
	@echo 'make reload       give the running instance the new build and settings file, without an outage'
	@echo 'make install      install under PREFIX (/usr/local) and DESTDIR; make deb; make test-package, test-systemd'
	@echo 'make packages     the job libraries for Node and Python, in build/packages; needs npm and PyPI'
	@echo 'make test         a test of each main feature, within five minutes: the files of tests/pool/quick.txt'
	@echo 'make test-all     adds the linters and all other unit, SQL, HTTP, library, browser, deployment and crash tests; needs PyPI'
	@echo "make test-release adds third-party clients, failover, packages, the latest release's manual, sanitized HTTP tests,"
	@echo '                  other PostgreSQL versions, the container and systemd, in about 75 minutes; needs root'
	@echo '  None runs soak, test-arm64, test-debian, fuzz or bench. tests/README.md lists these, and each part as a target.'
	@echo 'make soak         the long forms of the tests, then random seeds, for 30 minutes in all; MINUTES=120 runs longer'
	@echo 'make bench-smoke  a ten-second run, one line of figures; make bench: all scenarios, to docs/performance.md'
	@echo 'make bench-guards bounds on the statements and rows of whole loads, for an idle machine'
	@echo 'make all          build only; V=1 shows every command'
	@echo 'make deps         install what is missing (root), or say what is missing'
	@echo 'make lint         clang-format, clang-tidy, shellcheck, ESLint, ruff, phpcs and type checks'
	@echo 'make docs         docs/configuration.md from the table of settings'
	@echo 'make revision     sql/revision, after a change of sql/functions'
	@echo 'make clean        remove what was built; make purge: stop, and remove the run directory with its data'
	@echo 'Settings: QUEEN_PORT QUEEN_BIND QUEEN_RUN_DIR QUEEN_WORKERS QUEEN_DATABASE_URL, see docs/configuration.md'

define PROGRAM_RULE
OBJ_$1 := $$(patsubst %.c,$$(BUILD)/%.o,$$(wildcard app/$1/*.c app/$1/*/*.c app/$1/*/*/*.c))
$$(BUILD)/bin/$$(BIN_$1): $$(OBJ_$1) $$(BUILD)/libqueen.a
	@mkdir -p $$(@D)
	$$(call show,linking)$$(CC) $$(ALL_CFLAGS) $$(LDFLAGS) -o $$@ $$(filter %.o,$$^) $$(BUILD)/libqueen.a $$(LDLIBS)
endef
$(foreach p,$(PROGRAMS),$(eval $(call PROGRAM_RULE,$p)))

# The SQL is compiled into queenctl. The directories are named too: a removed file changes them.
# A name of its own for what is being written: two makes in one checkout may do it at once.
SQL_FILES := $(sort $(wildcard sql/migrations/*.sql)) $(sort $(wildcard sql/functions/*/*.sql))
$(BUILD)/sql_files.c: app/ctl/embed.sh $(SQL_FILES) sql/migrations sql/functions $(wildcard sql/functions/*/) sql/revision
	@mkdir -p $(@D)
	$(call show,embedding,sql)sh app/ctl/embed.sh $(SQL_FILES) >$@.$$$$ && mv $@.$$$$ $@
$(BUILD)/sql_files.o: $(BUILD)/sql_files.c
	$(Q)$(CC) $(CPPFLAGS) $(ALL_CFLAGS) -c -o $@ $<
$(BUILD)/bin/queenctl: $(BUILD)/sql_files.o
# Tests that run these programs.
$(BUILD)/unit/ctl_test: | $(BUILD)/bin/queenctl
$(BUILD)/unit/keeper_test: | $(BUILD)/bin/queenctl $(BUILD)/bin/queen-keeper
$(patsubst %,$(BUILD)/unit/flusher_%_test,commit fifo overlap): | $(BUILD)/bin/queen-flusher

$(BUILD)/libqueen.a: $(LIB_OBJ)
	@mkdir -p $(@D)
	@rm -f $@
	$(Q)$(AR) rcs $@ $^

$(BUILD)/%.o: %.c
	@mkdir -p $(@D)
	$(show_folder)$(CC) $(CPPFLAGS) $(ALL_CFLAGS) -c -o $@ $< 2>$@.warnings; status=$$?; cat $@.warnings >&2; exit $$status

# With -Werror, an object that an earlier build made in spite of warnings is not up to date.
ifneq ($(WERROR),)
.PHONY: warned
$(basename $(shell find $(BUILD) -name '*.o.warnings' -size +0 2>/dev/null)): warned
endif

# Unit tests: tests/unit/<folder>/<name>_test.c, one program each, linked with the libraries, cmocka and
# the objects of a program where the first line says "objects: flusher/fold".
UNIT_SRC := $(wildcard tests/unit/*/*_test.c)
UNIT_BIN := $(patsubst %.c,$(BUILD)/unit/%,$(notdir $(UNIT_SRC)))
unit_source = $(wildcard tests/unit/*/$1.c)
unit_objects = $(foreach o,$(shell sed -n '1,5s/.*objects: *\([a-z_\/ ]*\).*/\1/p' $1 </dev/null),$(BUILD)/app/$o.o)
.SECONDEXPANSION:
$(BUILD)/unit/%: $(BUILD)/$$(basename $$(call unit_source,$$*)).o $$(call unit_objects,$$(call unit_source,$$*)) $(BUILD)/libqueen.a
	@mkdir -p $(@D)
	$(call show,linking)$(CC) $(ALL_CFLAGS) $(LDFLAGS) -o $@ $^ -lcmocka $(LDLIBS)

.PHONY: unit-programs
# Unless the objects are named, make deletes them, and compiles them again in the next run.
unit-programs: $(UNIT_SRC:%.c=$(BUILD)/%.o) $(UNIT_BIN)

.PHONY: deps run-deps
run-deps:
	@deploy/install-dependencies.sh run
deps:
	@deploy/install-dependencies.sh

JOBS = $(if $(filter -j%,$(MAKEFLAGS)),,-j$(shell nproc))
.PHONY: run up reload down status
run: run-deps
	@$(MAKE) --no-print-directory $(JOBS) all
	@deploy/queen.sh run
up: run-deps
	@$(MAKE) --no-print-directory $(JOBS) all
	@deploy/queen.sh up
reload: run-deps
	@$(MAKE) --no-print-directory $(JOBS) all
	@deploy/queen.sh reload
down:
	@deploy/queen.sh down
status:
	@deploy/queen.sh status

# Before a command that starts servers: they end with it. make passes SIGTERM only to its own child, hence the exec.
CONTAINED := exec tests/pool/contained.sh QUEEN_TEST_SHORT=$(SHORT)
# The suites are listed in tests/pool/suites.mjs. The pool builds the unit tests and the old releases itself.
POOL = $(CONTAINED) QUEEN_TEST_BUILD='$(BUILD)' node tests/pool/run.mjs
POOL_SUITES := unit unit-sanitize test-sql test-main-routes test-e2e test-instances test-dashboard test-deploy test-chaos bench-smoke
.PHONY: test test-slow test-all test-extended extended-deps test-release check $(POOL_SUITES)
# A sub-make: what it needs may just have been installed.
test:
	@deploy/install-dependencies.sh quick
	@$(MAKE) -s $(JOBS) all test-tools $(BUILD)/bin/loadgen
	@$(POOL) $@
test-slow test-all test-extended: deps
	@deploy/install-dependencies.sh libraries
	@$(MAKE) -s $(JOBS) all test-tools $(NODE_LINTERS) $(PYTHON_LINTERS) $(BUILD)/bin/loadgen $(BUILD)/bin/null-worker
	@QUEEN_TEST_SMOKE_SECONDS=2 $(POOL) $@

# test-slow, test-clients, test-failover, test-package and the released manual in one pool, where each uses the time that the others wait.
test-extended: extended-deps
test-extended: export PATH := $(PATH):$(HOME)/.cargo/bin
extended-deps: deps
	@for purpose in clients failover package; do deploy/install-dependencies.sh $$purpose || exit; done
# Some steps run side by side, where they could not both use apt.
test-release: extended-deps
	@for purpose in container systemd; do deploy/install-dependencies.sh $$purpose || exit; done
	@exec .ci/run release

# For everyday use: the unit and SQL tests, and the main routes.
check: deps
	@$(MAKE) -s $(JOBS) all test-tools
	@$(POOL) unit test-sql test-main-routes

test-main-routes test-e2e test-instances test-deploy test-chaos: all
$(POOL_SUITES):
	@$(POOL) $@

# The load generator and what it measures; docs/performance.md.
BENCH_OBJ := $(patsubst %.c,$(BUILD)/%.o,$(filter-out tests/bench/null_worker.c,$(wildcard tests/bench/*.c)))
$(BUILD)/bin/loadgen: $(BENCH_OBJ) $(BUILD)/libqueen.a
	@mkdir -p $(@D)
	$(call show,linking)$(CC) $(ALL_CFLAGS) $(LDFLAGS) -o $@ $^ $(LDLIBS)
# The same clients' parts with other brokers' protocols, for tests/bench/peers.mjs.
PEER_OBJ := $(patsubst %.c,$(BUILD)/%.o,$(wildcard tests/bench/peers/*.c) \
    $(patsubst %,tests/bench/%.c,bodies connection histogram options window))
$(BUILD)/bin/peer-loadgen: $(PEER_OBJ) $(BUILD)/libqueen.a
	@mkdir -p $(@D)
	$(call show,linking)$(CC) $(ALL_CFLAGS) $(LDFLAGS) -o $@ $^ $(LDLIBS)
$(BUILD)/bin/null-worker: $(BUILD)/tests/bench/null_worker.o $(BUILD)/libqueen.a
	@mkdir -p $(@D)
	$(call show,linking)$(CC) $(ALL_CFLAGS) $(LDFLAGS) -o $@ $^ $(LDLIBS)
.PHONY: bench
bench-smoke: all $(BUILD)/bin/loadgen
bench: all $(BUILD)/bin/loadgen $(BUILD)/bin/peer-loadgen $(BUILD)/bin/null-worker
	$(CONTAINED) node tests/bench/bench.mjs

.PHONY: docs
docs: all
	deploy/write-configuration.sh $(BUILD)/bin/queenctl > docs/configuration.md

# Tells which functions are newer, so that hosts of the release before do not put theirs back.
.PHONY: revision
revision:
	@export LC_ALL=C; sum=$$(cat sql/functions/*/*.sql | md5sum | cut -c 1-32) && read -r number old <sql/revision && \
	if [ "$$sum" != "$$old" ]; then echo "$$((number + 1)) $$sum" >sql/revision; fi

.PHONY: clean purge
clean:
	rm -rf build build-*
purge: down
	@deploy/queen.sh purge

# Targets that belong to one folder are defined there.
include $(wildcard deploy/*.mk nginx/*/*.mk tests/*/*.mk)

-include $(shell find $(BUILD) -type f -name '*.d' 2>/dev/null)
