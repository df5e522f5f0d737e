"""Sends undone.jsonl again, or copies chats or a tenant from a trial restore. See docs/operations/undo.md."""

import argparse
import os
import re
import sys
from pathlib import Path

from api import Api, Failure, Json, Rejected
from copy_chats import copy_chats
from copy_tenant import TenantCopy
from progress import Progress
from send_lines import send_lines
from undone import Journal, check_key_tenant, covers, read_lines, select_tenant


def parse_arguments() -> argparse.Namespace:
    common = argparse.ArgumentParser(add_help=False)
    common.add_argument("--to", required=True, metavar="URL", help="the cluster to change; its key is in PARLEY_KEY")
    common.add_argument("--tenant", help="the tenant to act in, if not `default`; `send` also takes a family")
    copying = argparse.ArgumentParser(add_help=False, parents=[common])
    copying.add_argument(
        "--from", dest="trial", required=True, metavar="URL", help="the trial restore; its key is in PARLEY_TRIAL_KEY"
    )
    parser = argparse.ArgumentParser(prog="undo", description=__doc__)
    commands = parser.add_subparsers(dest="command", required=True)
    send = commands.add_parser("send", parents=[common], help="send the lines of undone.jsonl to a cluster")
    send.add_argument("file", type=Path, metavar="FILE")
    copy = commands.add_parser("copy", parents=[copying], help="copy chats from a trial restore")
    copy.add_argument("chats", nargs="*", metavar="CHAT", help="the ID of a chat to copy")
    copy.add_argument("--list", type=Path, metavar="FILE", help="copy the chats in this file, one ID per line")
    copy.add_argument("--deleted", type=Path, metavar="FILE", help="copy the chats that this undone.jsonl deletes")
    copy.add_argument("--beside", action="store_true", help="copy a chat that still exists, under a new ID")
    tenant = commands.add_parser("tenant", parents=[copying], help="copy a whole tenant from a trial restore")
    tenant.add_argument("--into", required=True, metavar="NAME", help="the tenant to fill, which must be empty")
    tenant.add_argument("--progress", required=True, type=Path, metavar="FILE", help="records the finished steps")
    return parser.parse_args()


def key_in(variable: str) -> str:
    if key := os.environ.get(variable, "").strip():
        return key
    raise Failure(f"{variable} is not set; create a key with `parley key make`")


def send(arguments: argparse.Namespace) -> bool:
    lines = read_lines(arguments.file)
    tenant, key = select_tenant(lines, arguments.tenant), key_in("PARLEY_KEY")
    check_key_tenant(arguments.file, key, tenant)
    first = next((line["tenant"] for line in lines.values() if covers(tenant, line["tenant"])), tenant)
    api = Api(arguments.to, key, first)
    if tenant.endswith("*") and not api.tenant:
        raise Failure(f"--tenant {tenant} needs the key of that family")
    if lines:
        api.check_tenant(tenant)
    return send_lines(api, lines, tenant, Journal(arguments.file, api.url))


def deleted_chats(arguments: argparse.Namespace, trial: Api) -> list[str]:
    lines = read_lines(arguments.deleted)
    tenant, journal = select_tenant(lines, arguments.tenant), Journal(arguments.deleted, trial.url)
    check_key_tenant(arguments.deleted, key_in("PARLEY_TRIAL_KEY"), tenant)
    requests = [line for line in lines.values() if line["tenant"] == tenant and "type" in line]
    chats = [line["request"]["chat"] for line in requests if line["type"] == "chat.delete"]
    if unsent := [line for line in requests if line["type"] != "chat.delete" and not journal.has(line)]:
        print(f"warning: {describe_unsent(unsent)}", file=sys.stderr)
    return chats


def describe_unsent(lines: list[Json]) -> str:
    """A line does not say whether it was intended, and an erasure destroys in the trial what should be copied."""
    text = (
        f"the trial has not received {len(lines)} of the file's other requests. If any were intended, the copies may "
        "contain deleted messages, erased users or removed members. Never send a line of the mistake to the trial."
    )
    if erasures := sum(line["type"] == "user.erase" for line in lines):
        text += (
            f" The user.erase lines ({erasures}) would delete those users' messages there. If the tenant was erased "
            "by mistake, send nothing and run `undo tenant`, which also copies the profiles."
        )
    return text


def copy(arguments: argparse.Namespace) -> bool:
    if not (arguments.chats or arguments.list or arguments.deleted):
        raise Failure("name the chats to copy, or pass --list or --deleted")
    tenant = arguments.tenant or "default"
    if tenant.endswith("*"):
        raise Failure("chats are copied for one tenant at a time; pass its name as --tenant")
    trial = Api(arguments.trial, key_in("PARLEY_TRIAL_KEY"), tenant)
    live = Api(arguments.to, key_in("PARLEY_KEY"), tenant)
    if arguments.tenant:
        trial.check_tenant(tenant)
        live.check_tenant(tenant)
    if trial.url == live.url:
        raise Failure("--from and --to are the same cluster")
    chats = arguments.chats
    if arguments.list:
        chats += arguments.list.read_text("utf-8-sig").split()
    if arguments.deleted:
        chats += deleted_chats(arguments, trial)
    return copy_chats(trial, live, list(dict.fromkeys(chats)), beside=arguments.beside)


def copy_tenant(arguments: argparse.Namespace) -> bool:
    old, new = arguments.tenant or "default", arguments.into
    for name in (old, new):
        if not re.fullmatch("[a-z0-9-]{1,32}", name):
            raise Failure(f"'{name}' is not the name of one tenant, which has 1 to 32 characters of a-z 0-9 -")
    trial = Api(arguments.trial, key_in("PARLEY_TRIAL_KEY"), old)
    live = Api(arguments.to, key_in("PARLEY_KEY"), new)
    trial.check_tenant(old)
    live.check_tenant(new)
    if trial.url == live.url:
        raise Failure("--from and --to are the same cluster")
    progress = Progress(arguments.progress, f"{old} into {new} at {live.url}")
    return TenantCopy(trial, live, progress, keeps_name=old == new).run()


def main() -> int:
    arguments = parse_arguments()
    commands = {"send": send, "copy": copy, "tenant": copy_tenant}
    try:
        return 0 if commands[arguments.command](arguments) else 1
    except (Failure, Rejected, OSError, UnicodeError) as error:
        print(f"undo: {error}", file=sys.stderr)
        return 2
    except KeyboardInterrupt:
        print("undo: interrupted; repeat the command to continue", file=sys.stderr)
        return 130


sys.exit(main())
