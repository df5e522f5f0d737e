#!/usr/bin/env bash
# Builds and runs the container image in a chroot, without a container engine or an image registry. It needs root and
# Buildah, the builder that Podman uses. A minimal Debian tree from apt's mirror stands in for the base image. All
# layers are in build/image; delete it to start afresh.
#
# usage: image.sh build NAME [OPTION…]   builds packaging/Containerfile, with these options of `buildah build`
#        image.sh run NAME [OPTION…]     runs the image's default command, with these options of `buildah run`
set -euo pipefail
cd "$(dirname "$0")/.."
# shellcheck source=/dev/null
. scripts/lib/debian-tree.sh

dir=$PWD/build/image
base=docker.io/library/debian:12
# Each call has a private mount namespace, so no mount outlives it. /dev/shm has the size that the README asks for.
buildah=(unshare --mount --propagation private sh -ec 'mount -t tmpfs -o size=1g shm /dev/shm; exec "$@"' -
    buildah --root "$dir/storage" --runroot "$dir/run")
export BUILDAH_ISOLATION=chroot BUILDAH_FORMAT=docker

die() {
    echo "image.sh: $*" >&2
    exit 2
}

# Like Debian's own image, it has the security updates enabled, and dpkg does not sync.
create_base() {
    local tree=$dir/base container
    rm -rf --one-file-system "$tree"
    debian_tree_create "$tree" bookworm
    debian_tree_enable_security "$tree" bookworm
    debian_tree_copy_settings "$tree"
    echo force-unsafe-io >"$tree/etc/dpkg/dpkg.cfg.d/unsafe-io"
    debian_tree_npm_settings >"$tree/etc/npmrc"
    container=$("${buildah[@]}" from scratch)
    "${buildah[@]}" copy --quiet "$container" "$tree" /
    "${buildah[@]}" config --env PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin \
        --env NPM_CONFIG_GLOBALCONFIG=/etc/npmrc "$container"
    "${buildah[@]}" commit --quiet --rm "$container" "$base"
    rm -rf --one-file-system "$tree"
}

build() { # NAME [OPTION…]
    "${buildah[@]}" inspect --type image "$base" &>/dev/null || create_base
    exec "${buildah[@]}" build --layers --pull-never --tag "$1" --file packaging/Containerfile "${@:2}" .
}

# `buildah run` applies the image's user, directory, environment and volumes, but not its command. The container stays
# until the next run, for its logs.
run() { # NAME [OPTION…]
    local words format='{{with .Docker.Config}}{{range .Entrypoint}}{{println .}}{{end}}{{range .Cmd}}{{println .}}{{end}}{{end}}'
    "${buildah[@]}" rm "$1" &>/dev/null || true
    "${buildah[@]}" from --pull-never --name "$1" "$1" >/dev/null
    mapfile -t words < <("${buildah[@]}" inspect --format "$format" "$1")
    exec "${buildah[@]}" run "${@:2}" "$1" -- "${words[@]}"
}

[[ $# -gt 1 && $1 =~ ^(build|run)$ ]] || die "usage: scripts/image.sh build|run NAME [OPTION…]"
[ "$(id -u)" -eq 0 ] || die "a chroot needs root"
command -v buildah >/dev/null || die "Buildah is missing; run scripts/deps.sh long"
"$@"
