#!/usr/bin/env bash
# Installs Debian 13's Swift on Debian 12, which has no Swift 6, in a minimal Debian tree. deps.sh calls it as root.
#
# usage: swift-tree.sh TREE PACKAGE…
set -euo pipefail
# shellcheck source=/dev/null
. "$(dirname "$0")/lib/debian-tree.sh"

die() {
    echo "swift-tree.sh: $*" >&2
    exit 1
}

apt_get() {
    chroot "$tree" env DEBIAN_FRONTEND=noninteractive LC_ALL=C.UTF-8 TMPDIR=/tmp apt-get -y -qq -o Dpkg::Use-Pty=0 \
        -o Dpkg::Options::=--force-unsafe-io -o APT::Install-Recommends=false "$@" >/dev/null
}

[[ $# -gt 1 && $1 == /*/swift-tree ]] || die "usage: scripts/swift-tree.sh /FOLDER/swift-tree PACKAGE…"
tree=$1
rm -rf --one-file-system "$tree" # what an interrupted run has left
debian_tree_create "$tree" trixie
debian_tree_copy_settings "$tree"
apt_get update
apt_get install "${@:2}"
apt_get clean
touch "$tree/created"
