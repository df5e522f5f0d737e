#!/usr/bin/env bash
# Installs the packages that parley needs with apt, without prompts. cluster.sh and check.sh call it.
# Without apt or root, and for packages that apt lacks, it checks what is there and names what is missing.
#
# usage: deps.sh [GROUP…]
#   run            to build and run parley; the default, and part of every other group
#   check          for `scripts/check.sh` without arguments
#   test           for `make check`: the same, and all linters, reverse proxies and Prometheus; Node and Python from
#                  conda-forge if PATH lacks the required versions
#   dart, kotlin   the toolchain of that SDK, from conda-forge if PATH lacks it
#   swift          the same; on Debian 12, in a Debian 13 tree of 3 GB under ~/.cache/parley
#   python         the libraries and tools of the Python SDK, from PyPI, in ~/.cache/parley/python; Python itself
#                  from conda-forge if PATH lacks the version in sdk/python/.python-version
#   rust           Rust for the encryption library, from conda-forge if PATH lacks the required version
#   rust-src       the same, with the sources of its standard library, for builds for Android and iOS
#   phone          Node 26 from conda-forge if the installed one is older, for Expo, which bundles examples/phone
#   hermes         a JDK, Maven, clang and ICU, to run Android's Hermes in `make long-phone`
#   s3             SeaweedFS, without which the tests against a real S3 server are skipped
#   ci             for .ci/run: s3 and ccache
#   helm           Helm and a Kubernetes API server, for `make long-helm`
#   openapi        Go, a JDK, Maven and Schemathesis, for `make long-openapi`
#   docs           MkDocs, for `make docs`
#   long           all of the above, and the tools of `make check-long`
#   peers          for `make bench-peers`
#
# It starts no service, and leaves none enabled, apart from systemd and D-Bus, on which Chromium depends.
# If every package is installed already, it does nothing and does not need root.
set -euo pipefail

run_packages=(
    gcc make pkg-config                       # build
    dpkg-dev                                  # make deb
    libczmq-dev libzmq3-dev                   # node links
    libwebsockets-dev libwebsockets-evlib-uv  # WebSocket
    libuv1-dev                                # event loop
    libleveldb-dev                            # storage
    libisal-dev                               # checksums of stored data
    libraft-dev                               # consensus
    libprotobuf-c-dev protobuf-c-compiler     # wire format
    protobuf-compiler                         # protoc
    libllhttp-dev                             # HTTP parsing
    libjansson-dev                            # JSON parsing
    libsodium-dev                             # tokens, hashes
    libcurl4-openssl-dev libssl-dev           # push notifications, webhooks, S3, TLS
    libmicrohttpd-dev                         # admin port
    zlib1g-dev                                # compression of the web app and of cold storage
    libutf8proc-dev                           # Unicode normalization of passwords
    libedit-dev                               # line editing in `parley chat`
    ca-certificates curl                      # readiness and status checks
    tzdata                                    # time zones of quiet hours
)
runner_packages=(git procps time)
check_packages=(
    "${runner_packages[@]}"
    libcmocka-dev                              # unit tests
    chromium-headless-shell fonts-liberation   # browser tests
    strace iproute2 openssl                    # live tests
)
quick_lint_packages=(clang-format shellcheck)
test_packages=(
    "${check_packages[@]}" "${quick_lint_packages[@]}"
    g++ python3                                # examples, scripts/undo
    clang clang-tidy cppcheck libclang-rt-dev  # lint, fuzzing
    chromium                                   # browser tests of notifications
    nftables libfaketime                       # live tests
    nginx haproxy caddy                        # the proxies in docs/operations/tls-and-proxies.md
    nghttp2-server                             # third-party HTTP/2 server for the push tests
    prometheus                                 # monitoring/
)
long_packages=(
    valgrind llvm                              # llvm symbolizes the stack traces of the fuzzers
    debootstrap rsync                          # the tests in a bare Debian tree
    buildah                                    # builds the container image
    systemd                                    # `parley install`
    firefox-esr webkit2gtk-driver xvfb xauth locales # web app tests in Firefox and WebKit
)
peer_packages=(
    ejabberd erlang-p1-pgsql # the server that docs/internals/benchmarks.md compares parley with
)
swift_packages=(swiftlang swiftlang-dev libsqlite3-dev libcurl4-openssl-dev zlib1g-dev git)
raft_version=0.22.1
rust_version=1.100
node_version=26
backports_list=/etc/apt/sources.list.d/parley-backports.list
backports_pin=/etc/apt/preferences.d/parley-backports
service_policy=/usr/sbin/policy-rc.d
programs=${XDG_CACHE_HOME:-${HOME:-}/.cache}/parley # programs that Debian lacks; see toolchains.sh

