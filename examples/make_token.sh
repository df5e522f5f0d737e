#!/bin/sh
# Prints a JWT for USER that expires in one hour.
# usage: examples/make_token.sh KEY_FILE USER
set -eu

base64url() {
    openssl base64 -A | tr '+/' '-_' | tr -d '='
}

key=$(cat "$1")
head=$(printf '{"alg":"HS256","typ":"JWT"}' | base64url)
# Without iat, a revoked user can never log in again. If date does not support %N, sed leaves whole seconds.
iat=$(date +%s.%N | sed 's/\.[^0-9]*$//')
claims=$(printf '{"sub":"%s","iat":%s,"exp":%d}' "$2" "$iat" "$((${iat%.*} + 3600))" | base64url)
signature=$(printf '%s.%s' "$head" "$claims" | openssl dgst -sha256 -hmac "$key" -binary | base64url)
echo "$head.$claims.$signature"
