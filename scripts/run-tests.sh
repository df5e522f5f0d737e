#!/usr/bin/env bash
# Runs the tests that `make check` built. The last line of output is "N passed, N failed". Skipped and failed tests
# are listed above it. The output of each test is in BUILD_DIR/log. Each test also appends its elapsed, user and system
# time to BUILD_DIR/log/times.tsv.
#
# usage: run-tests.sh BUILD_DIR STAGE…
# stages: lint unit simulation random corpus crypto fuzz valgrind files, and the selections of tiers.mjs
#         A selection of Node files is a folder such as `live`, a tier, an area or a long check.
#         `A+B` runs two selections as one stage, so that the files of B need not wait for the last one of A.
#         `crypto` runs the JavaScript SDK's encryption tests with native devices, and with mixed ones.
#         `lint` runs in the background during the stages that follow it. So does `background:STAGE`, which suits only
#         tests that do not depend on real time.
#
# TEST_JOBS (3)         number of C test programs that run in parallel
# NODE_JOBS (5)         number of Node test files that run in parallel
# TEST_SECONDS (300)    time limit for one C test program
# FILE_SECONDS (480)    time limit for one Node test file
# KILL_SECONDS (10)     time for cleaning up after a time limit
# TEST_FILES            paths of the C and Node test sources for the `files` stage
# TEST_NAME             regular expression; only the C and Node tests with a matching name run
# SDKS (all)            the SDKs that the sdk stages test besides JavaScript; may be empty
# CRYPTO_FILES (all)    paths of the Node files for the `crypto` stage
# CRYPTO_DEVICES        the values of DEVICES for that stage
# LEFT_OUT              text for the summary about what this run omits
# LINT_STEPS            arguments of lint.sh
# BACKGROUND_NICE       nice value of the background stages; without it, they run only while a core is idle
# UNIT_SKIP             names of unit test programs to skip
# VALGRIND_TESTS        names of the unit test programs for the valgrind stage
# RANDOM_SECONDS (15)   duration of the random stage, unless RANDOM_SEEDS sets the number of seeds
# RANDOM_FIRST          first seed; by default derived from the clock
# RANDOM_SHARDS, RANDOM_REPLICAS    cluster shape; by default derived from the seed
set -uo pipefail
cd "$(dirname "$0")/.." || exit 1
# shellcheck source=/dev/null
. scripts/toolchains.sh
PATH+=:/usr/sbin # an ordinary user's PATH lacks nghttpd and other servers
unset MAKEFLAGS MODE # some tests run make, which must not inherit the options of `make check`
build=$1
shift
mkdir -p "$build/log"
logs=$(realpath "$build/log")
touch "$logs/times.tsv"
earlier_times=$(wc -l <"$logs/times.tsv")

TEST_JOBS=${TEST_JOBS:-3}
NODE_JOBS=${NODE_JOBS:-5}
TEST_NAME=${TEST_NAME:-}
export SDKS=${SDKS-dart kotlin swift python crypto}
LEFT_OUT=${LEFT_OUT:-}
export -n LEFT_OUT # nested runs must not inherit it
FILE_SECONDS=${FILE_SECONDS:-480}
KILL_SECONDS=${KILL_SECONDS:-10}
# The default quarantine of 256 MB makes each process spend much of its time on page faults.
export ASAN_OPTIONS=${ASAN_OPTIONS:-strict_string_checks=1:detect_stack_use_after_return=0:quarantine_size_mb=32:malloc_context_size=12}
export UBSAN_OPTIONS=${UBSAN_OPTIONS:-print_stacktrace=1}
PARLEY=$(realpath "$build/parley")
export PARLEY
# Batch scheduling halves the context switches between the many processes of a test.
[[ $(chrt --pid $$) == *IDLE* ]] || chrt --batch --pid 0 $$ 2>/dev/null
# With autogroup scheduling, Linux divides the CPU between sessions, and each node that a test starts has its own. Each
# job therefore gets one too, or all test programs together would have the share of a single node. The jobs of a
# background stage stay in its session, which has a low priority.
new_session=(setsid)
[ -z "${IN_BACKGROUND:-}" ] || new_session=()

