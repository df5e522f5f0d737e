# Speed and memory benchmarks. `make bench` runs all of them and writes build/bench.json. BENCH_ARGS passes
# options to tests/bench/bench.c, for example `make bench BENCH_ARGS="--quick --only tls"`.
BENCH_O := $(patsubst %.c,$(B)/%.o,$(wildcard tests/bench/*.c))

$(B)/tests/bench/bench: $(BENCH_O) $(B)/libserver.a
	$(LINK) $(LDLIBS)

TABLE_TOOLS := $(addprefix $(B)/tests/bench/tables/,keep_tables write_level)

$(TABLE_TOOLS): %: %.o $(B)/tests/bench/tables/tool.o $(B)/libserver.a
	$(LINK) $(LDLIBS)

# This program replaces a function of the archive.
$(B)/tests/bench/tables/write_level: private LDLIBS += -Wl,--allow-multiple-definition

build-bench: $(B)/tests/capacity/capacity.o $(B)/tests/bench/bench $(TABLE_TOOLS)

bench: $(B)/parley $(B)/tests/bench/bench
	$(B)/tests/bench/bench --build $(B) $(BENCH_ARGS)

# Compares the main figures of this tree with those of the commit or build directory BASE. COMPARE_ARGS passes options
# to the script.
bench-compare: $(B)/parley
	scripts/npm-install.sh tests/http
	+node scripts/bench/compare.mjs --base '$(BASE)' --new $(B) --load $(B)/parley $(COMPARE_ARGS)

# Measures the main figures of this tree alone.
bench-main: $(B)/parley
	scripts/npm-install.sh tests/http
	node scripts/bench/compare.mjs --new $(B) --load $(B)/parley $(COMPARE_ARGS)

# Compares parley with ejabberd (docs/internals/benchmarks.md). PEERS_ARGS passes options to the script.
bench-peers: $(B)/parley
	PARLEY=$(B)/parley node scripts/peers/bench.mjs $(PEERS_ARGS)

# Measures cold storage.
bench-cold: $(B)/parley
	scripts/npm-install.sh tests/http
	PARLEY=$(B)/parley node tests/bench/cold.mjs
	PARLEY=$(B)/parley node tests/bench/cold_search.mjs

# Prints how a store behaves whose data does not fit in memory. DISK_ARGS passes options to the script.
bench-disk: $(B)/parley
	scripts/npm-install.sh tests/http
	PARLEY=$(B)/parley node tests/bench/disk.mjs $(DISK_ARGS)
.PHONY: bench-disk

# Measures the memory, disk reads and purge of a store with four levels. LARGE_ARGS passes options to the script.
bench-large-store: $(B)/parley $(B)/tests/bench/tables/write_level
	scripts/npm-install.sh tests/http
	PARLEY=$(B)/parley node tests/bench/large_store/run.mjs $(LARGE_ARGS)
.PHONY: bench-large-store

# Prints how the cost of reads and of background jobs grows with the data. GROWTH_ARGS passes options to the scripts.
bench-growth: $(B)/parley
	scripts/npm-install.sh tests/http
	PARLEY=$(B)/parley node tests/bench/growth.mjs $(GROWTH_ARGS)
	PARLEY=$(B)/parley node tests/bench/jobs.mjs $(GROWTH_ARGS)

# Prints the cost of single features on inputs of two sizes. FEATURES_ARGS passes options to the script. With
# PARLEY=BINARY, it measures that binary instead of this tree's.
bench-features: $(if $(PARLEY),,$(B)/parley)
	scripts/npm-install.sh tests/http
	PARLEY=$(or $(PARLEY),$(B)/parley) node tests/bench/features.mjs $(FEATURES_ARGS)
.PHONY: bench-features

# Measures continuous archiving. ARCHIVE_ARGS passes options to the script.
bench-archive: $(B)/parley
	PARLEY=$(B)/parley node tests/bench/archive.mjs $(ARCHIVE_ARGS)

# Prints the cost and the gain of the search index. SEARCH_ARGS passes options to the script.
bench-search: $(B)/parley
	PARLEY=$(B)/parley node tests/bench/search.mjs $(SEARCH_ARGS)
.PHONY: bench-search

# Prints the delay and the storage cost of a streamed message.
bench-stream: $(B)/parley
	scripts/npm-install.sh tests/http
	PARLEY=$(B)/parley node tests/bench/stream.mjs

# Measures the latency between three simulated regions, and the loss of the home. Needs root.
bench-regions: $(B)/parley
	scripts/npm-install.sh tests/http
	PARLEY=$(B)/parley node tests/bench/regions.mjs
.PHONY: bench-regions

# Prints the cost of a thread-only reply, next to that of an ordinary message.
bench-threads: $(B)/parley
	PARLEY=$(B)/parley node tests/bench/threads.mjs 200 1
	PARLEY=$(B)/parley node tests/bench/threads.mjs 1000 16
.PHONY: bench-threads

# Prints how long the pause after a restore lasts, per membership.
bench-pause: $(B)/parley
	PARLEY=$(B)/parley node tests/bench/pause.mjs
.PHONY: bench-pause

# Measures the CPU time of a call in the JavaScript and Python server SDKs. Needs `scripts/deps.sh python`.
bench-server-sdks: $(B)/parley
	PARLEY=$(B)/parley bash -c '. scripts/toolchains.sh && node tests/bench/server_sdks.mjs'
.PHONY: bench-server-sdks

# Compares many small tenants with one large one. TENANTS_ARGS passes arguments to the script.
bench-tenants: $(B)/parley
	scripts/npm-install.sh tests/http
	PARLEY=$(B)/parley node tests/bench/tenants.mjs $(TENANTS_ARGS)
.PHONY: bench-tenants

# Measures the JavaScript SDK and the web app's start on a slow network.
bench-network: $(B)/parley page
	scripts/npm-install.sh tests/http
	PARLEY=$(B)/parley node tests/bench/network.mjs
	scripts/npm-install.sh tests/web
	PARLEY=$(B)/parley node tests/bench/web_app.mjs

# Compares the web app's start with 45,000 and 450,000 stored messages.
bench-web-storage: $(B)/parley page
	scripts/npm-install.sh tests/web
	PARLEY=$(B)/parley node tests/bench/web_storage.mjs
.PHONY: bench-web-storage

# Prints how the costs of the client SDKs and the web app grow with the chats and messages. SDKS selects native SDKs.
bench-clients: $(B)/parley page
	node tests/bench/clients.mjs
	scripts/npm-install.sh tests/web
	PARLEY=$(B)/parley node tests/bench/clients_web.mjs
.PHONY: bench-clients

$(B)/tests/capacity/capacity: $(B)/tests/capacity/capacity.o $(SIM_O) $(B)/libserver.a
	$(LINK) $(LDLIBS)

# Produce the figures of docs/operations/capacity-planning.md. SIZE_ARGS=--update also writes them to that page, and
# makes the measured costs the defaults of `parley size`.
size-measure size-nodes size-storage size-tls size-validate: size-%: $(B)/parley
	scripts/npm-install.sh tests/http
	PARLEY=$(B)/parley node scripts/size/run.mjs $* $(SIZE_ARGS)

size-measure size-storage: $(B)/tests/bench/tables/keep_tables

size-simulate: $(B)/tests/capacity/capacity
	scripts/npm-install.sh tests/http
	node scripts/size/run.mjs simulate $< $(SIZE_ARGS)

.PHONY: size-measure size-nodes size-storage size-tls size-validate size-simulate
.PHONY: bench bench-archive bench-cold bench-compare bench-growth bench-main bench-network bench-peers bench-stream build-bench