die() {
    echo "deps.sh: $*" >&2
    exit 1
}

die_with_container_commands() { # LINE…
    die "$(printf '%s\n' "$@")
With Docker or Podman, you need no other packages. The first command runs parley, and the second its tests:
  docker build -t parley -f packaging/Containerfile . &&
      docker run --rm -it -p 127.0.0.1:8080:8080 parley serve --demo --data /data
  docker build -t parley-test --target test -f packaging/Containerfile . && docker run --rm --shm-size=1g parley-test"
}

probe() { # PACKAGE…: prints a line for each one whose contents are missing
    [ $# -eq 0 ] || "$(dirname "$0")/deps-probe.sh" "$@"
}

require_present() { # REASON PACKAGE…: their contents may have been installed in another way
    local absent
    absent=$(probe "${@:2}")
    [ -z "$absent" ] || die_with_container_commands "$1. Install these yourself, libraries with their headers:" "$absent"
}

has_apt() {
    command -v apt-get >/dev/null && command -v dpkg-query >/dev/null
}

installed() {
    dpkg-query -W -f '${db:Status-Abbrev}' "$1" 2>/dev/null | grep -qE '(^| )[ih]i' # h: on hold
}

as_root() {
    if [ "$(id -u)" -eq 0 ]; then
        "$@"
    else
        sudo "$@"
    fi
}

apt_get() {
    as_root env DEBIAN_FRONTEND=noninteractive NEEDRESTART_SUSPEND=1 \
        apt-get -y -qq -o Dpkg::Use-Pty=0 -o APT::Install-Recommends=false "$@" >/dev/null
}

available() { # PACKAGE…: prints those that apt has
    LC_ALL=C apt-cache policy "$@" 2>/dev/null |
        awk '/^[^ ]/ { sub(/:$/, ""); name = $0 } $1 == "Candidate:" && $2 != "(none)" { print name }'
}

choose() { # PACKAGE: prints it, or its substitute if apt lacks it
    local substitute=''
    case "$1" in
    libllhttp-dev) substitute=node-llhttp ;; # has the library's C source
    chromium-headless-shell) substitute=chromium ;;
    pkg-config) substitute=pkgconf ;;
    esac
    if [[ -n $substitute && -z $(available "$1") ]]; then echo "$substitute"; else echo "$1"; fi
}

# Debian 12 has libraft 0.15, which can lose acknowledged writes. The version that parley is tested with is in
# bookworm-backports. This function adds that suite, using the mirror that apt already has. The suite is pinned so that
# no other package is upgraded.
enable_backports() {
    local uri
    # shellcheck disable=SC2016 # apt's own placeholders
    uri=$(apt-get indextargets --format '$(REPO_URI) $(RELEASE)' 'Created-By: Packages' |
        awk '$2 == "bookworm" { print $1; exit }')
    [ -n "$uri" ] || return 1
    local keyring=/usr/share/keyrings/debian-archive-keyring.gpg
    printf 'deb [signed-by=%s] %s bookworm-backports main\n' "$keyring" "$uri" |
        as_root tee "$backports_list" >/dev/null
    printf 'Package: *\nPin: release n=bookworm-backports\nPin-Priority: 1\n' |
        as_root tee "$backports_pin" >/dev/null
    apt_get update || true
}

disable_backports() {
    as_root rm -f "$backports_list" "$backports_pin"
    apt_get update || true
}

raft_candidate() { # prints the source of a suitable libraft-dev (main or backports), or nothing
    apt-cache madison libraft-dev 2>/dev/null | awk -F'|' -v v="$raft_version" '
        { gsub(/ /, "", $2) } index($2, v) == 1 { print ($2 ~ /bpo/) ? "backports" : "main"; exit }'
}

install_raft() { # adds it to `unavailable` if apt lacks the right version
    local from
    from=$(raft_candidate)
    if [ -z "$from" ] && enable_backports; then
        from=$(raft_candidate)
        [ -n "$from" ] || disable_backports
    fi
    case "$from" in
    main) apt_get install libraft-dev ;;
    backports) apt_get install -t bookworm-backports libraft-dev ;;
    *) unavailable+=(libraft-dev) ;;
    esac
}

