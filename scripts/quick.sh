#!/usr/bin/env bash
# `make quick`: lints the changed files, and runs the unit tests of their top-level folders and the related simulations.
#
# usage: quick.sh MODE BUILD_DIR [BASE]
# A file has changed if it is untracked, or differs from the commit at which HEAD branched from BASE (by default, main).
set -euo pipefail
cd "$(dirname "$0")/.."
mode=$1 build=$2 base=${3:-}

exists() { # COMMIT
    git rev-parse -q --verify "$1^{commit}" &>/dev/null
}

changed_since() { # COMMIT
    git -c core.quotePath=false diff --name-only --no-renames --merge-base "$1" -- &&
        git -c core.quotePath=false ls-files --others --exclude-standard
}

unit_folders() { # FILE: prints the folders of tests/unit that cover it
    case "$1" in
    store/* | tests/fixtures/store/* | proto/store.proto) echo store disk ;;
    mesh/http/*) echo mesh push ;;
    proto/client.proto) echo mesh edge ;;
    proto/*) echo mesh ;;
    tests/fixtures/replica/*) echo store/replica ;;
    tests/fixtures/*/* | tests/unit/*/*) cut -d / -f 3 <<<"$1" ;;
    tests/fixtures/*) echo mesh ;; # all programs use these fixtures, so one folder serves as a sample
    tests/simulator/*) echo sim ;;
    *) echo "${1%%/*}" ;;
    esac
}

related_simulations() { # FILE: prints the sources of the programs that related-simulations.txt gives for it
    local line word
    case "$1" in
    edge/* | mesh/* | presence/* | proto/* | push/* | router/* | store/* | tests/simulat*) ;;
    *) return ;;
    esac
    while read -ra line; do
        for word in "${line[@]:1}"; do
            if [[ ${line[0]} == test_* && $1 == *$word* ]]; then echo "tests/simulation/${line[0]}.c"; fi
        done
    done <scripts/related-simulations.txt
}

if [ -z "$base" ]; then
    base=$(exists main && echo main || echo origin/main)
    # On main itself, a commit leaves no difference, so the last commit is checked.
    if [[ $(git branch --show-current) == main && -z $(changed_since main) ]] && exists HEAD~1; then base=HEAD~1; fi
fi
if ! exists "$base"; then
    echo "make quick: there is no commit \"$base\" to compare with; use BASE=COMMIT" >&2
    exit 2
fi
changed=$(changed_since "$base")
if [ -z "$changed" ]; then
    echo "quick: no file differs from $base"
    exit 0
fi
echo "quick: files that differ from $base: $(wc -l <<<"$changed")"

existing=()
declare -A folders=() related=() selected=() omitted=()
while IFS= read -r file; do
    [ ! -f "$file" ] || git check-ignore -q -- "$file" || existing+=("$file")
    case "$file" in
    tests/unit/*/test_*.c | tests/simulation/test_*.c) [ ! -f "$file" ] || selected[$file]=1 ;;
    *.test.mjs) [ ! -f "$file" ] || omitted[$file]=1 ;;
    *.c | *.h | *.proto | *.awk)
        for folder in $(unit_folders "$file"); do folders[$folder]=1; done
        for program in $(related_simulations "$file"); do related[$program]=1; done
        ;;
    esac
done <<<"$changed"

slow=$'\n'$(<scripts/slow-tests.txt)$'\n'
shopt -s globstar nullglob
for folder in "${!folders[@]}"; do
    for file in tests/unit/"$folder"/**/test_*.c; do related[$file]=1; done
done
for file in "${!related[@]}"; do
    name=${file##*/}
    if [[ $slow != *$'\n'${name%.c}$'\n'* ]]; then selected[$file]=1; fi
    [ -n "${selected[$file]:-}" ] || omitted[${name%.c}]=1
done

failed=()
LINT_FILES=$(printf '%s\n' "${existing[@]}") scripts/lint.sh || failed+=(lint)
if [ ${#selected[@]} -gt 0 ]; then
    scripts/test.sh "$mode" "$build" "${!selected[@]}" || failed+=(tests)
else
    echo "quick: no unit or simulation tests cover the changed files"
fi
[ ${#omitted[@]} -eq 0 ] ||
    echo "quick: to run the slower tests: make test T='$(printf '%s\n' "${!omitted[@]}" | sort | paste -s -d ' ')'"
scripts/areas.sh <<<"$changed" | sed 's|^|quick: before you submit, run scripts/check.sh |'
if [ ${#failed[@]} -gt 0 ]; then
    printf 'quick: %s failed\n' "${failed[@]}" >&2
    exit 1
fi
echo "quick: passed"
