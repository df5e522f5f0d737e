# Fuzz targets, one per decoder and core. `make fuzz` builds them with clang and libFuzzer, and runs each for FUZZ_SECONDS,
# starting from its corpus. `make fuzz-seeds` regenerates the corpora after a schema change.
FUZZ_SECONDS ?= 6
FUZZ_T := $(patsubst tests/fuzz/fuzz_%.c,%,$(wildcard tests/fuzz/fuzz_*.c))

ifeq ($(MODE),fuzz)
CFLAGS += -w # lint and the other build modes check for warnings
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

$(B)/tests/fuzz/fuzz_%: $(B)/tests/fuzz/fuzz_%.o $(B)/tests/fuzz/fuzz.o $(B)/tests/fuzz/response.o $(B)/tests/fixtures/mesh/wire_reference.o $(B)/tests/fixtures/edge/json_reference.o $(B)/tests/simulator/kv_mem.o $(B)/libparley.a
	$(LINK) -fsanitize=fuzzer $(LDLIBS)

$(B)/tests/fuzz/replay_%: $(B)/tests/fuzz/fuzz_%.o $(B)/tests/fuzz/fuzz.o $(B)/tests/fuzz/response.o $(B)/tests/fixtures/mesh/wire_reference.o $(B)/tests/fixtures/edge/json_reference.o $(B)/tests/fuzz/replay.o $(B)/tests/simulator/kv_mem.o $(B)/libparley.a
	$(LINK) $(LDLIBS)

$(B)/tests/fuzz/seeds: $(patsubst %.c,$(B)/%.o,$(wildcard tests/fuzz/seeds*.c)) $(B)/libparley.a
	$(LINK) $(LDLIBS)

fuzz-seeds: $(B)/tests/fuzz/seeds
	mkdir -p tests/fuzz/corpus
	$< tests/fuzz/corpus

.PHONY: build-fuzz build-corpus fuzz-run fuzz-seeds
