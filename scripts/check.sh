#!/usr/bin/env bash
# Installs what the tests need, and runs them.
#   check.sh              lints and tests the server, the JavaScript SDK and the web app, with Debian and npm packages
#   check.sh sdk [NAME]   lints and tests the phone and Python SDKs and their encryption library, or one of them;
#                         a missing toolchain is an error
#   check.sh long         runs the slow checks
# The first two build without sanitizers, unless SANITIZE=1 is set. The first leaves out the slowest tests and
# linters, unless SLOW=1 is set. CI sets both.
set -euo pipefail
cd "$(dirname "$0")/.."
mode=plain
[ "${SANITIZE:-}" != 1 ] || mode=asan
case "$*" in
'')
    scripts/deps.sh test
    SLOW=${SLOW:-0} exec make check MODE=$mode
    ;;
sdk | 'sdk dart' | 'sdk kotlin' | 'sdk swift' | 'sdk python' | 'sdk crypto')
    read -ra sdks <<<"${2:-dart kotlin swift python crypto}"
    scripts/deps.sh rust "${sdks[@]/crypto/rust}" # each SDK has an optional package for encryption
    exec make check-sdk MODE=$mode SDKS="${sdks[*]}"
    ;;
long)
    scripts/deps.sh long
    exec make check-long
    ;;
*)
    echo "usage: scripts/check.sh [sdk [dart|kotlin|swift|python|crypto] | long]" >&2
    exit 2
    ;;
esac
