"""Schemathesis hooks. They point requests at chats and users that exist, so that the requests get past not_found."""

import functools
import itertools
import os
import random
import re
from typing import Any

import requests
import schemathesis
from schemathesis.core.failures import AcceptedNegativeData

ID = re.compile(r"[A-Za-z0-9_.:-]{1,64}")
USER_ID = re.compile(r"[!-~]{1,255}")
# Replacements for empty values. seq 2 is the message that existing_ids sends.
USABLE = {"chat": "c", "seq": 2, "body": "hi", "reaction": "+1", "content_type": "text/plain", "size": 1}
METADATA = ("metadata", "metadata_patch", "if_metadata")
numbers = itertools.count()
dice = random.Random(1)

schemathesis.serializer.alias("application/x-ndjson", "text/plain")


def post(request: str, body: dict[str, Any]) -> Any:
    headers = {"Authorization": f"Bearer {os.environ['KEY']}"}
    response = requests.post(f"{os.environ['URL']}/v1/{request}", json=body, headers=headers, timeout=60)
    response.raise_for_status()
    return response.json()


@functools.cache
def existing_ids(request: str) -> dict[str, str]:
    """Each request type gets a chat and users of its own, because some delete them."""
    owner, member = f"owner-{request}", f"member-{request}"
    for user in owner, member:
        post("user.set", {"user": user, "name": user})
    chat = post("chat.create", {"as": owner, "client_msg_id": "create", "members": [member]})["chat"]
    post("send", {"as": owner, "client_msg_id": "send", "chat": chat, "body": "hi"})
    return {"chat": chat, "as": owner, "user": member, "to": member}


def simplify(case: schemathesis.Case) -> None:
    """Omits most optional fields of a valid body. Schemathesis tends to set them all, but many exclude each other."""
    parts = case.operation.definition.raw["requestBody"]["content"]["application/json"]["schema"]["allOf"]
    kept = {"as", "chat", "body"}.union(*(part.get("required", ()) for part in parts))
    case.body = {name: value for name, value in case.body.items() if name in kept or dice.random() < 0.2}
    case.body |= {name: value for name, value in USABLE.items() if name in case.body and not case.body[name]}


@schemathesis.hook
def before_call(_context: schemathesis.HookContext, case: schemathesis.Case, _options: dict[str, Any]) -> None:
    """Replaces only valid IDs, so that an invalid request stays invalid."""
    if isinstance(case.body, dict) and case.meta.generation.mode.is_positive and dice.random() < 0.5:
        simplify(case)
    fields = case.body if isinstance(case.body, dict) else case.query
    ids = existing_ids(case.path.removeprefix("/v1/")) | {"client_msg_id": f"m-{next(numbers)}"}
    for name, existing in ids.items():
        pattern = ID if name in ("chat", "client_msg_id") else USER_ID
        if isinstance(fields.get(name), str) and pattern.fullmatch(fields[name]):
            fields[name] = existing


def has_null(value: object) -> bool:
    if isinstance(value, list):
        return any(item is not None and has_null(item) for item in value)
    return any(map(has_null, value.values())) if isinstance(value, dict) else value is None


def has_empty_list_as_metadata(value: object) -> bool:
    if isinstance(value, dict):
        return any(item == [] if name in METADATA else has_empty_list_as_metadata(item) for name, item in value.items())
    return isinstance(value, list) and any(map(has_empty_list_as_metadata, value))


def has_php_value(case: schemathesis.Case) -> bool:
    """PHP writes 1 and 0 for a boolean in a query, and [] for an empty object."""
    parameters = case.operation.definition.raw.get("parameters", ())
    flags = ["strict", *(one["name"] for one in parameters if one.get("schema", {}).get("type") == "boolean")]
    return any(str(case.query.get(name)) in ("0", "1") for name in flags) or has_empty_list_as_metadata(case.body)


@schemathesis.hook
def filter_failure(
    _context: schemathesis.HookContext, failure: object, case: schemathesis.Case, _response: object
) -> bool:
    """Allows the five kinds of invalid request that the server accepts on purpose."""
    if not isinstance(failure, AcceptedNegativeData):
        return True
    # These requests read no credentials, and so ignore the user to act as.
    ignores_as = case.path in ("/v1/about", "/v1/connect") and re.search(r"\bas(_name)?\b", failure.message)
    # With a filter, a missing `query` counts as empty. It stays required, so that generated types keep their form.
    fields = case.body if isinstance(case.body, dict) else case.query
    omits_query = case.path == "/v1/search" and "query" not in fields
    # A request that needs no credential ignores this field, unless its type defines it.
    ignores_tenant = re.search(r"\btenant\b", failure.message)
    # null means that a field is omitted. If the document said so, every generated type would become nullable.
    return not (ignores_as or ignores_tenant or omits_query or has_null(case.body) or has_php_value(case))
