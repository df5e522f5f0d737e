define HELP
Building
  make                         the server in build/release/parley, and the web app
  make libparley               the C client library
  make install                 installs both under PREFIX (/usr/local) and DESTDIR
  make deb                     Debian packages in build/deb
  make dist                    a self-contained tarball in build/dist
  make docs                    the manual as a site in build/docs
  make clean                   removes the folder build

Developing (see CONTRIBUTING.md)
  make test T=WORD [NAME=RE]   runs the test files with WORD in their path
  make quick                   lints your changes, and runs the related unit and simulation tests
  make check                   all tests and linters of the server, the JavaScript SDK and the web app
  make lint                    the static checks
  make format                  formats the code
  make generate                updates the generated SDK types and reference pages
  make bench                   the benchmarks
  make compile_commands.json   the compilation database, for clangd and editors

Variables
  MODE=release|plain|asan|tsan   the default is release, or asan for tests
  CC, AR, PKG_CONFIG, PROTOC     the tools
  CPPFLAGS, CFLAGS, LDFLAGS      added to the mode's flags; run `make clean` after changing them
  WERROR=1|0                     whether warnings are errors; by default only in tests with gcc 16.2 for x86-64
  LTO=                           turns off link-time optimization
  V=1                            prints the full commands
endef

MODE ?= release
B := build/$(MODE)
# Searching the built-in rules for every header and dependency file would take most of the time of a small build.
MAKEFLAGS += -r
# A plain build uses all cores, unless the command line has -j. Other goals keep their order, as in `make clean all`.
JOBS := $(shell nproc)
ifeq ($(MAKELEVEL)$(filter-out all libparley install install-% deb dist build/%,$(MAKECMDGOALS)),0)
MAKEFLAGS += -j$(JOBS)
endif
CC := $(if $(filter default,$(origin CC)),gcc,$(CC))
OBJCOPY ?= objcopy
PKG_CONFIG ?= pkg-config
PROTOC ?= protoc
PKGS := libczmq libzmq libwebsockets libprotobuf-c jansson libsodium libuv raft libmicrohttpd libcurl openssl zlib libedit libutf8proc libisal
# The caller's flags follow ours, so that they take precedence. Assertions protect stored data, and always stay enabled.
USER_FLAGS := $(CPPFLAGS) $(CFLAGS) $(if $(findstring NDEBUG,$(CPPFLAGS) $(CFLAGS)),-UNDEBUG)
# Warnings depend on the compiler and its flags, so they stop only a test build with the compiler and flags of CI.
ifeq ($(filter release,$(MODE))$(strip $(USER_FLAGS)),)
WERROR ?= $(shell $(CC) -dumpmachine | grep -q ^x86_64 && $(CC) -dumpfullversion 2>/dev/null | grep -c '^16\.2\.')
endif
WARN := -Wall -Wextra -Wpedantic -Wshadow -Wconversion -Wstrict-prototypes $(if $(filter 1,$(WERROR)),-Werror)
# With the release mode's other flags, these make up gcc's -fhardened, which gcc 12, clang and some processors lack.
if_supported = $(shell $(CC) -Werror $(1) -fsyntax-only -xc /dev/null >/dev/null 2>&1 && echo $(1))
HARDEN_release := -fstack-clash-protection -fcf-protection=full -mbranch-protection=standard -ftrivial-auto-var-init=zero
HARDEN := -fstack-protector-strong -fPIE $(foreach flag,$(HARDEN_$(MODE)),$(call if_supported,$(flag)))
HARDEN := $(strip $(HARDEN))
CFLAGS_release := -O2 -g -fno-plt $(if $(findstring _FORTIFY_SOURCE,$(USER_FLAGS)),,-D_FORTIFY_SOURCE=3)
# -g1 is enough for stack traces and builds faster. For a debugger, add `DEBUG=-g`.
DEBUG ?= -g1
# Without sanitizers or link-time optimization: the quickest way to build and run all tests.
CFLAGS_plain := -O1 $(DEBUG)
CFLAGS_asan := -O1 $(DEBUG) -fsanitize=address,undefined -fno-sanitize-recover=all -fno-omit-frame-pointer
CFLAGS_tsan := -O1 -g -fsanitize=thread
CFLAGS_fuzz := -O1 -g -fsanitize=fuzzer-no-link,address,undefined -fno-sanitize-recover=all
LDFLAGS_release := -pie -Wl,-z,relro,-z,now
# gold links the test programs about three times as fast as the default linker. -no-pie halves that time, because the
# sanitizers' metadata then needs no relocations.
LDFLAGS_plain := -no-pie $(if $(shell command -v ld.gold),-fuse-ld=gold)
LDFLAGS_asan := -fsanitize=address,undefined $(LDFLAGS_plain)
LDFLAGS_tsan := -fsanitize=thread
LDFLAGS_fuzz := -fsanitize=address,undefined
# Link-time optimization of the release build. `LTO=` turns it off, which makes relinking much faster.
LTO ?= $(if $(filter release/gcc,$(MODE)/$(CC)),-flto=auto)
# C23, under the name that Debian 12's gcc and clang know too.
OWN_CPPFLAGS := -std=c2x -D_GNU_SOURCE -I. -I$(B)/proto $(shell $(PKG_CONFIG) --cflags $(PKGS))
OWN_CFLAGS := $(CFLAGS_$(MODE)) $(LTO) $(HARDEN) $(WARN)
LINK_FLAGS := $(LDFLAGS_$(MODE)) $(LTO) $(CFLAGS) $(LDFLAGS)
LDLIBS := $(shell $(PKG_CONFIG) --libs $(PKGS)) -lpthread -lm

