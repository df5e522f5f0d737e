#!/usr/bin/env bash
# Runs `npm ci` in each directory whose lock file is newer than its installed packages. Directories without a lock file
# are skipped. Concurrent calls are safe.
# usage: npm-install.sh DIRECTORY…
set -euo pipefail
for dir in "$@"; do
    [ -f "$dir/package-lock.json" ] || continue
    (
        cd "$dir"
        flock 9
        [ node_modules/.package-lock.json -nt package-lock.json ] ||
            npm ci --no-audit --no-fund --ignore-scripts --prefer-offline --loglevel=error >/dev/null
    ) 9<"$dir/package-lock.json"
done
