#!/usr/bin/env bash
# Builds and lints sdk/crypto, the encryption library. Needs `scripts/deps.sh rust`.
#
# usage: crypto.sh COMMAND
#   build     the library for this host, as build/crypto/libparley_crypto.so
#   lint      rustfmt and Clippy; with LINT_FIX, formats the sources
#   notices   the licenses of all linked crates, as build/crypto/THIRD-PARTY-NOTICES.txt
#   android   build/crypto/android/jniLibs/ABI/libparley_crypto.so; needs the NDK in ANDROID_NDK_HOME
#   ios       build/crypto/ios/TARGET/libparley_crypto.a, and with Xcode also ParleyCrypto.xcframework
#
# CARGO_TARGET_DIR (build/cargo)   Cargo's own output
# TARGETS (all)                    the Rust targets that `android` or `ios` builds
set -euo pipefail
cd "$(dirname "$0")/.."
PATH=${XDG_CACHE_HOME:-${HOME:-}/.cache}/parley/rust/bin:$PATH
CARGO_TARGET_DIR=$(mkdir -p "${CARGO_TARGET_DIR:=build/cargo}" && cd "$CARGO_TARGET_DIR" && pwd)
export CARGO_TARGET_DIR
unset MAKEFLAGS MFLAGS # Cargo would warn that it cannot reach the job server of a calling make
out=$PWD/build/crypto
mkdir -p "$out"
cd sdk/crypto

ANDROID_API=24
IOS_VERSION=15.0

die() {
    echo "crypto.sh: $*" >&2
    exit 2
}

# The file is renamed, so that a process that has loaded the old one keeps running.
publish() { # FILE DESTINATION
    mkdir -p "$(dirname "$2")"
    cmp -s "$1" "$2" || { cp "$1" "$2.$$" && mv "$2.$$" "$2"; }
}

command_build() {
    cargo build --release --locked --quiet
    publish "$CARGO_TARGET_DIR/release/libparley_crypto.so" "$out/libparley_crypto.so"
}

# `cargo clippy` checks all dependencies, which is quicker than building them. If `build` has run, its output is used
# instead. Neither way links anything.
command_lint() {
    [ -z "${LINT_FIX:-}" ] || exec cargo fmt
    cargo fmt --check
    [ -e "$CARGO_TARGET_DIR/release/libparley_crypto.so" ] || exec cargo clippy --locked --quiet -- -D warnings
    RUSTC_WORKSPACE_WRAPPER=$(command -v clippy-driver) cargo rustc --release --locked --quiet --crate-type rlib \
        --config profile.release.package.parley-crypto.opt-level=0 -- -D warnings
}

command_notices() {
    node ../../scripts/crypto-notices.mjs >"$out/THIRD-PARTY-NOTICES.txt"
}

# Link-time optimization makes a phone's library smaller. The host's build omits it, because it slows down each edit.
# Without the target's standard library, as in conda-forge's Rust, that is built from the component rust-src.
cross() { # TARGET OPTION…
    local std=()
    if [ ! -d "$(rustc --print target-libdir --target "$1")" ]; then
        [ -d "$(rustc --print sysroot)/lib/rustlib/src/rust/library" ] ||
            die "the standard library for $1 is missing; run \`scripts/deps.sh rust-src\` or \`rustup target add $1\`"
        std=('-Zbuild-std=std,panic_unwind')
    fi
    CARGO_PROFILE_RELEASE_LTO=fat RUSTC_BOOTSTRAP=${std:+1} \
        cargo rustc --release --locked ${std[@]+"${std[@]}"} --target "$@"
}

command_android() {
    local tools target abi compiler
    tools=$(echo "${ANDROID_NDK_HOME:-}"/toolchains/llvm/prebuilt/*/bin)
    [ -x "$tools/llvm-ar" ] || die "set ANDROID_NDK_HOME to an NDK of release 27 or later"
    for target in ${TARGETS:-aarch64-linux-android armv7-linux-androideabi x86_64-linux-android}; do
        case "$target" in
        aarch64-linux-android) abi=arm64-v8a ;;
        armv7-linux-androideabi) abi=armeabi-v7a ;;
        x86_64-linux-android) abi=x86_64 ;;
        *) die "$target is not a supported Android target" ;;
        esac
        compiler=$tools/${target/armv7/armv7a}$ANDROID_API-clang
        # Android 15 requires segments that are aligned to 16 KB.
        TARGET_CC=$compiler TARGET_AR=$tools/llvm-ar cross "$target" --features bundled \
            --config "target.$target.linker='$compiler'" -- -C link-arg=-Wl,-z,max-page-size=16384
        publish "$CARGO_TARGET_DIR/$target/release/libparley_crypto.so" "$out/android/jniLibs/$abi/libparley_crypto.so"
    done
    command_notices
    cp "$out/THIRD-PARTY-NOTICES.txt" "$out/android/"
}

# A static library needs no linker, so Linux can build it too. The app links it with the system's SQLite.
command_ios() {
    local target libraries=()
    for target in ${TARGETS:-aarch64-apple-ios aarch64-apple-ios-sim}; do
        IPHONEOS_DEPLOYMENT_TARGET=$IOS_VERSION cross "$target" --crate-type staticlib
        publish "$CARGO_TARGET_DIR/$target/release/libparley_crypto.a" "$out/ios/$target/libparley_crypto.a"
        libraries+=(-library "$out/ios/$target/libparley_crypto.a" -headers "$PWD/include")
    done
    command_notices
    cp "$out/THIRD-PARTY-NOTICES.txt" "$out/ios/"
    if command -v xcodebuild >/dev/null; then
        rm -rf "$out/ios/ParleyCrypto.xcframework"
        xcodebuild -create-xcframework "${libraries[@]}" -output "$out/ios/ParleyCrypto.xcframework"
    else
        echo "crypto.sh: ParleyCrypto.xcframework was not created, because that needs Xcode" >&2
    fi
}

declare -F "command_${1:-}" >/dev/null || die "usage: scripts/crypto.sh build|lint|notices|android|ios"
command -v cargo >/dev/null || die "Rust is not installed; run scripts/deps.sh rust"
"command_$1"