# Prints the links that start units at boot. systemd itself may arrive as a dependency, and must keep its own units.
enabled_units() {
    { find /etc/systemd/system -path '*.wants/*' ! -name 'systemd-*' ! -name 'getty@*' ! -name '*.target' 2>/dev/null || true; } | sort
}

# Keeps packages from starting their services, now or at boot, because another server may be using the same port. The
# tests start their own instances. Units that were enabled before stay enabled.
hold_services() {
    enabled_before=$(enabled_units)
    own_policy=''
    trap release_services EXIT
    [ ! -e "$service_policy" ] || return 0
    own_policy=1
    printf '#!/bin/sh\nexit 101\n' | as_root tee "$service_policy" >/dev/null
    as_root chmod 755 "$service_policy"
}

release_services() {
    local link
    for link in $(comm -13 <(echo "$enabled_before") <(enabled_units)); do
        as_root systemctl disable "${link##*/}" &>/dev/null || as_root rm -f "$link"
    done
    [ -z "$own_policy" ] || as_root rm -f "$service_policy"
}

conda_create() { # DIRECTORY PACKAGE[=VERSION] PROGRAM [PACKAGE…]: replaces the environment in DIRECTORY
    command -v micromamba >/dev/null ||
        die "${2/=/ } is missing, and Debian has no package for it. Put its program \`$3\` on PATH," \
            "or install micromamba, with which this script installs it from conda-forge."
    echo "deps.sh: installing $2 in $1"
    micromamba create -y -q -p "$1" -c conda-forge "${@:4}" "$2" >/dev/null ||
        die "micromamba could not install $2. Install it in another way, and put its program \`$3\` on PATH."
}

# Some scripts and tests prefer these environments to PATH, so one with another version must not stay.
remove_outdated() { # PACKAGE[=VERSION]
    local dir=$programs/${1%=*}
    [[ $1 == *=* && -d $dir/conda-meta ]] || return 0
    compgen -G "$dir/conda-meta/${1/=/-}.*" >/dev/null || rm -rf "$dir"
}

