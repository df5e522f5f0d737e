"""A small backend for this and the previous release. tests/sdk/lib/backends.mjs runs it and checks it."""

import json
import sys

from parley_server import Backend, ParleyError, sign_token, verify_webhook

given = json.loads(sys.argv[1])
with Backend(given["url"], given["key"]) as backend:
    chat = backend.chat_create(members=["ann"], metadata={"kept": 1})["chat"]
    backend.chat_import(chat=chat, messages=[{"as": "former", "client_msg_id": "1", "ts_ms": 10**12, "body": "old"}])
    backend.chat_update(chat=chat, metadata_patch={"added": 2})
    backend.send(chat=chat, body="silent", silent=True)
    backend.stream(iter(["one ", {"metadata_patch": {"step": 2}}, "two"]), chat=chat)
    file = backend.upload_file(b"cat", name="cat.txt", chat=chat)
    seq = backend.send(chat=chat, body="file", attachments=[file])["seq"]
    result = {
        "chat": chat,
        "bodies": [one["body"] for one in backend.iter_history(chat=chat, limit=2) if one["kind"] == "text"],
        "file": backend.download_file(chat=chat, seq=seq, ref=file["ref"]).decode(),
        "token": sign_token(given["tokenKey"], "ann"),
        "event": verify_webhook(given["hookKey"], given["body"].encode(), given["headers"])["events"][0]["body"],
    }
    try:
        backend.send(chat="missing", body="lost")
    except ParleyError as error:
        result["error"] = error.name
print(json.dumps(result))