# We depend on the internals of LevelDB 1.23: store/kv replaces the twelve symbols of LEVELDB_WRAP, which needs the
# static library, and store/kv/files/kv_manifest.c reads the manifest. Review both before leveldb-checked accepts
# another version.
LEVELDB_A := $(firstword $(wildcard $(patsubst -L%,%/libleveldb.a,$(filter -L%,$(LDFLAGS))) \
    $(shell $(CC) -print-file-name=libleveldb.a)))
LEVELDB_LIBS := $(LEVELDB_A) -l:libstdc++.so.6 -l:libsnappy.so.1
LEVELDB_WRAP := _ZN7leveldb7Version11UpdateStatsERKNS0_8GetStatsE \
    _ZN7leveldb7Version26PickLevelForMemTableOutputERKNS_5SliceES3_ _ZN7leveldb6crc32c6ExtendEjPKcm \
    _ZN7leveldb8MemTable22ApproximateMemoryUsageEv _ZNSt6thread6detachEv pread \
    _ZN7leveldb17FilterBlockReaderC1EPKNS_12FilterPolicyERKNS_5SliceE
# For store/kv/files/kv_table_blocks.c.
LEVELDB_WRAP += _ZN7leveldb12BlockBuilderC1EPKNS_7OptionsE _ZNK7leveldb12BlockBuilder19CurrentSizeEstimateEv \
    _ZN7leveldb12TableBuilder3AddERKNS_5SliceES3_ _ZN7leveldb18FilterBlockBuilder10StartBlockEm \
    _ZN7leveldb18FilterBlockBuilder6FinishEv
LDLIBS += $(LEVELDB_LIBS) $(foreach f,$(LEVELDB_WRAP),-Wl,--wrap=$(f),--undefined=__wrap_$(f))

