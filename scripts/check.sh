#!/usr/bin/env bash
# Installs the test dependencies and runs `make check`. `scripts/check.sh long` runs `make check-long` instead.
set -euo pipefail
cd "$(dirname "$0")/.."
case "${1:-}" in
'') scripts/deps.sh test ;;
long) scripts/deps.sh long ;;
*)
    echo "usage: scripts/check.sh [long]" >&2
    exit 2
    ;;
esac
exec make check"${1:+-$1}"