passed=0 failed=0 skipped=() failures=()
declare -A running=() # "HANDLER NAME START_TIME TIME_LIMIT" by process ID
background=0          # number of background jobs, which do not count against the job limits

# Each job is a `time` process, which passes on no signal but waits for its child.
trap 'jobs -p | xargs -r -n 1 pkill -P; wait' EXIT
trap 'exit 130' INT
trap 'exit 143' TERM HUP

# ---- jobs ----

log_of() { # NAME
    echo "$logs/${1//\//-}.log"
}

# Starts COMMAND in the background as soon as fewer than JOBS jobs are running. When it exits, wait_for_jobs calls
# HANDLER NAME STATUS SECONDS. If this script is killed, `timeout` receives SIGTERM and passes it on to its process group.
start_job() { # JOBS HANDLER NAME TIME_LIMIT COMMAND…
    local jobs=$1 handler=$2 name=$3 log
    log=$(log_of "$name")
    shift 3
    wait_for_jobs $((jobs - 1))
    setpriv --pdeathsig TERM time --quiet --append --output="$logs/times.tsv" --format="%e\t%U\t%S\t$name\t$stage" \
        setpriv --pdeathsig TERM "${new_session[@]}" timeout --kill-after="$KILL_SECONDS" "$@" >"$log" 2>&1 &
    running[$!]="$handler $name $SECONDS $1"
}

