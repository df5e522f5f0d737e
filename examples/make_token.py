# Prints a JWT for USER that expires in one hour.
# usage: python3 examples/make_token.py KEY_FILE USER [NAME]
import base64
import hashlib
import hmac
import json
import sys
import time


def encode(data):
    return base64.urlsafe_b64encode(data).rstrip(b"=")


def make_token(key, user, name=None):
    iat = time.time()  # without it, a revoked user can never log in again
    claims = {"sub": user, "iat": iat, "exp": int(iat) + 3600}
    if name:
        claims["name"] = name
    signed = encode(b'{"alg":"HS256","typ":"JWT"}') + b"." + encode(json.dumps(claims).encode())
    signature = hmac.new(key, signed, hashlib.sha256).digest()
    return (signed + b"." + encode(signature)).decode()


if __name__ == "__main__":
    with open(sys.argv[1], "rb") as file:
        print(make_token(file.read().strip(), *sys.argv[2:]))
