# The parts of `make check-long`. Each is a target of its own. Split one that takes more than 30 minutes on two cores,
# unless it is an area. scripts/tiers.mjs has the Node files of each part, under the part's name.
LONG_AGREEMENT := $(addprefix long-agreement-,1 26 51 76)
LONG_AREAS := $(addprefix long-area-,server web phone encryption dart kotlin swift python)

# The three lists of docs/internals/testing.md.
LONG_FEATURE := long-helm long-recovery long-sick long-regions $(LONG_AGREEMENT) long-random
LONG_RELEASE := $(LONG_FEATURE) $(LONG_AREAS) long-mixed-versions long-releases long-disasters long-dist long-tsan \
    long-fuzz long-arm64 long-image long-image-tests long-debian12 long-debian13 long-debian-testing
LONG_OTHER := long-clang long-analyzer long-valgrind long-bench long-docs long-tests-server long-tests-clients \
    long-live long-client long-engines long-sdk long-mutants \
    long-crypto long-crypto-native long-crypto-mixed long-crypto-groups long-phone long-flutter long-openapi \
    long-debian12-server long-debian12-clients long-debian13-server long-debian13-clients
LONG_PARTS := $(LONG_RELEASE) $(LONG_OTHER)

LONG_LISTS := check-long check-long-feature check-long-release check-long-other
check-long: LONG := $(LONG_PARTS)
check-long-feature: LONG := $(LONG_FEATURE)
check-long-release: LONG := $(LONG_RELEASE)
check-long-other: LONG := $(LONG_OTHER)
$(LONG_LISTS):
	@scripts/long.sh $(LONG)

$(LONG_AREAS): long-area-%:
	scripts/check.sh $*

# $(call run_each,BINARY) runs the part's files one by one, without the test runner.
run_each = set -e; files=$$(node scripts/tiers.mjs $@); for file in $$files; do PARLEY=$(1) node $$file; done

# ---- other compilers and tools ----

long-clang:
	$(MAKE) -s -j$(JOBS) CC=clang WERROR=1 MODE=release B=build/clang build/clang/parley libparley

long-analyzer:
	scripts/lint.sh clang-analyzer

# TSan skips the tests of the node links. libzmq passes their messages between threads through lock-free queues that
# TSan cannot see, so every read of a message could be reported.
TSAN_SKIP := $(notdir $(basename $(wildcard tests/unit/mesh/test_mesh_link*.c))) test_mesh_hint_socket
long-tsan:
	$(MAKE) -s -j$(JOBS) MODE=tsan build-unit
	TSAN_OPTIONS="suppressions=$(CURDIR)/tests/tsan.supp history_size=7" UNIT_SKIP="$(TSAN_SKIP)" $(RUN) build/tsan unit

# Valgrind runs only the pure cores, because tests that use threads, child processes or the clock do not suit it.
VALGRIND_TESTS := $(addprefix test_,edge_codec edge_core edge_http edge_delivery edge_request edge_response \
    edge_request_invalid edge_jwt mesh_base mesh_conf mesh_ring mesh_wire router_core store_core store_omap command_irc \
    client_partial client_session)
build-valgrind: $(filter $(addprefix %/,$(VALGRIND_TESTS)),$(UNIT))
long-valgrind:
	$(MAKE) -s -j$(JOBS) MODE=release B=build/valgrind LTO= build-valgrind
	VALGRIND_TESTS="$(VALGRIND_TESTS)" $(RUN) build/valgrind valgrind

long-fuzz:
	FUZZ_SECONDS=$${FUZZ_SECONDS:-20} $(MAKE) fuzz

# Checks that the benchmarks still run, not their results. That of presence has a stub, which a protocol change can break.
long-bench:
	$(MAKE) -s -j$(JOBS) MODE=release bench BENCH_ARGS="--quick --only presence --out build/long-bench.json"
	$(MAKE) -s MODE=release bench-compare BASE=build/release \
	    COMPARE_ARGS="--quick --only many_serve,group,paced,idle --rounds 1 --seconds 1 --out build/long-compare.json"

