#!/usr/bin/env bash
# Runs a command on a copy of this checkout in a Debian 13 tree, after `scripts/deps.sh test`. It needs root. The tree is
# created in build/debian13 from the mirror that apt uses, and later runs reuse it.
#
# usage: debian13.sh COMMAND…
set -euo pipefail
cd "$(dirname "$0")/.."
tree=$PWD/build/debian13

die() {
    echo "debian13.sh: $*" >&2
    exit 2
}

create_tree() {
    local mirror proxy=''
    # shellcheck disable=SC2016 # apt's own placeholder
    mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Created-By: Packages' 'Label: Debian' | sed -n 1p)
    [ -n "$mirror" ] || die "apt has no Debian mirror; run apt-get update"
    eval "$(apt-config shell proxy Acquire::http::Proxy)"
    mkdir -p "$tree"
    http_proxy=${proxy:-${http_proxy:-}} debootstrap --variant=minbase --include=ca-certificates,git trixie "$tree" "$mirror" >/dev/null
    printf '#!/bin/sh\nexit 101\n' | install -m 755 /dev/stdin "$tree/usr/sbin/policy-rc.d" # packages start no services
    touch "$tree/created"
}

# apt and npm in the tree use the host's name resolution, proxy and certificate authorities.
copy_settings() {
    cp /etc/hosts /etc/resolv.conf "$tree/etc/"
    apt-config dump Acquire::http Acquire::https >"$tree/etc/apt/apt.conf.d/90host"
    cp /etc/ssl/certs/ca-certificates.crt "$tree/etc/ssl/host.crt"
    printf 'registry=%s\ncafile=/etc/ssl/host.crt\n' "$(npm config get registry)" >"$tree/root/.npmrc"
}

# Runs in a private mount namespace, so no mount outlives the command. Unlike chroot, pivot_root lets the tests create
# namespaces of their own.
enter() { # TREE COMMAND…
    local dir programs=${XDG_CACHE_HOME:-$HOME/.cache}/parley # what deps.sh installed without apt
    mount --bind "$1" "$1"
    cd "$1"
    for dir in dev proc sys; do mount --rbind "/$dir" "$dir"; done
    [ ! -d "$programs" ] || mount --mkdir --bind -o ro "$programs" root/.cache/parley
    pivot_root . mnt
    cd /parley
    exec env -i HOME=/root LANG=C.UTF-8 PATH=/usr/local/bin:/usr/sbin:/usr/bin \
        sh -c 'umount -l /mnt && scripts/deps.sh test && exec "$@"' - "${@:2}"
}

[ $# -gt 0 ] || die "usage: scripts/debian13.sh COMMAND…"
[ "$(id -u)" -eq 0 ] || die "debootstrap needs root"
[ -e "$tree/created" ] || create_tree
copy_settings
rsync -a --no-owner --no-group --delete --exclude-from=.gitignore ./ "$tree/parley/"
exec unshare --mount --propagation private bash -euc "$(declare -f enter); enter \"\$@\"" - "$tree" "$@"
