#!/usr/bin/env bash
# Runs the `swift` on PATH, or else the one in the Debian 13 tree that `deps.sh swift` has created.
#
# usage: swift.sh ARGUMENT…                 runs `swift ARGUMENT…`
#        swift.sh exec PROGRAM ARGUMENT…    runs a program that it has built
set -euo pipefail
tree=${XDG_CACHE_HOME:-${HOME:-}/.cache}/parley/swift-tree

# Runs in a private mount namespace. Only the system's programs and libraries are replaced, so all paths stay valid.
enter() { # TREE ARGUMENT…
    mount --rbind /usr/local "$1/usr/local"
    mount --rbind /usr/src "$1/usr/src"
    mount --bind "$1/etc/alternatives" /etc/alternatives
    mount --rbind "$1/usr" /usr
    PATH=/usr/bin exec env -u CC -u CXX swift "${@:2}"
}

if command -v swift >/dev/null; then
    [ "${1:-}" != exec ] || exec "${@:2}"
    exec swift "$@"
elif [ ! -e "$tree/created" ]; then
    echo "swift.sh: Swift is not installed; run scripts/deps.sh swift" >&2
    exit 1
elif [ "${1:-}" = exec ]; then
    libraries=$tree/usr/lib/$HOSTTYPE-linux-gnu
    export SWIFT_BACKTRACE=enable=no # its helper program would load the host's libraries
    exec "$libraries"/ld-linux-*.so.? --library-path "$libraries:$tree/usr/libexec/swift/lib/swift/linux" "${@:2}"
fi
options=(--mount --propagation private)
[ "$EUID" -eq 0 ] || options+=(--map-root-user)
exec unshare "${options[@]}" bash -euc "$(declare -f enter); enter \"\$@\"" - "$tree" "$@"
