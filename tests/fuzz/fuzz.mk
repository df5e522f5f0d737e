# Fuzz targets, one per decoder and core. `make fuzz` builds them with clang and libFuzzer, and runs each for FUZZ_SECONDS,
# starting from its corpus. `make fuzz-seeds` regenerates the corpora after a schema change.
FUZZ_SECONDS ?= 6
FUZZ_T := $(patsubst tests/fuzz/fuzz_%.c,%,$(wildcard tests/fuzz/fuzz_*.c))

ifeq ($(MODE),fuzz)
OWN_CFLAGS += -w # lint and the other build modes check for warnings
OWN_CFLAGS += -fno-inline-functions # reach.sh cannot see an inlined function
build-fuzz: $(FUZZ_T:%=$(B)/tests/fuzz/fuzz_%)
else
build-fuzz:
	$(MAKE) -s MODE=fuzz CC=clang B=build/fuzz build-fuzz
endif

# The same targets without libFuzzer. They replay each corpus input and 100 mutations of it.
CORPUS := $(FUZZ_T:%=$(B)/tests/fuzz/replay_%)
build-corpus: $(CORPUS)

fuzz-run:
	tests/fuzz/run.sh build/fuzz $(FUZZ_SECONDS) $(FUZZ_T)

# The library comes last, so that the helpers can replace its disk and its clock.
FUZZ_O := $(patsubst %,$(B)/tests/%.o,fuzz/fuzz fuzz/response fixtures/mesh/wire_reference fixtures/edge/json_reference)
FUZZ_LINK = $(call show,LD) $(CC) $(LINK_FLAGS) -o $@ $(filter %.o,$^) $(B)/libserver.a $(LDLIBS)

FUZZ_CLUSTER := $(foreach t,edge http socket,$(B)/tests/fuzz/fuzz_$(t) $(B)/tests/fuzz/replay_$(t))
$(FUZZ_CLUSTER): $(B)/tests/fuzz/cluster.o
$(FUZZ_CLUSTER) $(foreach t,shard replicas,$(B)/tests/fuzz/fuzz_$(t) $(B)/tests/fuzz/replay_$(t)): private LDLIBS += \
    -Wl,--wrap=mesh_log_audit
$(B)/tests/fuzz/fuzz_edge $(B)/tests/fuzz/replay_edge: $(B)/tests/fuzz/alter.o
$(B)/tests/fuzz/fuzz_operator $(B)/tests/fuzz/replay_operator: private LDLIBS += \
    -Wl,--wrap=cmd_user_request,--wrap=cmd_sessions,--wrap=cmd_cluster_poll,--wrap=cmd_operator_sleep \
    -Wl,--wrap=cmd_reports_list

# These targets link code that uses LevelDB's files. The others keep their rows in memory.
FUZZ_KV_MEM := $(B)/tests/simulator/kv_mem.o
$(foreach t,$(filter-out archive operator table,$(FUZZ_T)),$(B)/tests/fuzz/fuzz_$(t) $(B)/tests/fuzz/replay_$(t)): $(FUZZ_KV_MEM)
$(B)/tests/fuzz/fuzz_archive $(B)/tests/fuzz/replay_archive: private LDLIBS += -Wl,--wrap=cmd_workers_run

$(B)/tests/fuzz/fuzz_%: $(B)/tests/fuzz/fuzz_%.o $(FUZZ_O) $(B)/libserver.a
	$(FUZZ_LINK) -fsanitize=fuzzer

$(B)/tests/fuzz/replay_%: $(B)/tests/fuzz/fuzz_%.o $(B)/tests/fuzz/replay.o $(FUZZ_O) $(B)/libserver.a
	$(FUZZ_LINK)

$(B)/tests/fuzz/seeds: $(patsubst %.c,$(B)/%.o,$(wildcard tests/fuzz/seeds*.c)) $(B)/tests/fuzz/fuzz.o $(FUZZ_KV_MEM) \
    $(B)/libserver.a
	$(LINK) $(LDLIBS)

fuzz-seeds: $(B)/tests/fuzz/seeds
	mkdir -p tests/fuzz/corpus
	$< tests/fuzz/corpus

.PHONY: build-fuzz build-corpus fuzz-run fuzz-seeds
