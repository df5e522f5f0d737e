#!/usr/bin/env bash
# Builds and lints sdk/crypto, the encryption library. Needs Cargo, which `scripts/deps.sh rust` installs on Debian.
# It must run in bash 3.2, which macOS has.
#
# usage: crypto.sh COMMAND
#   build     the library for this host, in build/crypto: libparley_crypto.so, .dylib, or parley_crypto.dll
#   lint      rustfmt and Clippy; with LINT_FIX, formats the sources
#   notices   the licenses of all linked crates, as build/crypto/THIRD-PARTY-NOTICES.txt
#   android   build/crypto/android/jniLibs/ABI/libparley_crypto.so; needs the NDK in ANDROID_NDK_HOME
#   aar       build/crypto/aar/parley-crypto-android-VERSION.aar and its POM, from the output of `android`; needs zip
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

case "$(uname -s)" in
Darwin) host_library=libparley_crypto.dylib ;;
MINGW* | MSYS* | CYGWIN*) host_library=parley_crypto.dll ;;
*) host_library=libparley_crypto.so ;;
esac

# On Linux, the library links the system's SQLite if that is installed. Otherwise Cargo compiles SQLite into it.
host_options=(--locked --quiet)
if [ "$(uname -s)" = Linux ] && pkg-config --atleast-version=3.34.1 sqlite3 2>/dev/null; then
    host_options+=(--no-default-features)
fi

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
    cargo build --release "${host_options[@]}"
    publish "$CARGO_TARGET_DIR/release/$host_library" "$out/$host_library"
}

# `cargo clippy` checks all dependencies, which is quicker than building them. If `build` has run, its output is used
# instead. Neither way links anything.
command_lint() {
    [ -z "${LINT_FIX:-}" ] || exec cargo fmt
    cargo fmt --check
    [ -e "$CARGO_TARGET_DIR/release/$host_library" ] || exec cargo clippy "${host_options[@]}" -- -D warnings
    RUSTC_WORKSPACE_WRAPPER=$(command -v clippy-driver) cargo rustc --release "${host_options[@]}" --crate-type rlib \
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

# Android would install a library for another processor, and fail only when the app loads it.
check_abi() { # LIBRARY ABI
    local machine header
    case "$2" in
    arm64-v8a) machine=b700 ;;
    armeabi-v7a) machine=2800 ;;
    x86_64) machine=3e00 ;;
    *) die "$2 is not a supported Android ABI" ;;
    esac
    header=$(od -An -v -tx1 -N20 "$1" | tr -d ' \n') # from the magic number to e_machine
    [[ $header == 7f454c46*$machine ]] || die "$1 is not an ELF library for $2"
}

# The AAR has no classes, so that Kotlin, Flutter and React Native apps can all use it. Gradle copies its assets into
# the app, which therefore ships the licenses.
command_aar() {
    local version library abi name content=$out/aar/content
    version=$(sed -n 's/^version = "\(.*\)"/\1/p' Cargo.toml)
    name=parley-crypto-android-$version
    command -v zip >/dev/null || die "zip is not installed"
    rm -rf "$out/aar"
    for library in "$out"/android/jniLibs/*/libparley_crypto.so; do
        [ -e "$library" ] || die "$out/android/jniLibs has no library; run \`scripts/crypto.sh android\` first"
        abi=$(basename "$(dirname "$library")")
        check_abi "$library" "$abi"
        publish "$library" "$content/jni/$abi/libparley_crypto.so"
    done
    [ -s "$out/android/THIRD-PARTY-NOTICES.txt" ] ||
        die "$out/android/THIRD-PARTY-NOTICES.txt is missing; \`scripts/crypto.sh android\` writes it"
    mkdir -p "$content/assets/parley_crypto"
    cp LICENSE "$out/android/THIRD-PARTY-NOTICES.txt" "$content/assets/parley_crypto/"
    sed "s/@API@/$ANDROID_API/" android/AndroidManifest.xml >"$content/AndroidManifest.xml"
    { printf 'PK\005\006' && head -c 18 /dev/zero; } >"$content/classes.jar" # an empty archive
    : >"$content/R.txt"
    (cd "$content" && zip -q -r -X -D "../$name.aar" .)
    rm -r "$content"
    sed "s/@VERSION@/$version/" android/pom.xml >"$out/aar/$name.pom"
}

# A static library needs no linker, so Linux can build it too. The app links it with the system's SQLite.
command_ios() {
    local target libraries=()
    for target in ${TARGETS:-aarch64-apple-ios aarch64-apple-ios-sim}; do
        IPHONEOS_DEPLOYMENT_TARGET=$IOS_VERSION cross "$target" --no-default-features --crate-type staticlib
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

declare -F "command_${1:-}" >/dev/null || die "usage: scripts/crypto.sh build|lint|notices|android|aar|ios"
[ "$1" = aar ] || command -v cargo >/dev/null ||
    die "Cargo is not installed; install Rust with rustup, or on Debian run scripts/deps.sh rust"
"command_$1"