# Prints which tests a cmocka program or a Node test file (tests/lib/progress.cjs) was running when its log ended.
position() { # LOG
    awk 'sub(/^(\[ RUN      \]|# start:) /, "") { open[$0]++; names[++n] = $0 }
        sub(/^(\[ +(OK|FAILED|SKIPPED) +\]|# end:) /, "") { open[$0]--; last = $0 }
        END {
            for (i = 1; i <= n; i++) if (open[names[i]]-- > 0) list = list (list ? ", " : "") "\"" names[i] "\""
            print list ? "in " list : n ? "after \"" last "\"" : "before any test started"
        }' "$1"
}

wait_for_any_job() {
    local pid status handler name start limit
    wait -n -p pid
    status=$?
    if [ -z "${pid:-}" ]; then # `wait -n` does not report a job that was already killed by a signal
        for pid in "${!running[@]}"; do break; done
        wait "$pid"
        status=$?
    fi
    [ -n "${running[$pid]:-}" ] || return 0 # Bash 5.3 also reports process substitutions
    read -r handler name start limit <<<"${running[$pid]}"
    unset "running[$pid]"
    if ((limit > 0 && SECONDS - start >= limit && (status == 124 || status == 137))); then
        printf '\ntimed out after %s s, %s\n' "$limit" "$(position "$(log_of "$name")")" >>"$(log_of "$name")"
    fi
    "$handler" "$name" "$status" $((SECONDS - start))
}

wait_for_jobs() { # REMAINING: waits until at most this many foreground jobs are running
    while [ $((${#running[@]} - background)) -gt "$1" ]; do
        wait_for_any_job
    done
}

wait_for_background() {
    while [ ${#running[@]} -gt 0 ]; do
        wait_for_any_job
    done
}

# ---- results ----

# Prints the failed tests in a cmocka or TAP log, with the first three lines of each TAP error.
failed_tests() { # LOG
    local found
    found=$(awk '/^\[  FAILED  \] [a-z_0-9]+$/ { print $4 }
        /^timed out after [0-9]+ s, / || sub(/^process failed: /, "") { print }
        /^ *not ok [0-9]+ - / && !/# (SKIP|TODO)/ { sub(/^ *not ok [0-9]+ - /, ""); name = $0 }
        name && /^ *error: / {
            indent = substr($0, 1, index($0, "error") - 1) " "
            text = substr($0, index($0, "error") + 7)
            if (text ~ /^\|-?$/) {
                text = ""
                for (n = 0; n < 3 && (getline) > 0 && index($0, indent) == 1; n += NF > 0)
                    if (NF > 0) { $1 = $1; text = text (n ? " | " : "") substr($0, 1, 200) }
            }
            print name ": " text
            name = ""
        }' "$1" |
        awk '!seen[$0]++' | head -n 20)
    echo "${found:-see $1}"
}

record_pass() { # NAME PASSED SECONDS
    passed=$((passed + $2))
    echo "  $1: $2 passed$([ "$3" -lt 10 ] || echo ", $3 s")"
}

record_failure() { # NAME PASSED FAILED: a crash or timeout that names no test counts as one failure
    local log line
    log=$(log_of "$1")
    passed=$((passed + $2))
    failed=$((failed + ($3 > 0 ? $3 : 1)))
    echo "--- $1 failed; last lines of $log:"
    tail -n 60 "$log"
    while IFS= read -r line; do
        failures+=("$1: $line")
    done < <(failed_tests "$log")
}

command_done() { # NAME STATUS SECONDS: the whole command counts as one test
    if [ "$2" -eq 0 ]; then
        passed=$((passed + 1))
        tail -n "$([[ $1 == random* ]] && echo 5 || echo 1)" "$(log_of "$1")"
    else
        record_failure "$1" 0 1
    fi
}

lint_done() { # NAME STATUS SECONDS
    background=$((background - 1))
    command_done "$@"
}

background_stage_done() { # NAME STATUS SECONDS: adds the results of a nested run of this script
    local log ok bad
    background=$((background - 1))
    log=$(log_of "$1")
    read -r ok bad < <(sed -nE '$s/^([0-9]+) passed, ([0-9]+) failed$/\1 \2/p' "$log")
    if [ "$2" -eq 0 ]; then
        record_pass "$1" "$ok" "$3"
    else
        record_failure "$1" "${ok:-0}" "${bad:-0}"
    fi
}

cmocka_done() { # NAME STATUS SECONDS
    local log ok
    log=$(log_of "$1")
    ok=$(grep -c '^\[       OK \]' "$log")
    mapfile -t -O ${#skipped[@]} skipped < <(sed -nE "s|^\[  SKIPPED \] ([a-z_0-9]+)$|\1: see $log|p" "$log" | sort -u)
    if [[ $2 -eq 0 && ($ok -gt 0 || -n $TEST_NAME) ]]; then
        record_pass "$1" "$ok" "$3"
    else # cmocka logs each failed test twice
        record_failure "$1" "$ok" "$(grep '^\[  FAILED  \] [a-z_0-9]*$' "$log" | sort -u | wc -l)"
    fi
}

node_done() { # FILE STATUS SECONDS
    local log ok bad
    log=$(log_of "$1")
    ok=$(sed -nE 's/^# pass ([0-9]+)$/\1/p' "$log" | tail -n 1)
    bad=$(sed -nE 's/^# fail ([0-9]+)$/\1/p' "$log" | tail -n 1)
    mapfile -t -O ${#skipped[@]} skipped < <(sed -nE '/test name does not match pattern/d
        s/^ *ok [0-9]+ - (.*) # SKIP (.*)$/\1: \2/p' "$log")
    if [ "$2" -eq 0 ] && [ -n "$ok" ]; then
        record_pass "$1" "$ok" "$3"
    else
        record_failure "$1" "${ok:-0}" "${bad:-0}"
    fi
}

# A successful validation does not count as a test, so a TEST_NAME that matches nothing remains an error.
openapi_done() { # NAME STATUS SECONDS
    if [ "$2" -eq 0 ]; then
        echo "  $1: $(tail -n 1 "$(log_of "$1")")"
    else
        record_failure "$1" 0 1
    fi
}

# Prints the CPU time of each stage, and the ten most expensive jobs. A background stage records its own jobs.
print_costs() {
    local costs
    costs=$(tail -n +$((earlier_times + 1)) "$logs/times.tsv" |
        awk -F '\t' '$5 !~ /^background:/ { sub(/\.test\.mjs/, "", $4); print $2 + $3, $4, $5 }')
    awk '{ cpu[$3] += $1 } END { for (stage in cpu) if (cpu[stage] >= 1) printf "CPU of %s: %d s\n", stage, cpu[stage] }' \
        <<<"$costs" | sort
    sort -rn <<<"$costs" | awk 'NR <= 10 && $1 >= 5 { printf "%s%s %d s", n++ ? ", " : "most CPU: ", $2, $1 }
        END { if (n) print "" }'
}

# ---- stages ----

# Lint and the simulation tests are CPU-bound, while the Node tests mostly wait. They can therefore run at the lowest
# priority alongside later stages. A process's priority counts only within its session, so that of the session is lowered
# too. Without root, the kernel accepts only ten such changes per second.
start_in_background() { # HANDLER NAME COMMAND…
    local renice="echo ${BACKGROUND_NICE:-19} 2>/dev/null >/proc/self/autogroup" priority=(chrt --idle 0)
    local lower="for _ in 1 2 3 4 5; do $renice && break; sleep 0.11; done; exec \"\$@\""
    [ -z "${BACKGROUND_NICE:-}" ] || priority=(nice -n "$BACKGROUND_NICE")
    start_job 1 "$1" "$2" 7200 env IN_BACKGROUND=1 sh -c "$lower" sh "${priority[@]}" "${@:3}"
    background=$((background + 1))
    echo "  running in the background"
}

# The file runs without `--test`, which would only add a parent process.
start_node_file() { # FILE [DEVICES]
    local namespace=(unshare --map-root-user --mount)
    [ "$EUID" -ne 0 ] && grep -q lib/mounts.mjs "$1" && "${namespace[@]}" true 2>/dev/null || namespace=()
    start_job "$NODE_JOBS" node_done "$1${2:+:$2}" "$FILE_SECONDS" env TRAFFIC_DIR="$logs/traffic" ${2:+"DEVICES=$2"} \
        "${namespace[@]}" node --require="$PWD"/tests/lib/{progress,traffic}.cjs --test-reporter=tap \
        ${TEST_NAME:+"--test-name-pattern=$TEST_NAME"} "$1"
}

run_selection() { # NAME[+NAME…]
    local files names
    IFS=+ read -ra names <<<"$1"
    files=$(node scripts/tiers.mjs "${names[@]}") || {
        echo "run-tests.sh: unknown stage: $1" >&2
        exit 2
    }
    # shellcheck disable=SC2086 # the paths have no spaces
    run_node_files $files
}

run_node_files() { # FILE…
    local file folders
    [ $# -gt 0 ] || return 0
    mapfile -t folders < <(printf '%s\n' "$@" | sed -E 'h; s|/[^/]*$||p; g; s|^([^/]*/[^/]*).*|\1|' | sort -u)
    scripts/npm-install.sh web tests/http "${folders[@]}" # tests/lib uses the packages of tests/http
    rm -rf "$logs/traffic"
    mkdir "$logs/traffic"
    for file in "$@"; do
        start_node_file "$file"
    done
    wait_for_jobs 0
    if [ -n "$(ls "$logs/traffic")" ]; then
        start_job 1 openapi_done openapi 300 node tests/lib/traffic_check.mjs "$logs/traffic"
    fi
}

# By default, only the files in which two devices must cooperate closely run with both values of DEVICES.
run_crypto() {
    local devices file kinds
    scripts/npm-install.sh web tests/http tests/client
    mkdir -p "$logs/traffic"
    for file in ${CRYPTO_FILES:-tests/client/agreement.test.mjs tests/client/encryption*.test.mjs}; do
        case "$file" in
        */encryption.* | *_missed.* | *_lying_server.*) kinds=(native mixed) ;;
        */agreement.* | *_faults.* | *_canary.*) kinds=(mixed) ;;
        *) kinds=(native) ;;
        esac
        for devices in ${CRYPTO_DEVICES:-${kinds[*]}}; do
            start_node_file "$file" "$devices"
        done
    done
}

start_program() { # SOURCE
    local name
    name=$(basename "$1" .c)
    [[ " ${UNIT_SKIP:-} " == *" $name "* ]] ||
        start_job "$TEST_JOBS" cmocka_done "$name" "${TEST_SECONDS:-300}" "$build/${1%.c}"
}

run_files() {
    local file node=()
    for file in $TEST_FILES; do
        if [[ $file == *.c ]]; then
            start_program "$file"
        else
            node+=("$file")
        fi
    done
    wait_for_jobs 0
    run_node_files "${node[@]}"
}

run_random() { # two processes with different seeds; the second one also deletes old messages and users (--keep)
    local first=${RANDOM_FIRST:-$(($(date +%s) % 1000000 * 1000))} options=(--seeds 100000000 --seconds "${RANDOM_SECONDS:-15}")
    local second=$((first + 500000000))
    [ -z "${RANDOM_SEEDS:-}" ] || options=(--seeds $(((RANDOM_SEEDS + 1) / 2)))
    options+=(${RANDOM_SHARDS:+--shards "$RANDOM_SHARDS"} ${RANDOM_REPLICAS:+--replicas "$RANDOM_REPLICAS"})
    echo "  random: seeds from $first and, with --keep, from $second; ${options[*]}"
    start_job 2 command_done random0 0 "$build/tests/random/random" --first "$first" "${options[@]}"
    start_job 2 command_done random1 0 "$build/tests/random/random" --first "$second" "${options[@]}" --keep
}

for stage in "$@"; do
    stage_start=$SECONDS
    echo "== $stage"
    case "$stage" in
    lint)
        read -ra steps <<<"${LINT_STEPS:-}"
        start_in_background lint_done lint scripts/lint.sh "${steps[@]}"
        ;;
    background:*)
        # Recording where memory was allocated takes a fifth of the time. A failure here repeats, with whole stacks, in a
        # run of its own.
        start_in_background background_stage_done "${stage#*:}" env TEST_SECONDS=3600 \
            ASAN_OPTIONS="$ASAN_OPTIONS:malloc_context_size=2" scripts/run-tests.sh "$build" "${stage#*:}"
        ;;
    unit | simulation)
        for t in $(find tests/"$stage" -name 'test_*.c' | sort); do
            start_program "$t"
        done
        ;;
    valgrind)
        for t in $VALGRIND_TESTS; do
            start_job "$TEST_JOBS" cmocka_done "valgrind-$t" 600 valgrind -q --error-exitcode=9 --leak-check=full \
                --errors-for-leak-kinds=definite "$(find "$build/tests/unit" -name "$t")"
        done
        ;;
    files) run_files ;;
    random) run_random ;;
    crypto) run_crypto ;;
    corpus) # replays the corpus of each fuzz target without fuzzing
        for t in tests/fuzz/fuzz_*.c; do
            t=${t##*/fuzz_}
            t=${t%.c}
            start_job "$TEST_JOBS" command_done "corpus-$t" "${TEST_SECONDS:-300}" \
                "$build/tests/fuzz/replay_$t" "tests/fuzz/corpus/$t"
        done
        ;;
    fuzz)
        targets=(tests/fuzz/fuzz_*.c)
        start_job 1 command_done fuzz $((120 + ${FUZZ_SECONDS:-7} * ${#targets[@]})) make -s fuzz-run
        ;;
    *) run_selection "$stage" ;;
    esac
    wait_for_jobs 0
    echo "   ($((SECONDS - stage_start)) s)"
done
wait_for_background
print_costs
echo "total: $SECONDS s"

[ ${#skipped[@]} -eq 0 ] || printf 'skipped: %s\n' "${skipped[@]}"
[ -z "$LEFT_OUT" ] || echo "$LEFT_OUT"
[ ${#failures[@]} -eq 0 ] || printf 'failed: %s\n' "${failures[@]}"
[[ -z $TEST_NAME || $((passed + failed + ${#skipped[@]})) -gt 0 ]] || echo "no test name matches \"$TEST_NAME\""
echo "$passed passed, $failed failed"
[ "$failed" -eq 0 ] && [ "$passed" -gt 0 ]
