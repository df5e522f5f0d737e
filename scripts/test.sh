#!/usr/bin/env bash
# `make test`: builds and runs the C test programs and Node test files whose path contains one of the patterns.
#
# usage: test.sh MODE BUILD_DIR PATTERN…
# A pattern may contain the wildcard `*`. Files in a folder named `long` match only a pattern that contains `long/`.
# TEST_NAME selects tests within the files; see run-tests.sh.
set -euo pipefail
cd "$(dirname "$0")/.."
mode=$1 build=$2
shift 2

die() {
    echo "$*" >&2
    exit 2
}

[ $# -gt 0 ] || die "usage: make test T=PATTERN [NAME=REGEX], for example: make test T=store_edits"
mapfile -t all < <(find tests -name node_modules -prune -o -type f -print |
    grep -E '^tests/(unit|simulation)/(.*/)?test_[^/]*\.c$|\.test\.mjs$')

files=()
for pattern in "$@"; do
    before=${#files[@]}
    for file in "${all[@]}"; do
        if [[ $file == *$pattern* && ($file != */long/* || $pattern == *long/*) ]]; then files+=("$file"); fi
    done
    [ ${#files[@]} -gt "$before" ] || die "make test: no test file has \"$pattern\" in its path"
done
mapfile -t files < <(printf '%s\n' "${files[@]}" | sort -u)

targets=()
for file in "${files[@]}"; do
    case "$file" in
    *.c) targets+=("$build/${file%.c}") ;;
    tests/scripts/*) ;;
    *) targets+=("build-$(cut -d / -f 2 <<<"$file")") ;;
    esac
done
[ ${#targets[@]} -eq 0 ] || make -s -j"$(nproc)" MODE="$mode" B="$build" "${targets[@]}"
TEST_FILES="${files[*]}" exec scripts/run-tests.sh "$build" files