install_from_conda() { # PACKAGE[=VERSION] PROGRAM [ARGUMENT…]: an installed PROGRAM must succeed with the arguments
    local dir=$programs/${1%=*}
    remove_outdated "$1"
    command -v "$2" >/dev/null && { [ $# -eq 2 ] || "${@:2}" &>/dev/null; } && return
    [ -x "$dir/bin/$2" ] && return
    conda_create "$dir" "$1" "$2"
}

install_dart() {
    local dir=$programs/dart-sdk
    install_from_conda dart-sdk=3.12 dart
    # conda-forge's package omits the SDK's `version` file, which `dart analyze` and `dart pub` read.
    if [ -x "$dir/bin/dart" ] && [ ! -s "$dir/version" ]; then
        "$dir/bin/dart" --version | cut -d ' ' -f 4 >"$dir/version"
    fi
}

install_jdk() {
    if ! [[ $(mvn --version 2>/dev/null) =~ Maven\ 3\.[1-9][0-9].*Java\ version:\ (2[5-9]|[3-9][0-9]) ]]; then
        remove_outdated maven=3.10
        [ -x "$programs/maven/bin/mvn" ] || conda_create "$programs/maven" maven=3.10 mvn openjdk=25
    fi
}

has_rust() { # rust | rust-src: checks the toolchain on PATH
    [[ $(rustc --version 2>/dev/null) == "rustc $rust_version."* ]] || return
    cargo clippy --version &>/dev/null && cargo fmt --version &>/dev/null || return
    [[ $1 == rust || -d $(rustc --print sysroot)/lib/rustlib/src/rust/library ]]
}

# A later version does not count, because Clippy's findings depend on the version.
install_rust() { # rust | rust-src
    local dir=$programs/rust action=create components=clippy,rustfmt
    [ "$1" = rust ] || components+=,rust-src
    local advice="Put it on PATH, for example with \`rustup toolchain install $rust_version -c $components\` and"
    advice+=" \`rustup default $rust_version\`"
    remove_outdated "rust=$rust_version"
    ! compgen -G "$dir/conda-meta/$1-$rust_version.*" >/dev/null || return 0
    if [ -d "$dir/conda-meta" ]; then
        action=install # crypto.sh prefers this environment to PATH
    elif has_rust "$1"; then
        return
    fi
    command -v micromamba >/dev/null ||
        die "$1 $rust_version is missing, and Debian has no package for it. $advice," \
            "or install micromamba, with which this script installs it from conda-forge."
    echo "deps.sh: installing $1=$rust_version in $dir"
    micromamba "$action" -y -q -p "$dir" -c conda-forge "rust=$rust_version" "$1=$rust_version" >/dev/null ||
        die "micromamba could not install $1=$rust_version. $advice."
}

install_node() {
    install_from_conda "nodejs=$node_version" node -e "process.exit(+(parseInt(process.versions.node) < $node_version))"
}

python_version() {
    cat "$(dirname "$0")/../sdk/python/.python-version"
}

install_interpreter() { # sets `python` to the required version of Python
    python=python$(python_version)
    ! "$python" -c 'import ensurepip, venv' &>/dev/null || return 0
    [ -x "$programs/cpython/bin/$python" ] || conda_create "$programs/cpython" "python=$(python_version)" "$python"
    python=$programs/cpython/bin/$python
}

create_venv() { # DIRECTORY: keeps an environment that has the required version of Python
    [[ -x $1/bin/pip && $("$1/bin/python" --version 2>/dev/null) == "Python $(python_version)."* ]] && return
    install_interpreter
    "$python" -m venv --clear "$1" || die "$python could not create an environment in $1"
}

# Installs the SDK's dependencies without the SDK itself, so that several checkouts can share the environment.
install_python() {
    local dir=$programs/python wanted
    create_venv "$dir"
    wanted=$("$dir/bin/python" -c 'import sys, tomllib
project = tomllib.load(sys.stdin.buffer)["project"]
print(*project["dependencies"], *project["optional-dependencies"]["dev"], sep="\n")' \
        <"$(dirname "$0")/../sdk/python/pyproject.toml")
    [ "$wanted" != "$(cat "$dir/installed.txt" 2>/dev/null)" ] || return 0
    echo "deps.sh: installing Python packages in $dir"
    "$dir/bin/pip" install -q --disable-pip-version-check -r /dev/stdin <<<"$wanted" ||
        die "pip could not install the packages in sdk/python/pyproject.toml"
    echo "$wanted" >"$dir/installed.txt"
}

# Hypothesis is pinned too, because its version determines which requests a seed generates.
install_schemathesis() {
    local dir=$programs/schemathesis
    create_venv "$dir"
    "$dir/bin/pip" install -q --disable-pip-version-check schemathesis==4.32.5 hypothesis==6.187.2 ||
        die "pip could not install Schemathesis"
}

add_swift() {
    want+=("${runner_packages[@]}")
    if command -v swift >/dev/null; then
        want+=(libsqlite3-dev)
    elif ! grep -q '^VERSION_ID="12"' /etc/os-release; then
        want+=("${swift_packages[@]}")
    elif [ ! -e "$programs/swift-tree/created" ]; then
        echo "deps.sh: installing Swift in $programs/swift-tree, which takes several minutes"
        mkdir -p "$programs"
        apt_get update
        apt_get install --no-remove debootstrap
        as_root "$(dirname "$0")/swift-tree.sh" "$programs/swift-tree" "${swift_packages[@]}"
    fi
}

add_groups() { # GROUP…: adds their Debian packages to `want`, and installs their other programs
    local group
    for group in "$@"; do
        case "$group" in
        run) ;;
        check)
            want+=("${check_packages[@]}")
            # The Makefile runs the linters only on Debian 12.
            ! grep -qs '^VERSION_ID="12"' /etc/os-release || want+=("${quick_lint_packages[@]}")
            ;;
        test)
            want+=("${test_packages[@]}")
            install_node
            install_interpreter # for the examples
            ;;
        dart)
            want+=("${runner_packages[@]}" libsqlite3-0)
            install_dart
            ;;
        kotlin)
            want+=("${runner_packages[@]}")
            install_jdk
            ;;
        swift) add_swift ;;
        python)
            want+=("${runner_packages[@]}")
            with_python=1
            ;;
        rust)
            want+=("${runner_packages[@]}" libsqlite3-dev sqlite3 zip unzip)
            install_rust rust
            ;;
        rust-src)
            add_groups rust
            install_rust rust-src
            ;;
        phone)
            want+=("${runner_packages[@]}")
            install_node
            ;;
        hermes)
            add_groups phone kotlin # for the JDK and Maven
            want+=(clang libc++-dev libicu4j-java unzip)
            ;;
        s3) install_from_conda seaweedfs weed ;;
        ci)
            add_groups s3
            want+=(ccache)
            ;;
        helm)
            want+=(iproute2 openssl)
            install_from_conda kubernetes-helm helm
            install_from_conda kubernetes-client kubectl
            install_from_conda kubernetes-server kube-apiserver
            install_from_conda etcd etcd
            ;;
        openapi)
            add_groups kotlin # for the JDK and Maven, which downloads the generator
            want+=(iproute2)
            install_from_conda go=1.27 go list uuid # Go 1.27 added this package
            with_schemathesis=1
            ;;
        docs) want+=(mkdocs mkdocs-material python3-pymdownx) ;;
        long)
            add_groups test dart kotlin swift python rust hermes ci helm openapi docs
            want+=("${long_packages[@]}")
            install_from_conda geckodriver geckodriver # drives Firefox
            ;;
        peers)
            want+=("${peer_packages[@]}")
            # Any PostgreSQL version will do. The package `postgresql` could add a second one to the existing service.
            installed 'postgresql-[0-9][0-9]' || want+=(postgresql)
            ;;
        *)
            echo "usage: scripts/deps.sh [run|check|test|dart|kotlin|swift|python|rust|rust-src|phone|hermes|s3|ci|helm|openapi|docs|long|peers]…" >&2
            exit 2
            ;;
        esac
    done
}

