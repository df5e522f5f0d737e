#!/usr/bin/env bash
# Unpacks Flutter, with its Dart SDK and libraries, for `make long-flutter`. Only Debian unstable has it, so this script
# reads that suite from the host's Debian mirror, with package lists of its own. It installs nothing, and does not need
# root. Delete DIR to get a newer Flutter.
#
# usage: flutter-root.sh DIR
set -euo pipefail

die() {
    echo "flutter-root.sh: $*" >&2
    exit 2
}

[[ $# -eq 1 && $1 == /*/flutter ]] || die "usage: scripts/flutter-root.sh /FOLDER/flutter"
dir=$1
packages=(flutter flutter-test flutter-tester flutter-patched-sdk flutter-engine-tools dart-sdk fonts-roboto-unhinted)
[ "${packages[*]}" != "$(cat "$dir/unpacked.txt" 2>/dev/null)" ] || exit 0

# shellcheck disable=SC2016 # apt's own placeholder
mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Created-By: Packages' 'Label: Debian' | sed -n 1p)
[ -n "$mirror" ] || die "apt has no Debian mirror; run apt-get update"

echo "flutter-root.sh: unpacking packages in $dir"
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
chmod 755 "$scratch" # under root, apt downloads as another user
mkdir -p "$scratch"/{lists,archives}/partial "$scratch/none"
echo "deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] $mirror unstable main" >"$scratch/sources.list"
# The host's hooks would refresh its own caches.
printf '#clear %s;\n' APT::Update Acquire::IndexTargets::deb::DEP-11 >"$scratch/apt.conf"
apt=(apt-get -y -qq -o APT::Install-Recommends=false -o Debug::NoLocking=true -o Acquire::Languages=none
    -o "Dir::State=$scratch" -o Dir::State::status=/dev/null -o "Dir::Cache=$scratch"
    -o "Dir::Etc::SourceList=$scratch/sources.list" -o "Dir::Etc::SourceParts=$scratch/none"
    -o Dir::Etc::Preferences=/dev/null -o "Dir::Etc::PreferencesParts=$scratch/none" -c "$scratch/apt.conf")
"${apt[@]}" update
"${apt[@]}" install --download-only "${packages[@]}"

rm -rf "$dir"
mkdir -p "$dir"
for package in "$scratch"/archives/*.deb; do
    dpkg-deb --fsys-tarfile "$package" | tar -x --keep-directory-symlink -C "$dir"
done
echo "${packages[*]}" >"$dir/unpacked.txt"