# Debian 12 ships llhttp as source (node-llhttp). Later releases ship it as a library (libllhttp-dev).
LLHTTP := $(wildcard /usr/share/llhttp/*.c)
LLHTTP_O := $(LLHTTP:/usr/share/%.c=$(B)/%.o)
OWN_CPPFLAGS += $(if $(LLHTTP),-isystem /usr/share/include/llhttp)
LDLIBS += $(if $(LLHTTP),,-lllhttp)

# $(call show,LABEL) before a command prints the label and the target instead of the command, or nothing with `make -s`.
Q := $(if $(filter 1,$(V)),,@)
SILENT := $(findstring s,$(firstword -$(MAKEFLAGS)))
show = $(Q)$(if $(Q),$(if $(SILENT),,printf '  %-6s %s\n' $(1) $@;))
without_pie = $(filter-out -pie -no-pie,$(1))
LINK = $(call show,LD) $(CC) $(LINK_FLAGS) -o $@ $(filter-out %.a,$^) $(filter %.a,$^)

PROTOS := client mesh store
PROTO_H := $(PROTOS:%=$(B)/proto/%.pb-c.h) $(B)/proto/client_descriptions.h
PROTO_O := $(PROTOS:%=$(B)/proto/%.pack.o)
sources = $(sort $(shell find -H $(1) -name '$(or $(2),*.c)'))
RAFT_PROBE := store/consensus/libraft_probe.c
LEVELDB_PROBE := store/kv/leveldb/kv_version_probe.c
LIB_C := $(filter-out command/main.c $(RAFT_PROBE) $(LEVELDB_PROBE),$(call sources,mesh presence edge router push store client command))
LIB_O := $(LIB_C:%.c=$(B)/%.o)
UNIT := $(patsubst %.c,$(B)/%,$(call sources,tests/unit,test_*.c))
FIXTURE_O := $(patsubst %.c,$(B)/%.o,$(call sources,tests/fixtures))
ROW_CHECK_O := $(B)/tests/simulator/row_check.o
SIM_O := $(filter-out $(ROW_CHECK_O),$(patsubst %.c,$(B)/%.o,$(wildcard tests/simulator/*.c)))
SIMULATION := $(patsubst tests/simulation/%.c,$(B)/tests/simulation/%,$(wildcard tests/simulation/test_*.c))
RANDOM_T := $(B)/tests/random/random
RANDOM_O := $(patsubst %.c,$(B)/%.o,$(wildcard tests/random/*.c))

# The binary is built before the web app, so that it exists even if npm is missing. A sub-make cannot set that order,
# because it would build the web app at the same time as any other goal that needs it.
all: $(B)/parley page
build/web/index.html: | $(if $(filter all,$(or $(MAKECMDGOALS),all)),$(B)/parley)

$(B)/proto/%.pb-c.c $(B)/proto/%.pb-c.h &: proto/%.proto
	@mkdir -p $(B)/proto
	$(call show,PROTOC) $(PROTOC) --proto_path=proto --c_out=$(B)/proto $<

# SCHEMA.pack.c includes SCHEMA.pb-c.c, so a program that links a descriptor also links its pack functions.
$(B)/proto/%.pack.c: $(B)/proto/%.pb-c.c proto/pack.awk
	$(call show,GEN) awk -f proto/pack.awk $< > $@.tmp && mv $@.tmp $@

$(B)/proto/client_descriptions.h: proto/describe.awk proto/client.proto edge/auth/request_types.h
	@mkdir -p $(@D)
	$(call show,GEN) awk -f $^ > $@.tmp && mv $@.tmp $@

$(B)/proto/%.pack.o: $(B)/proto/%.pack.c mesh/wire/wire_pack.h
	$(call show,CC) $(CC) $(OWN_CPPFLAGS) $(CFLAGS_$(MODE)) $(LTO) $(HARDEN) $(USER_FLAGS) -w -c -o $@ $<

$(B)/llhttp/%.o: /usr/share/llhttp/%.c
	@mkdir -p $(@D)
	$(call show,CC) $(CC) -isystem /usr/share/include/llhttp -DLLHTTP_STRICT_MODE=1 $(CFLAGS_$(MODE)) $(HARDEN) $(USER_FLAGS) -w -c -o $@ $<

$(B)/%.o: %.c | $(PROTO_H)
	@mkdir -p $(@D)
	$(call show,CC) $(CC) $(OWN_CPPFLAGS) $(OWN_CFLAGS) $(USER_FLAGS) -MMD -MP -c -o $@ $<

$(B)/command/operator/cmd_console.o: $(wildcard web/console/*) web/app/theme.css web/app/style.css web/app/icon.svg
$(B)/edge/openapi/openapi_descriptions.o: $(B)/proto/client_descriptions.h
$(B)/command/node/demo.o: command/node/demo_photo.jpg
$(B)/command/size/costs.o: command/size/costs.json

# The commit that `parley version` and the status commands show. Set it yourself when building outside a Git clone.
GIT_COMMIT ?= $(if $(wildcard .git),$(shell git rev-parse --short=8 HEAD 2>/dev/null))
GIT_COMMIT := $(GIT_COMMIT)
$(B)/command/main.o: private OWN_CPPFLAGS += -DGIT_COMMIT='"$(GIT_COMMIT)"'
$(B)/command/main.o: $(if $(GIT_COMMIT),$(B)/commit.txt)
$(B)/commit.txt: always
	@mkdir -p $(@D) && { echo $(GIT_COMMIT) | cmp -s - $@ || echo $(GIT_COMMIT) > $@; }

# The statuses 126, 127 and 255 mean that a probe could not start, as in a cross build.
RAFT_ADVICE := Install libraft from the tag v0.22.1 of cowsql/raft. Its main branch has the same version number, but is incompatible.
$(B)/raft-checked: $(RAFT_PROBE) $(wildcard $(shell $(PKG_CONFIG) --variable=libdir raft)/libraft.*)
	@mkdir -p $(@D)
	$(call show,PROBE) $(CC) $(OWN_CPPFLAGS) $(USER_FLAGS) $(LDFLAGS) -o $(B)/probe-raft $< $(shell $(PKG_CONFIG) --libs raft) || \
	    { echo 'error: cannot build a program with libraft v0.22.1. Run scripts/deps.sh, and check CC and your flags.' >&2; exit 1; }
	$(Q)$(B)/probe-raft; \
	case $$? in \
	0) touch $@ ;; \
	126 | 127 | 255) echo 'warning: cannot check libraft on this host; it must be built from the tag v0.22.1' >&2 ;; \
	*) echo 'error: $(RAFT_ADVICE)' >&2; exit 1 ;; \
	esac

$(B)/leveldb-checked: $(LEVELDB_PROBE) $(LEVELDB_A)
	@mkdir -p $(@D)
	$(if $(LEVELDB_A),,@echo 'error: libleveldb.a was not found. Run scripts/deps.sh, or add -L with its folder to LDFLAGS.' >&2; exit 1)
	$(call show,PROBE) $(CC) $(OWN_CPPFLAGS) $(USER_FLAGS) $(LDFLAGS) -o $(B)/probe-leveldb $< $(LEVELDB_LIBS) -lpthread -lm
	$(Q)$(B)/probe-leveldb; \
	case $$? in \
	0) touch $@ ;; \
	126 | 127 | 255) echo 'warning: cannot check LevelDB on this host; it must have version 1.23' >&2 ;; \
	*) exit 1 ;; \
	esac

$(B)/libserver.a: $(B)/raft-checked $(B)/leveldb-checked $(LIB_O) $(PROTO_O) $(LLHTTP_O)
	@rm -f $@
	$(call show,AR) $(AR) rcs $@ $(filter %.o,$^)

$(B)/parley: $(B)/command/main.o $(B)/libserver.a
	$(LINK) $(LDLIBS)

# Optimizing the test cases takes longer than running them.
$(foreach b,build/asan build/plain,$(b)/tests/unit/%.o $(b)/tests/simulation/%.o): private OWN_CFLAGS += -O0

# The library's copy of the generated code is slow to optimize, and its tests send few messages.
build/asan/pic/proto/%.o build/plain/pic/proto/%.o: private CFLAGS_$(MODE) += -O0

# Fixtures have short names. Hide them so that they cannot override symbols in shared libraries.
$(B)/tests/fixtures/%.o: OWN_CFLAGS += -fvisibility=hidden

$(B)/libfixtures.a: $(FIXTURE_O)
	@rm -f $@
	$(call show,AR) $(AR) rcs $@ $^

# tests/simulator/kv_mem.c implements store/kv/kv.h in memory. It is linked before the archive and therefore replaces
# store/kv/leveldb/kv.o in unit and simulation tests. Only tests/unit/disk uses LevelDB.
$(B)/tests/unit/disk/%: $(B)/tests/unit/disk/%.o $(B)/libfixtures.a $(B)/libserver.a
	$(LINK) -lcmocka $(LDLIBS)

$(B)/tests/unit/%: $(B)/tests/unit/%.o $(B)/libfixtures.a $(B)/tests/simulator/kv_mem.o $(B)/libserver.a
	$(LINK) -lcmocka $(LDLIBS)

$(B)/tests/simulation/%: $(B)/tests/simulation/%.o $(SIM_O) $(B)/libfixtures.a $(B)/libserver.a
	$(LINK) -lcmocka $(LDLIBS)

# Fails a store test that writes below the current feature level (tests/fixtures/store/level.h).
$(B)/tests/unit/store/% $(B)/tests/unit/disk/%: private LDLIBS += -Wl,--undefined=fixture_level

# Decodes each row as it is written (tests/simulator/row_check.h).
ROW_CHECKED := $(filter $(B)/tests/unit/store/% $(B)/tests/unit/disk/%,$(UNIT)) $(SIMULATION) $(RANDOM_T)
$(ROW_CHECKED): $(ROW_CHECK_O)
$(ROW_CHECKED): private LDLIBS += -Wl,--wrap=store_fsm_apply,--wrap=mesh_wire_pack,--wrap=mesh_wire_pack_to

# Lets a test write the data of an earlier release (tests/simulator/old_leader.h).
$(ROW_CHECKED): $(B)/tests/simulator/old_leader.o
$(ROW_CHECKED) $(B)/tests/capacity/capacity: private LDLIBS += -Wl,--wrap=store_batch_put

# This test counts allocations.
$(B)/tests/simulation/test_costs: private LDLIBS += -Wl,--wrap=malloc,--wrap=calloc,--wrap=realloc

# The command with an unchanged LevelDB (tests/live/shared_leveldb.c), for tests/live/table_formats.test.mjs.
SHARED_T := $(B)/tests/live/parley-shared
$(SHARED_T): $(B)/command/main.o $(B)/tests/live/shared_leveldb.o $(B)/libserver.a
	$(LINK) $(patsubst %/libleveldb.a,-lleveldb,$(LDLIBS)) \
	    -Wl,--wrap=store_kv_format_open,--wrap=store_kv_format_choose,--wrap=store_kv_format_tick

# A stub store that assigns jobs to a push node, for tests/push.
$(B)/tests/push/stand: $(B)/tests/push/stand.o $(B)/libserver.a
	$(LINK) $(LDLIBS)

$(RANDOM_T): $(RANDOM_O) $(SIM_O) $(B)/libserver.a
	$(LINK) $(LDLIBS)

# ---- web app: web/app and its libraries, assembled in build/web ----
page: build/web/index.html

build/web/index.html: $(shell find web -name node_modules -prune -o -name build -prune -o -type f -print) \
    $(wildcard scripts/web/*) mesh/version.h
	@scripts/web/page.sh

build-unit: $(UNIT)
build-simulation: $(SIMULATION)
build-random: $(RANDOM_T)
build-live build-http build-web build-client build-sdk: $(B)/parley page
build-live: libparley $(SHARED_T)
build-push: $(B)/parley $(B)/tests/push/stand

# The first bundle takes up to a minute, which must not count towards a test's timeout.
build-phone: $(B)/parley page
	node tests/phone/lib/bundle.mjs android

# ---- tests: they run under ASan and UBSan unless MODE is set on the command line ----
TEST_MODE := $(if $(filter command line,$(origin MODE)),$(MODE),asan)
TEST_B := $(if $(filter command line,$(origin B)),$(B),build/$(TEST_MODE))
RUN := scripts/run-tests.sh

# `make test T=store_edits NAME=delete`. NAME counts only on the command line, because some systems export that variable.
test: export TEST_NAME := $(if $(filter command line,$(origin NAME)),$(value NAME))
test:
	@set -f; scripts/test.sh $(TEST_MODE) $(TEST_B) $(T)

# Lints the files that differ from main (or from BASE), and runs the unit tests of their folders and the related simulations.
quick:
	@scripts/quick.sh $(TEST_MODE) $(TEST_B) $(BASE)

unit simulation random corpus live push http web client sdk phone:
	$(MAKE) -s -j$(JOBS) MODE=$(TEST_MODE) build-$@
	$(RUN) $(TEST_B) $@

fuzz:
	$(MAKE) -s -j$(JOBS) build-fuzz
	$(RUN) build/fuzz fuzz

# Injects random faults into a cluster on isolated hosts for CHAOS_SECONDS (600). CHAOS_SEED repeats a run's random choices.
chaos: $(B)/parley
	scripts/npm-install.sh tests/http
	PARLEY=$(B)/parley node tests/live/chaos.mjs

# Upgrades a cluster and `parley serve` under load from the version in tests/live/previous, goes back, and finalizes.
upgrade:
	$(MAKE) -s -j$(JOBS) $(B)/parley
	scripts/npm-install.sh tests/http
	PARLEY=$(B)/parley node --test tests/live/long/upgrade.test.mjs
	PARLEY=$(B)/parley node --test tests/live/long/upgrade_serve.test.mjs
	PARLEY=$(B)/parley node --test tests/live/long/upgrade_cold.test.mjs

# ---- tiers and areas: scripts/check.sh runs these targets, and scripts/tiers.mjs selects their Node files ----
# The linters' findings depend on their versions, so lint is part of these checks only on Debian 12.
CHECK_LINT = $(if $(shell grep -s '^VERSION_ID="12"' /etc/os-release),lint,$(info lint is skipped: it needs Debian 12))
TEST_MAKE = $(MAKE) -s -j$(JOBS) MODE=$(TEST_MODE)
SDKS ?= dart kotlin swift python crypto
DRIVERS = $(addprefix driver-,$(filter dart kotlin swift,$(SDKS)))
QUICK_LINT := clang-format shellcheck layout docs biome

# The goal `all` would build the web app after the binary, which is linked last, and leave the other cores idle.
check-readme:
	+$(TEST_MAKE) page $(TEST_B)/parley build-unit
	SDKS= LINT_STEPS='$(QUICK_LINT)' BACKGROUND_NICE=5 $(RUN) $(TEST_B) $(CHECK_LINT) readme unit

check: check-build
	SDKS= $(RUN) $(TEST_B) $(CHECK_LINT) background:simulation all unit random corpus

check-build:
	+$(TEST_MAKE) all build-live build-unit build-simulation build-random build-corpus build-push build-web build-bench

# What CI runs after check-readme. The encryption library takes minutes to build, and only slow files of tests/sdk use it.
# The stages in the background use the time in which the Node tests wait.
check-ci:
	+$(TEST_MAKE) $(if $(filter tests/sdk/%,$(shell node scripts/tiers.mjs chosen)),build-crypto) $(DRIVERS) \
	    build-phone build-live build-simulation build-random build-corpus build-push build-bench
	LINT_STEPS='dart ktlint swift python recent:crypto $(if $(CHECK_LINT),tsc tsc-phone recent:cppcheck recent:clang-tidy)' \
	    $(RUN) $(TEST_B) lint background:simulation background:corpus background:random chosen+phone+gate

check-server: check-build
	LINT_STEPS='clang-format shellcheck layout docs cppcheck clang-tidy' \
	    $(RUN) $(TEST_B) $(CHECK_LINT) background:simulation area-server unit random corpus

check-web:
	+$(TEST_MAKE) build-web
	SDKS= LINT_STEPS='docs biome tsc' $(RUN) $(TEST_B) $(CHECK_LINT) area-web

check-phone:
	+$(TEST_MAKE) build-phone
	LINT_STEPS='docs biome tsc-phone' $(RUN) $(TEST_B) $(CHECK_LINT) phone

# The tests of an SDK also compile its previous release, its guides and its examples, so a file may take longer.
check-sdk check-encryption: export FILE_SECONDS ?= 1200
check-sdk:
	+$(TEST_MAKE) build-sdk build-crypto $(DRIVERS)
	SDKS='$(SDKS)' LINT_STEPS='$(SDKS:kotlin=ktlint)' $(RUN) $(TEST_B) lint sdk $(filter crypto,$(SDKS))

check-encryption:
	+$(TEST_MAKE) build-sdk build-crypto $(DRIVERS)
	LINT_STEPS=crypto $(RUN) $(TEST_B) lint area-encryption crypto

build-crypto:
	scripts/npm-install.sh tests/client # its tests use those helpers
	scripts/crypto.sh build

# The first build of a driver takes minutes, which must not count towards a test's timeout.
driver-%: always
	node --input-type=module -e "await (await import('./tests/sdk/lib/$*.mjs')).driver()"

lint:
	scripts/lint.sh

# Generates the protobuf headers and prints the compiler flags, for clang-tidy. The examples include <parley.h>.
lint-flags: $(PROTO_H)
	@echo $(OWN_CPPFLAGS) $(CPPFLAGS) -idirafter libparley $(filter-out -Werror,$(WARN))

compile_commands.json: always $(PROTO_H)
	$(call show,GEN) $(MAKE) -nB V=1 $(LIB_O) $(patsubst %.c,$(B)/%.o,command/main.c $(call sources,libparley tests)) | \
	    node scripts/compile-commands.mjs > $(B)/$@
	@mv $(B)/$@ $@

help:
	@:$(info $(HELP))

# Runs the tests of lint.sh and run-tests.sh.
test-scripts:
	$(RUN) $(TEST_B) scripts

# Rewrites the files that .gitattributes marks as generated.
generate:
	$(MAKE) -s -j$(JOBS) $(B)/parley
	set -e; for script in scripts/generate/*.mjs; do PARLEY=$(B)/parley node $$script; done

# Builds the manual and the JavaScript reference as a static site in build/docs. Needs `scripts/deps.sh docs`.
docs:
	scripts/npm-install.sh scripts/docs
	node scripts/docs/build.mjs

format:
	git ls-files '*.c' '*.h' '*.java' | xargs clang-format -i
	scripts/npm-install.sh scripts/lint
	scripts/lint/node_modules/.bin/biome format --write
	changed=$$(git -c core.quotePath=false diff --name-only --diff-filter=d $(or $(BASE),HEAD) --) && \
	    LINT_FIX=1 LINT_FILES="$$changed" scripts/lint.sh dart ktlint swift python crypto

include libparley/lib.mk
-include tests/fuzz/fuzz.mk tests/bench/bench.mk tests/long.mk

# ---- installing ----
PREFIX ?= /usr/local
LIBDIR ?= $(PREFIX)/lib
DESTDIR ?=
UNITDIR ?= $(PREFIX)/lib/systemd/system
SYSUSERSDIR ?= $(PREFIX)/lib/sysusers.d

install: install-command install-lib

install-command: $(B)/parley page
	install -D -m 0755 $(B)/parley $(DESTDIR)$(PREFIX)/bin/parley
	install -d $(DESTDIR)$(PREFIX)/share/parley $(DESTDIR)$(UNITDIR)
	rm -rf $(DESTDIR)$(PREFIX)/share/parley/web
	cp -R --no-preserve=mode,ownership build/web $(DESTDIR)$(PREFIX)/share/parley/
	install -D -m 0644 -t $(DESTDIR)$(PREFIX)/share/parley/undo scripts/undo/*.py
	install -D -m 0644 packaging/parley.bash $(DESTDIR)$(PREFIX)/share/bash-completion/completions/parley
	install -D -m 0644 packaging/parley.1 $(DESTDIR)$(PREFIX)/share/man/man1/parley.1
	install -D -m 0644 scripts/systemd/parley.sysusers $(DESTDIR)$(SYSUSERSDIR)/parley.conf
	for u in scripts/systemd/*.service; do \
	    sed 's#PREFIX#$(PREFIX)#' $$u > $(DESTDIR)$(UNITDIR)/$$(basename $$u); \
	done

# Builds packages in build/deb for the Debian release of the build host.
deb: $(B)/parley libparley
	+packaging/deb.sh

# Builds a tarball in build/dist that runs on any Linux with this host's architecture.
dist: $(B)/parley page $(B)/archive/launcher $(B)/archive/overrides.so
	+packaging/archive/build.sh $(B)

# LDFLAGS are meant for dynamic programs: with -rpath, a static one crashes before main.
$(B)/archive/launcher: packaging/archive/launcher.c mesh/os/system.c mesh/os/system.h
	@mkdir -p $(@D)
	$(call show,CC) $(CC) $(OWN_CPPFLAGS) -O2 $(HARDEN) $(WARN) $(USER_FLAGS) -static-pie -o $@ $(filter %.c,$^)

$(B)/archive/overrides.so: packaging/archive/overrides.c
	@mkdir -p $(@D)
	$(call show,CC) $(CC) $(OWN_CPPFLAGS) -O2 $(PIC) $(WARN) $(call without_pie,$(LDFLAGS)) -shared -o $@ $<

clean:
	rm -rf build

-include $(shell find $(B) -name '*.d' 2>/dev/null)
.SECONDARY:
.PHONY: always all help page unit simulation random corpus live push http web client sdk phone fuzz chaos upgrade test quick \
    check check-build check-readme check-ci check-server check-web check-phone check-sdk check-encryption \
    lint lint-flags test-scripts generate docs format install install-command deb dist clean \
    build-unit build-simulation build-random build-live build-push build-http build-web build-client build-sdk build-crypto \
    build-phone
