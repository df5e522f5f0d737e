#!/usr/bin/env bash
# Usage: tests/fuzz/reach.sh BUILD TARGET [CORPUS]
# Runs a target's corpus without mutations, and fails unless it reaches the functions that reach.txt lists.
set -u
build=$1 target=$2 log=$1/log/$2.reach
mkdir -p "$build/found" "$build/log"
if ! ASAN_OPTIONS=symbolize=1:symbolize_inline_frames=0 "$build/tests/fuzz/fuzz_$target" -runs=0 -print_coverage=1 \
    -artifact_prefix="$build/found/$target-" "${3:-tests/fuzz/corpus/$target}" >"$log" 2>&1; then
    echo "fuzz: $target failed on its corpus, see $log"
    exit 1
fi

awk -v target="$target" '
    function fail(text) { print "fuzz: " target ": " text; failed = 1 }
    function matches(name, pattern) { return name ~ ("[/:](" pattern ")$") }
    FILENAME ~ /request_types/ && /^ +X\(/ { sub(/,$/, "", $3); handlers[$3] }
    FILENAME ~ /reach.txt$/ && index("," $1 ",", "," target ",") {
        for (i = 2; i <= NF; i++) {
            if ($i ~ /^!/) exempt = exempt "|" substr($i, 2)
            else if ($i != "HANDLERS") wanted[$i]
            else if (length(handlers) == 0) fail("found no handlers in request_types.h")
            else for (name in handlers) wanted[name]
        }
    }
    /^(UN)?COVERED_FUNC:/ { sub(/:[0-9]+$/, "", $NF); reached[$NF ":" $(NF - 1)] += /^COVERED/ }
    END {
        if (length(wanted) == 0) fail("has no line in tests/fuzz/reach.txt")
        for (pattern in wanted) {
            found = 0
            for (name in reached) {
                if (!matches(name, pattern)) continue
                found = 1
                if (!reached[name] && !matches(name, "!" exempt)) fail("the corpus does not reach " name)
            }
            if (!found) fail("no function matches " pattern)
        }
        exit failed
    }' edge/auth/request_types.h tests/fuzz/reach.txt "$log"
