# shellcheck shell=bash
# Minimal Debian trees, for debian.sh, image.sh and swift-tree.sh. The caller is root and defines `die`.

# Creates the tree from the mirror that apt uses. debootstrap's mounts stay in a namespace, even if it is killed.
debian_tree_create() { # TREE SUITE [DEBOOTSTRAP_OPTION…]
    local mirror proxy=''
    # shellcheck disable=SC2016 # apt's own placeholder
    mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Created-By: Packages' 'Label: Debian' | sed -n 1p)
    [ -n "$mirror" ] || die "apt has no Debian mirror; run apt-get update"
    eval "$(apt-config shell proxy Acquire::http::Proxy)"
    mkdir -p "$1/etc/ssl"
    http_proxy=${proxy:-${http_proxy:-}} unshare --mount --propagation private \
        debootstrap --variant=minbase "${@:3}" "$2" "$1" "$mirror" >/dev/null
}

# apt in the tree uses the host's name resolution, proxy and expiry policy, which a snapshot mirror may need.
# The host's certificate authorities are in host.crt.
debian_tree_copy_settings() { # TREE
    cp /etc/hosts /etc/resolv.conf "$1/etc/"
    apt-config dump Acquire::http Acquire::https Acquire::Check-Valid-Until >"$1/etc/apt/apt.conf.d/90host"
    cp /etc/ssl/certs/ca-certificates.crt "$1/etc/ssl/host.crt"
}

# Debian's installer and container images enable the security updates, but debootstrap does not. Without them, Debian 12
# has Chromium 150, which can garbage collect the result of `page.evaluate`. Playwright reports that as a navigation.
debian_tree_enable_security() { # TREE SUITE
    local mirror
    # shellcheck disable=SC2016 # apt's own placeholder
    mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Created-By: Packages' 'Label: Debian-Security' | sed -n 1p)
    [ -n "$mirror" ] || die "apt has no mirror of Debian's security updates; enable them and run apt-get update"
    echo "deb $mirror $2-security main" >"$1/etc/apt/sources.list.d/security.list"
}

# Prints an npmrc with the host's registry and certificate authorities.
debian_tree_npm_settings() {
    printf 'registry=%s\ncafile=/etc/ssl/host.crt\n' "$(npm config get registry)"
}
