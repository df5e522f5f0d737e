#!/usr/bin/env bash
# `make check-long`: runs each part that has not yet passed on this version of the source. A failed part does not stop
# the later ones. build/long/PART has a part's result, version and duration in seconds, and PART.log its output.
#
# usage: long.sh PART…
set -uo pipefail
cd "$(dirname "$0")/.." || exit 1
results=build/long
mkdir -p "$results"
trap 'exit 130' INT
trap 'exit 143' TERM HUP

# Prints the commit, followed by a hash of the uncommitted changes if there are any.
source_version() {
    local commit changes
    commit=$(git rev-parse --short=12 HEAD) || return
    changes=$(git diff --binary HEAD | git hash-object --stdin &&
        git ls-files -z --others --exclude-standard | xargs -0 -r sha256sum)
    if [ -n "$(git status --porcelain)" ]; then
        commit+=+$(sha256sum <<<"$changes" | cut -c 1-8)
    fi
    echo "$commit"
}

has_passed() { # PART VERSION
    grep -qs "^passed $2 " "$results/$1"
}

for part in "$@"; do
    version=$(source_version) || exit 2
    if has_passed "$part" "$version"; then
        echo "== $part: has passed on $version"
        continue
    fi
    echo "== $part"
    rm -f "$results/$part"
    start=$SECONDS result=passed
    "${MAKE:-make}" "$part" 2>&1 | tee "$results/$part.log" || result=failed
    echo "$result $version $((SECONDS - start))" >"$results/$part"
done

passed=0 failed=0
for part in "$@"; do
    read -r result version seconds <"$results/$part"
    printf '%-26s %s on %s in %d min\n' "$part" "$result" "$version" $(((seconds + 59) / 60))
    if [ "$result" = passed ]; then passed=$((passed + 1)); else failed=$((failed + 1)); fi
done
[ "$failed" -eq 0 ] || echo "The logs are in $results. The same command repeats only the failed parts."
echo "$passed passed, $failed failed"
[ "$failed" -eq 0 ]
