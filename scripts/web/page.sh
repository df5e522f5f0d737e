#!/usr/bin/env bash
# Builds the web app into build/web, from where edges serve it. It bundles web/app/ and web/client/ with the libraries
# pinned in web/app/package-lock.json. `make` runs this script. Only the first run needs the network.
set -euo pipefail
cd "$(dirname "$0")/../.."
packages=build/page
out=build/web
lock=web/app/package-lock.json

if ! cmp -s "$lock" "$packages/built.json"; then
    command -v npm >/dev/null || {
        echo "page.sh: cannot build the web app: npm is missing. Run scripts/deps.sh to install it; only the web app needs it." >&2
        exit 1
    }
    mkdir -p "$packages"
    cp web/app/package.json "$lock" "$packages/"
    npm ci --prefix "$packages" --ignore-scripts --no-audit --no-fund --prefer-offline --loglevel=error >/dev/null || {
        echo "page.sh: cannot build the web app: npm failed to install its libraries (see above). Only the web app needs them." >&2
        exit 1
    }
    cp "$lock" "$packages/built.json"
fi
scripts/npm-install.sh web # the libraries of @parley/client/encryption

new=$(mktemp -d build/web.XXXXXX)
trap 'rm -rf "$new"' EXIT
chmod 755 "$new"
mkdir -p "$new/lit/directives"
cp -R web/app web/client "$new/"
rm -r "$new"/client/{encryption/native,offline,react,react-native,server,ui} # these are only in the npm package
rm "$new"/app/package*.json "$new"/app/tsconfig*.json
mv "$new"/app/{index.html,icon.svg,manifest.webmanifest} "$new/" # browsers store these URLs, so they must not change
cp web/parley.js "$new/"
for file in lit-html directive directive-helpers directives/{guard,live,repeat}; do
    sed '/^\/\/# sourceMappingURL=/d' "$packages/node_modules/lit-html/$file.js" >"$new/lit/$file.js"
done
cp "$packages/node_modules/lit-html/LICENSE" "$new/lit/LICENSE.txt"

node scripts/web/page-libraries.mjs "$packages" "$new"
node scripts/web/page-elements.mjs "$packages" "$new"
node scripts/web/page-app.mjs "$packages" "$new"
rm -r "$new"/lit/{*.js,directives} "$new"/lib/{icons,styles}.js "$new"/client/view # the bundles contain them

# These large files load on demand, so the edge does not compress them at its start (edge/http/http_static.h).
gzip -9 --no-name --suffix +gzip "$new"/ui/*.js "$new"/client/encryption/{libraries,worker,device/*}.js
rm "$new"/client/storage/{file,pid_file}.js # for Node
find "$new"/{app,client} \( -name '*.d.ts' -o -name '*.md' -o -name 'node*.js' -o -name package.json \) -delete
find "$new/app" -name '*.css' -printf 'app/%P\n' | while read -r file; do
    grep -qF "$file" "$new/index.html" || rm "$new/$file" # lib/styles.js contains it
done
find "$new" -type d -empty -delete

node scripts/web/page-manifest.mjs "$new"

# Edges compare this version with their own (edge/http/http_app_version.h). No release serves a name that starts with +.
release=$(sed -n 's/.*define MESH_VERSION "\([^"+]*\).*/\1/p' mesh/version.h)
hash=$(cd "$new" && find . -type f -print0 | LC_ALL=C sort -z | xargs -0 sha256sum | sha256sum)
echo "$release+app.${hash:0:8}" >"$new/+version"

rm -rf "$out"
mv "$new" "$out"
trap - EXIT