long-docs: docs

# ---- arm64, under qemu-user ----

ARM64_DIR := $(or $(XDG_CACHE_HOME),$(HOME)/.cache)/parley/arm64
ARM64_UNIT := $(call sources,tests/unit/disk tests/unit/store/kv tests/unit/store/apply/cold,test_*.c) \
    tests/unit/store/test_store_command.c tests/unit/store/apply/read/test_store_search_filter.c \
    $(patsubst %,tests/unit/mesh/test_mesh_%.c,base ring utf8 wire)
ARM64_NODE := $(patsubst %,tests/live/%.test.mjs,old_data old_data_crashed old_data_shards old_archive)
ARM64_PROGRAMS := parley $(ARM64_UNIT:.c=)

long-arm64:
	scripts/arm64-sysroot.sh $(ARM64_DIR) $(PKGS) cmocka
	@PATH="$(ARM64_DIR)/bin:$$PATH" $(MAKE) -s -j$(JOBS) MODE=plain B=build/arm64 CC=aarch64-linux-gnu-gcc WERROR=1 \
	    $(ARM64_PROGRAMS:%=build/arm64/%) $(ARM64_PROGRAMS:%=build/qemu/%)
	@TEST_SECONDS=1800 FILE_SECONDS=1800 NODE_JOBS=2 TEST_FILES="$(ARM64_UNIT) $(ARM64_NODE)" $(RUN) build/qemu files

# Only the store and mesh/ run long enough here to repay their optimization.
$(foreach d,client command edge presence push router tests,build/arm64/$(d)/%.o): private OWN_CFLAGS += -O0
build/arm64/proto/%.o: private CFLAGS_plain += -O0

# A script that runs the program of the same name. Without binfmt_misc, a program can start itself again only through
# this script, which is therefore its argv[0]. parley uses argv[0] if the loader has started it, as in the tarball.
build/qemu/%: always
	@mkdir -p $(@D)
	@printf '#!/bin/sh\nexec "%s" "%s" --argv0 "$$0" "%s" "$$@"\n' "$(ARM64_DIR)/bin/qemu-aarch64" \
	    "$(ARM64_DIR)/sysroot/lib/ld-linux-aarch64.so.1" "$(CURDIR)/build/arm64/$*" >$@
	@chmod +x $@

# ---- more repetitions ----

# $(call sized_tests,PATH…) lists the files that have a longer mode than the one that `make check` runs.
sized_tests = $$(git grep -lE 'lib/size.mjs|test_sized' -- $(1))
CLIENT_TESTS := tests/client tests/web tests/sdk
long-tests: long-tests-server long-tests-clients
long-tests-server:
	FULL_SIZE=1 NODE_JOBS=1 scripts/test.sh asan build/asan \
	    $(call sized_tests,tests/unit tests/simulation '*.test.mjs' $(CLIENT_TESTS:%=':!%'))

long-tests-clients:
	FULL_SIZE=1 NODE_JOBS=1 scripts/test.sh asan build/asan long/stream_failover long/changed_fields \
	    $(call sized_tests,$(CLIENT_TESTS:%='%/*.test.mjs') ':!tests/sdk/crypto')

long-random:
	RANDOM_SECONDS=$${RANDOM_SECONDS:-600} $(MAKE) random

long-recovery:
	+$(TEST_MAKE) build-random
	$(TEST_B)/tests/random/random --recovery --seeds 500
	$(TEST_B)/tests/random/random --ages --seeds 500

# The tests of the encryption library at full size, and the JavaScript suite with each kind of devices.
long-crypto:
	+$(TEST_MAKE) build-sdk build-crypto
	FULL_SIZE=1 FILE_SECONDS=3600 NODE_JOBS=2 SDKS=crypto $(RUN) $(TEST_B) sdk

long-crypto-native long-crypto-mixed: long-crypto-%:
	+$(TEST_MAKE) build-sdk build-crypto
	FULL_SIZE=1 FILE_SECONDS=3600 NODE_JOBS=2 CRYPTO_DEVICES=$* $(RUN) $(TEST_B) crypto