find_missing() { # sets `missing` to the packages in `want` that are not installed
    local package
    missing=()
    for package in "${want[@]}"; do
        if [ "$package" = libraft-dev ]; then
            installed "$package" && [[ $(dpkg-query -W -f '${Version}' "$package") == "$raft_version"* ]] ||
                missing+=("$package")
        elif ! installed "$package"; then
            package=$(choose "$package")
            installed "$package" || [[ " ${missing[*]} " == *" $package "* ]] || missing+=("$package")
        fi
    done
}

# Succeeds if apt has none of the packages in `missing`, and all of them were installed in another way.
installed_without_apt() {
    local package
    [ -n "$(apt-get indextargets)" ] || return 1 # apt has no lists yet
    for package in $(available "${missing[@]}"); do
        [[ $package == libraft-dev && -z $(raft_candidate) ]] || return 1
    done
    [ -z "$(probe "${missing[@]}" 2>&1)" ]
}

install_missing() {
    local package offered libraries=() others=() unavailable=()
    echo "deps.sh: updating apt's package lists"
    apt_get update
    find_missing # the choice of substitutes depends on those lists
    offered=$(available "${missing[@]}")
    echo "deps.sh: installing ${missing[*]}"
    hold_services
    for package in "${missing[@]}"; do
        if [ "$package" = libraft-dev ]; then
            install_raft
        elif ! grep -qxF "$package" <<<"$offered"; then
            unavailable+=("$package")
        elif [[ $package == lib* ]]; then
            libraries+=("$package")
        else
            others+=("$package")
        fi
    done
    # A server must not replace one that is installed. A library may: libcurl4-openssl-dev replaces libcurl4-gnutls-dev.
    [ -z "${libraries[*]}" ] || apt_get install "${libraries[@]}"
    [ -z "${others[*]}" ] || apt_get install --no-remove "${others[@]}"
    require_present "apt lacks some packages" "${unavailable[@]}"
}

install_packages() {
    if ! has_apt; then
        require_present "this system has no apt" "${want[@]}"
        return
    fi
    find_missing
    if [ -z "${missing[*]}" ] || installed_without_apt; then
        return
    fi
    if as_root true 2>/dev/null; then
        install_missing
    else
        require_present "apt needs root or sudo" "${missing[@]}"
    fi
}

[[ $OSTYPE == linux* ]] || die_with_container_commands "the server builds only on Linux."
want=("${run_packages[@]}") with_python='' with_schemathesis=''
# npm installs the libraries of the web app, the lint tools and the test dependencies.
command -v node >/dev/null && command -v npm >/dev/null || want+=(nodejs npm)
add_groups "$@"
install_packages
[ -z "$with_python" ] || install_python
[ -z "$with_schemathesis" ] || install_schemathesis
