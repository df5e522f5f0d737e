#!/usr/bin/env bash
# Runs the formatters, linters, type checks and consistency checks, and lists the steps that failed.
#
# usage: lint.sh [fast | STEP…]
# steps: clang-format shellcheck layout docs biome tsc cppcheck clang-tidy clang-analyzer
#        The default is all steps except clang-analyzer. `fast` also skips cppcheck and clang-tidy.
#
# LINT_JOBS (one per core)    number of cppcheck and clang-tidy processes
#
# tests/scripts/lint.test.mjs plants bugs to verify that each step covers each folder.
# shellcheck disable=SC2317 # the step functions are called by name
set -uo pipefail
cd "$(dirname "$0")/.." || exit 1
jobs=${LINT_JOBS:-$(nproc)}
tools=scripts/lint/node_modules/.bin

step_clang-format() {
    git ls-files '*.c' '*.h' | xargs -r clang-format --dry-run --Werror
}

# Shell scripts are recognized by their extension or by their first line.
step_shellcheck() {
    {
        git ls-files '*.sh' '*.bash'
        git grep -InE '^#!.*[/ ](ba|da)?sh\b' | sed -n 's/^\([^:]*\):1:.*/\1/p'
    } | sort -u | xargs -r shellcheck
}

step_layout() {
    node scripts/lint-layout.mjs
}

step_docs() {
    node scripts/lint-docs.mjs
}

step_biome() {
    scripts/npm-install.sh scripts/lint &&
        "$tools/biome" check --error-on-warnings --max-diagnostics=none --colors=off
}

# web/client is not checked here, because tests/client/types.test.mjs already runs tsc on it.
step_tsc() {
    local project errors status=0
    scripts/npm-install.sh scripts/lint tests/client || return # tests/client provides @types/node
    for project in web/app/tsconfig*.json web/console/tsconfig.json; do
        "$tools/tsc" -p "$project" || status=1
    done
    # Errors in imported files are ignored: tests/ is untyped, and web/ is checked with its own settings.
    errors=$("$tools/tsc" -p scripts 2>&1 | awk '/^[^ ]/ { shown = !/^(tests|web)\// } shown')
    if [ -n "$errors" ]; then
        echo "$errors"
        status=1
    fi
    return "$status"
}

# cppcheck skips code that it cannot preprocess or parse, so every message about skipped code must fail this step:
# - Never suppress syntaxError or unknownMacro. Define the macro instead: --library=bsd covers <sys/queue.h>,
#   except for its loops.
# - A file that reaches an #error is reported only at the level "information". RAFT_VERSION_NUMBER avoids one such #error.
# - --force checks every #ifdef configuration. Without it, -D selects a single one.
# - With more than one job, the cross-file analysis runs only if there is a build directory. It starts empty: no caching.
# System headers and generated protobuf headers are left out on purpose: the latter slow the analysis down severalfold.
step_cppcheck() (
    analysis=$(mktemp -d) || exit 1
    trap 'rm -rf "$analysis"' EXIT
    if ! findings=$(git ls-files '*.c' | cppcheck --file-list=- --quiet --std=c11 --library=bsd --force -I. \
        -j "$jobs" --cppcheck-build-dir="$analysis" --enable=warning,portability,information --inline-suppr \
        -DRAFT_VERSION_NUMBER=2201 '-DTAILQ_FOREACH(item,head,field)=while((item=next_item(head)))' \
        --suppress=missingInclude --suppress=missingIncludeSystem --suppress=unmatchedSuppression \
        --template='{file}:{line}: {message} [{id}]' --template-location='    {file}:{line}: {info}' 2>&1) || [ -n "$findings" ]; then
        echo "$findings"
        exit 1
    fi
)

# Runs clang-tidy with the project's compiler flags on the files named on standard input.
# -fno-caret-diagnostics hides clang's count of the warnings that it suppressed in system headers.
clang_tidy() { # OPTION…
    local flags
    flags=$(make -s --no-print-directory B=build/lint lint-flags) || return
    # shellcheck disable=SC2016 # the inner shell expands these
    FLAGS=$flags xargs -r -P "$jobs" -n 16 bash -c 'clang-tidy --quiet "$@" -- $FLAGS -fno-caret-diagnostics' bash "$@"
}

# Runs the checks in .clang-tidy, which include clang's compiler warnings.
step_clang-tidy() {
    git ls-files '*.c' | clang_tidy
}

# Runs clang's path-sensitive analyzer on everything except the tests. Only `make check-long` runs it.
# The shallow mode inlines only small functions. The default mode is many times slower.
step_clang-analyzer() {
    git ls-files '*.c' ':!tests' | clang_tidy --checks='-*,clang-analyzer-core.*,clang-analyzer-unix.*' \
        --extra-arg={-Xclang,-analyzer-config,-Xclang,mode=shallow\,max-nodes=10000}
}

steps=(clang-format shellcheck layout docs biome tsc)
case "${1:-}" in
'') steps+=(cppcheck clang-tidy) ;;
fast) ;;
*) steps=("$@") ;;
esac

failed=()
for step in "${steps[@]}"; do
    if ! declare -F "step_$step" >/dev/null; then
        echo "lint.sh: unknown step: $step" >&2
        exit 2
    fi
    start=$SECONDS
    "step_$step" || failed+=("$step")
    echo "  $step: $((SECONDS - start)) s"
done

if [ ${#failed[@]} -gt 0 ]; then
    printf 'lint: %s failed\n' "${failed[@]}" >&2
    [[ ! " ${failed[*]} " =~ \ (clang-format|biome)\  ]] || echo "Run \`make format\` to fix formatting." >&2
    exit 1
fi
echo "lint: clean"
