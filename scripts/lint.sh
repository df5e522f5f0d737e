#!/usr/bin/env bash
# Runs the formatters, linters, type checks and consistency checks, and lists the steps that failed.
#
# usage: lint.sh [fast | STEP…]
# steps: clang-format shellcheck layout docs biome tsc tsc-phone dart ktlint swift python crypto cppcheck clang-tidy
#        clang-analyzer
#        The default omits clang-analyzer. It includes tsc-phone, dart, ktlint, swift, python and crypto only with
#        LINT_FILES, because they need their own toolchains. `fast` also omits cppcheck and clang-tidy.
#        `recent:STEP` checks only the files that recent-files.sh prints.
#
# LINT_JOBS (one per core)    number of cppcheck and clang-tidy processes
# LINT_FIX                    if set, the steps dart, ktlint, swift, python and crypto format the files
# LINT_FILES                  the files and folders to check, one per line or separated by spaces; by default all files
#                             that Git tracks. A path is absolute or relative to the repository's root. One that does
#                             not exist, or that Git ignores, is an error. The steps layout, docs and tsc compare files
#                             with each other, so they run in full if one of theirs is listed.
#
# tests/scripts/lint.test.mjs plants bugs to verify that each step covers each folder.
# shellcheck disable=SC2317 # the step functions are called by name
set -uo pipefail
cd "$(dirname "$0")/.." || exit 1
# shellcheck source=/dev/null
. scripts/toolchains.sh
jobs=${LINT_JOBS:-$(nproc)}
tools=scripts/lint/node_modules/.bin
unset listed # the files to check, unless all are; not exported, because it may be too long for a command's environment