long-crypto-groups:
	+$(TEST_MAKE) build-sdk build-crypto
	FILE_SECONDS=3600 CRYPTO_FILES=tests/client/long/encrypted_500.test.mjs $(RUN) $(TEST_B) crypto

# 25 seeds of the agreement test from this one on, with native and with mixed devices.
long-agreement: $(LONG_AGREEMENT)
$(LONG_AGREEMENT): long-agreement-%:
	+$(TEST_MAKE) build-sdk build-crypto
	FULL_SIZE=1 FIRST_SEED=$* SEEDS=25 FILE_SECONDS=3600 CRYPTO_DEVICES='native mixed' \
	    CRYPTO_FILES=tests/client/agreement.test.mjs $(RUN) $(TEST_B) crypto

# ---- the files in folders named `long` ----

# One file may upgrade a whole cluster under sanitizers, or compile two releases of each SDK.
LONG_NODE := long-live long-disasters long-client long-engines long-mixed-versions long-sdk long-mutants long-releases
$(LONG_NODE): export FILE_SECONDS ?= 3600
$(LONG_NODE):
	+$(TEST_MAKE) build-live
	NODE_JOBS=1 $(RUN) $(TEST_B) $@

# Without sanitizers, because the tests limit the length of pauses, or the number of elections.
long-sick long-regions:
	$(MAKE) -s -j$(JOBS) MODE=plain build/plain/parley
	FILE_SECONDS=1800 $(RUN) build/plain $@

long-phone:
	+$(TEST_MAKE) build-phone build-crypto
	node tests/phone/lib/bundle.mjs web
	FILE_SECONDS=1800 NODE_JOBS=1 $(RUN) $(TEST_B) $@

long-flutter:
	scripts/flutter-root.sh $(or $(XDG_CACHE_HOME),$(HOME)/.cache)/parley/flutter
	+$(TEST_MAKE) $(TEST_B)/parley
	$(call run_each,$(TEST_B)/parley)

long-openapi:
	+$(TEST_MAKE) $(TEST_B)/parley
	$(call run_each,$(TEST_B)/parley)

# ---- packages and other systems; these need root ----

# Tests the tarball in an empty root and in Debian 11, the container image, and release.sh.
long-dist:
	$(MAKE) -s -j$(JOBS) dist
	scripts/debian.sh 11 true
	$(call run_each,build/release/parley)

# Builds the container image without an engine, starts it in a chroot, and opens its login links.
long-image:
	scripts/image.sh build parley
	scripts/npm-install.sh tests/web
	node $$(node scripts/tiers.mjs $@)

# Runs the README's tests in the Containerfile's test stage.
long-image-tests:
	scripts/image.sh build parley-test --target test
	scripts/image.sh run parley-test

# The pods use the release build, because the test limits the length of pauses.
long-helm:
	$(MAKE) -s -j$(JOBS) MODE=release all
	scripts/npm-install.sh tests/http
	$(call run_each,build/release/parley)

# Runs the two commands of the README in a new, minimal Debian tree. They must enable no service.
long-debian12 long-debian13 long-debian-testing: long-debian%:
	rm -rf --one-file-system build/debian$(*:-%=%)
	scripts/debian.sh $(*:-%=%) sh -c 'scripts/deps.sh && node tests/live/first_run.mjs && scripts/check.sh'
	! ls build/debian$(*:-%=%)/etc/systemd/system/multi-user.target.wants | grep -vxE 'e2scrub_reap.service|remote-fs.target'

# The other tests of `make check`, in the same tree.
long-debian12-server long-debian13-server: long-debian%-server:
	WITH_MICROMAMBA=1 scripts/debian.sh $* \
	    sh -c 'scripts/deps.sh test && make -k MODE=plain live push http random corpus test-scripts'

long-debian12-clients long-debian13-clients: long-debian%-clients:
	WITH_MICROMAMBA=1 scripts/debian.sh $* scripts/check.sh web

.PHONY: $(LONG_LISTS) $(LONG_PARTS) long-agreement long-tests build-valgrind
