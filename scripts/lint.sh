#!/usr/bin/env bash
# Format, static checks, layering, and the few facts that two files must agree on. Ends with one line per check that failed.
# usage: lint.sh [fast]      `fast` skips cppcheck, which otherwise runs LINT_JOBS processes (default: one per core).
# tests/scripts/lint.test.mjs plants bugs to verify that each check reaches each folder.
set -uo pipefail
cd "$(dirname "$0")/.." || exit 1
failed=0

fail() {
    echo "lint: $*" >&2
    failed=$((failed + 1))
}

mapfile -t sources < <(git ls-files '*.c' '*.h')
# Shell scripts are recognized by their extension or by their first line.
mapfile -t scripts < <({
    git ls-files '*.sh' '*.bash'
    git grep -InE '^#!.*[/ ](ba|da)?sh\b' | sed -n 's/^\([^:]*\):1:.*/\1/p'
} | sort -u)

clang-format --dry-run --Werror "${sources[@]}" || fail "clang-format: run make format"
shellcheck "${scripts[@]}" || fail "shellcheck"

# The rows of a table in docs/architecture.md, from the row after its head on.
table() { # table 'HEAD, as a regular expression'
    sed -n "/^| $1/,/^\$/p" docs/architecture.md | sed -n '3,$p' | grep '^|'
}
names() { # the names between backticks, one a line
    # shellcheck disable=SC2016
    grep -oE '`[^`]+`' <<<"$1" | tr -d '`'
}

# Which room may include which. Programs never include each other, only the rooms that they share. The shelves of
# store/ stand in one order, so no circle of includes can come back.
declare -A rooms=()
while IFS='|' read -r _ folder _ others _; do
    folder=$(names "$folder" | sed 's#/$##')
    others=$(names "$others" | sed 's#/$##' | paste -sd '|')
    rooms[$folder]=1
    hits=$(git grep -nE '^#include "[a-z_]+/' -- ":(glob)$folder/*.c" ":(glob)$folder/*.h" |
        grep -vE "#include \"($folder|mesh${others:+|$others})/[a-z0-9_]+\\.h\"" || true)
    [ -z "$hits" ] || fail "rooms: $folder includes what it must not:"$'\n'"$hits"
done < <(table 'folder | what | may include')
while read -r folder; do
    [ -n "${rooms[$folder]:-}" ] || fail "rooms: the table in docs/architecture.md lacks $folder/"
done < <(git ls-files '*.c' '*.h' | grep -vE '^(tests|examples)/' | sed 's#/[^/]*$##' | sort -u)

# Nor inside edge/ and router/. Their cores (core, state) know all others, and a *_priv.h belongs to its file.
for room in edge router; do
    circle=$(git grep -E "^#include \"$room/" -- "$room/*.[ch]" | sed -E 's/\.[ch]:#include "([^"]+)\.h".*/ \1/' |
        grep -vE '/(core|state|[a-z_]*_priv)( |$)' | tsort 2>&1 >/dev/null | sed 's/^tsort: //')
    [ -z "$circle" ] || fail "rooms: files of $room/ include each other in a circle:"$'\n'"$circle"
done

# The schemas have no folder in their includes.
schema() { # schema NAME 'folders that may include it'
    local hits
    hits=$(git grep -n "^#include \"$1\\.pb-c\\.h\"" -- '*.c' '*.h' | grep -vE "^($2|tests)/" || true)
    [ -z "$hits" ] || fail "rooms: $1.proto is not for:"$'\n'"$hits"
}
schema client 'client|libparley|edge|command|examples'
schema mesh 'mesh|edge|router|store|push|command'
schema store 'store'

# One door per library.
doors=0
while IFS='|' read -r _ library sign files _; do
    mapfile -t allowed < <(names "$files" | sed 's#^#:(exclude,glob)#')
    hits=$(git grep -lF "$(names "$sign")" -- '*.c' '*.h' ':(exclude)tests' "${allowed[@]}" || true)
    [ -z "$hits" ] || fail "door:$library is used in: $hits"
    doors=$((doors + 1))
done < <(table 'library | known by')
[ "$doors" -ge 8 ] || fail "door: the table in docs/architecture.md is not found"