# Prints the files of LINT_FILES by their paths from the root, which is the form that the steps' patterns match.
resolve_names() {
    local line name words names=() git=(git --literal-pathspecs -c core.quotePath=false)
    while IFS= read -r line; do
        if [ -e "$line" ]; then words=("$line"); else read -ra words <<<"$line"; fi
        names+=("${words[@]}")
    done <<<"$LINT_FILES"
    [ ${#names[@]} -gt 0 ] || return 0
    for name in "${names[@]}"; do
        [ -e "$name" ] || {
            echo "lint.sh: $name does not exist in $PWD" >&2
            return 1
        }
    done
    "${git[@]}" ls-files --cached --others --exclude-standard --error-unmatch -- "${names[@]}" | sort -u |
        comm -23 - <("${git[@]}" ls-files --deleted | sort)
}

# Prints the matching paths among the files to check. Finding none in the whole tree is an error, because the step
# would pass without checking anything.
files() { # REGEX
    grep -E "$1" <<<"${listed-$(git ls-files)}" || [[ -v listed ]] || {
        echo "lint.sh: \`git ls-files\` lists no file that matches $1; lint needs Git and a clone" >&2
        return 1
    }
}

is_needed() { # REGEX
    [[ ! -v listed || -n $(files "$1") ]]
}

step_clang-format() {
    files '\.([ch]|java)$' | xargs -r -d '\n' clang-format --dry-run --Werror
}

# Shell scripts are recognized by their extension or by their first line.
step_shellcheck() {
    {
        files '\.(ba)?sh$' || exit
        files . | xargs -r -d '\n' grep -sHInE '^#!.*[/ ](ba|da)?sh\b' | sed -n 's/^\([^:]*\):1:.*/\1/p' || true
    } | sort -u | xargs -r -d '\n' shellcheck
}

step_layout() {
    is_needed '\.[ch]$|layout' || return 0
    files '\.[ch]$' >/dev/null && node scripts/lint-layout.mjs
}

step_docs() {
    node scripts/lint-docs.mjs
}

step_biome() {
    local paths=() pattern='\.([cm]?js|jsx|ts)$'
    is_needed "$pattern" || return 0
    [[ ! -v listed ]] || mapfile -t paths < <(echo --no-errors-on-unmatched && files "$pattern")
    scripts/npm-install.sh scripts/lint &&
        "$tools/biome" check --error-on-warnings --max-diagnostics=none --colors=off "${paths[@]}"
}

has_tool() { # PROGRAM SDK
    command -v "$1" >/dev/null && return
    echo "lint.sh: $1 is not installed; run scripts/deps.sh $2" >&2
    return 1
}

step_dart() {
    local check=(--output=none --set-exit-if-changed)
    [ -z "${LINT_FIX:-}" ] || check=()
    is_needed '\.dart$' || return 0
    has_tool dart dart || return
    files '\.dart$' | sed '/\.g\.dart$/d' | xargs -r -d '\n' dart --suppress-analytics format "${check[@]}" || return
    [ -n "${LINT_FIX:-}" ] || (
        for package in sdk/dart sdk/dart_encryption; do
            dart --suppress-analytics pub get --offline -C "$package" >/dev/null || exit
        done
        dart --suppress-analytics analyze --fatal-infos sdk/dart sdk/dart_encryption
    )
}

# The lock is that of scripts/lib/kotlin_build.mjs: two Maven processes must not download at the same time.
step_ktlint() {
    is_needed '\.kts?$' || return 0
    files '\.kts?$' >/dev/null && has_tool mvn kotlin && mkdir -p build/sdk/kotlin &&
        flock build/sdk/kotlin/lock mvn -B -q -f sdk/kotlin exec:exec@ktlint ${LINT_FIX:+-Dktlint.args=-F} |
        sed '/^    at /d' # Maven's stack trace
}

step_swift() {
    local mode=(lint --strict)
    [ -z "${LINT_FIX:-}" ] || mode=(--in-place)
    files '\.swift$' | sed '/\.g\.swift$/d' |
        xargs -r -d '\n' scripts/swift.sh format "${mode[@]}" --configuration sdk/swift/.swift-format
}

step_python() (
    is_needed '^(sdk/python|tests/openapi|scripts/undo)/' || exit 0
    files '^(sdk/python|tests/openapi|scripts/undo)/' >/dev/null && has_tool "$SDK_PYTHON" python && cd sdk/python || exit
    paths=(. ../../tests/openapi ../../scripts/undo)
    [ -z "${LINT_FIX:-}" ] || exec "$SDK_PYTHON" -m ruff format --quiet "${paths[@]}"
    status=0
    "$SDK_PYTHON" -m ruff format --quiet --diff "${paths[@]}" || status=1
    "$SDK_PYTHON" -m ruff check --quiet "${paths[@]}" || status=1
    "$SDK_PYTHON" -m mypy --no-error-summary || status=1
    "$SDK_PYTHON" -m mypy --no-error-summary --python-version 3.10 ../../scripts/undo/*.py || status=1
    exit "$status"
)

step_crypto() {
    is_needed '^sdk/crypto/.*\.(rs|toml)$' || return 0
    files '\.rs$' >/dev/null && scripts/crypto.sh lint
}

# web/client is not checked here, because tests/client/types.test.mjs already runs tsc on it.
step_tsc() {
    local project errors status=0
    is_needed '^(web|scripts|examples|sdk/conformance)/.*\.(m?js|ts|json)$' || return 0
    scripts/npm-install.sh scripts/lint scripts/docs web examples/{ai_sdk,mcp,moderation,sign_on} tests/client || return # for their types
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

# The phone screens and the reference app, with the types of the packages in examples/phone.
step_tsc-phone() {
    is_needed '^(examples/(phone|react-native)/.*|web/client/react-native/(ui|expo|jest)/.*|tests/phone/tsconfig)\.(jsx?|ts|json)$' || return 0
    scripts/npm-install.sh scripts/lint && scripts/phone.sh install && "$tools/tsc" -p tests/phone
}

# cppcheck skips code that it cannot preprocess or parse, so every message about skipped code must fail this step:
# - Never suppress syntaxError or unknownMacro. Define the macro instead: --library=bsd covers <sys/queue.h>,
#   except for its loops.
# - A file that reaches an #error is reported only at the level "information". RAFT_VERSION_NUMBER avoids one such #error.
# - An attribute hides an enum's values without any message, so MESH_NODISCARD is empty.
# - --force checks every #ifdef configuration. Without it, -D selects a single one.
# - With more than one job, the cross-file analysis runs only if there is a build directory. It starts empty: no caching.
# System headers and generated protobuf headers are left out on purpose: the latter slow the analysis down severalfold.
step_cppcheck() (
    is_needed '\.c$' || exit 0
    analysis=$(mktemp -d) || exit 1
    trap 'rm -rf "$analysis"' EXIT
    if ! findings=$(files '\.c$' | cppcheck --file-list=- --quiet --std=c11 --library=bsd --force -I. \
        -j "$jobs" --cppcheck-build-dir="$analysis" --enable=warning,portability,information --inline-suppr \
        -DRAFT_VERSION_NUMBER=2201 -DMESH_NODISCARD= '-DTAILQ_FOREACH(item,head,field)=while((item=next_item(head)))' \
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
    FLAGS=$flags xargs -r -d '\n' -P "$jobs" -n 16 bash -c 'clang-tidy --quiet "$@" -- $FLAGS -fno-caret-diagnostics' bash "$@"
}

# Runs the checks in .clang-tidy, which include clang's compiler warnings.
step_clang-tidy() {
    is_needed '\.c$' || return 0
    files '\.c$' | clang_tidy
}

# Runs clang's path-sensitive analyzer on everything except the tests. Only `make check-long` runs it.
# The shallow mode inlines only small functions. The default mode is many times slower.
step_clang-analyzer() {
    files '\.c$' | sed '/^tests\//d' | clang_tidy --checks='-*,clang-analyzer-core.*,clang-analyzer-unix.*' \
        --extra-arg={-Xclang,-analyzer-config,-Xclang,mode=shallow\,max-nodes=10000}
}

run_step() { # STEP
    if [[ $1 == recent:* ]]; then
        local listed
        listed=$(scripts/recent-files.sh) || return
    fi
    "step_${1#recent:}"
}

if [[ -v LINT_FILES ]] && ! listed=$(resolve_names); then
    echo "lint.sh: LINT_FILES must name files or folders of this repository that Git does not ignore" >&2
    exit 2
fi

steps=(clang-format shellcheck layout docs biome tsc)
case "${1:-}" in
'') steps+=(cppcheck clang-tidy ${LINT_FILES+tsc-phone dart ktlint swift python crypto}) ;;
fast) ;;
*) steps=("$@") ;;
esac

failed=()
for step in "${steps[@]}"; do
    if ! declare -F "step_${step#recent:}" >/dev/null; then
        echo "lint.sh: unknown step: $step" >&2
        exit 2
    fi
    start=$SECONDS
    run_step "$step" || failed+=("$step")
    echo "  $step: $((SECONDS - start)) s"
done

if [ ${#failed[@]} -gt 0 ]; then
    printf 'lint: %s failed\n' "${failed[@]}" >&2
    [[ ! " ${failed[*]} " =~ \ (clang-format|biome|dart|ktlint|swift|python|crypto)\  ]] || echo "Run \`make format\` to fix formatting." >&2
    exit 1
fi
echo "lint: clean"