# Clocks are read in one place.
hits=$(git grep -nE '\b(clock_gettime|gettimeofday|time\(NULL\)|zclock_)' -- '*.c' '*.h' | grep -vE '^(mesh/clock\.c|tests/)' || true)
[ -z "$hits" ] || fail "clock: read outside mesh/clock.c:"$'\n'"$hits"

# Every error a client can get is documented, with its code.
while read -r code name; do
    grep -qE "^\| *$code *\| *\`$name\`" docs/protocol.md || fail "docs/protocol.md lacks error $code $name"
done < <(sed -nE 's/.*\{ *FAULT_[A-Z_]+, *"([a-z_]+)".*/\1/p' mesh/fault.c | while read -r name; do
    upper=$(echo "$name" | tr '[:lower:]' '[:upper:]')
    code=$(sed -nE "s/^ *FAULT_$upper = ([0-9]+).*/\1/p" mesh/fault.h)
    [ -n "$code" ] && [ "$code" -gt 0 ] && [ "$code" -lt 500 ] && echo "$code $name"
done)

# Lines, links and names in the Markdown pages; log events and metrics that none explains.
node scripts/lint-docs.mjs || fail "docs: see above"

# Files that comments and pages name exist: as they are in the tree, or below web/, as an edge serves them.
while read -r file; do
    [ -e "$file" ] || [ -e "web/$file" ] || fail "no such file, named in: $(git grep -lF "$file" -- . ':!*.json' | paste -sd ' ')"
done < <(git grep -ohE '\b(client|command|docs|edge|examples|libparley|mesh|presence|proto|push|router|scripts|store|tests|web)/[A-Za-z0-9_/.-]+\.(c|h|js|mjs|sh|md|proto)\b' \
    -- . ':!*.json' ':!tests/*/push*.mjs' ':!tests/live/log_secrets.test.mjs' ':!tests/web/plain_http.test.mjs' | sort -u)

# Every row of the table of bad input names tests that exist.
rows=$(sed -n '/^## Bad input$/,/^## Bad input between/p' docs/protocol.md | grep -E '^\| [^-]' | tail -n +2)
while IFS= read -r row; do
    # shellcheck disable=SC2016 # backticks of the table
    named=$(grep -oE '`[a-z_.]+\.(c|mjs)`: `[^`]+`' <<<"$row" || true)
    [ -n "$named" ] || fail "docs/protocol.md: no test in: $row"
    while IFS='`' read -r _ file _ name _; do
        grep -qF -- "$name" tests/unit/*/"$file" tests/live/"$file" 2>/dev/null || fail "docs/protocol.md: $file has no test \"$name\""
    done <<<"$named"
done <<<"$rows"
[ "$(wc -l <<<"$rows")" -ge 20 ] || fail "docs/protocol.md: the table of bad input is not found"

# cppcheck skips code that it cannot preprocess or parse, so every message about skipped code must fail this check:
# - Never suppress syntaxError or unknownMacro. Define the macro instead: --library=bsd covers <sys/queue.h>,
#   except for its loops.
# - A file that reaches an #error is reported only at the level "information". RAFT_VERSION_NUMBER avoids one such #error.
# - --force checks every #ifdef configuration. Without it, -D selects a single one.
# - With more than one job, the cross-file analysis runs only if there is a build directory. It starts empty: no caching.
# System headers and generated protobuf headers are left out on purpose: the latter slow the analysis down severalfold.
if [ "${1:-}" != fast ]; then
    analysis=$(mktemp -d) || exit 1
    trap 'rm -rf "$analysis"' EXIT
    if ! findings=$(git ls-files '*.c' | cppcheck --file-list=- --quiet --std=c11 --library=bsd --force -I. \
        -j "${LINT_JOBS:-$(nproc)}" --cppcheck-build-dir="$analysis" --enable=warning,portability,information --inline-suppr \
        -DRAFT_VERSION_NUMBER=2201 '-DTAILQ_FOREACH(item,head,field)=while((item=next_item(head)))' \
        --suppress=missingInclude --suppress=missingIncludeSystem --suppress=unmatchedSuppression \
        --template='{file}:{line}: {message} [{id}]' --template-location='    {file}:{line}: {info}' 2>&1) || [ -n "$findings" ]; then
        fail "cppcheck:"$'\n'"$findings"
    fi
fi

if [ "$failed" -gt 0 ]; then
    echo "lint: $failed failed" >&2
    exit 1
fi
echo "lint: clean"
