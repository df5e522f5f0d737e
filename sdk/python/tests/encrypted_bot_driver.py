"""Runs an EncryptedBot for tests/sdk/python_encryption.test.mjs, which exchanges lines of JSON with it."""

import asyncio
import json
import sys

from parley_server import ParleyError
from parley_server.encryption import EncryptedBot


def write(**line):
    print(json.dumps(line), flush=True)


async def main(url, user, tokens, **options):
    def token():
        return tokens.pop(0) if len(tokens) > 1 else tokens[0]

    def on_event(event, detail):
        write(event=event, detail=detail)

    async with EncryptedBot(url, user, token, on_event=on_event, **options) as bot:
        messages = bot.messages()

        async def upload(text, **options):
            return await bot.upload_file(text.encode(), **options)

        async def download(message):
            return (await bot.download_file(message, message["attachments"][0])).decode()

        calls = {"next": lambda: anext(messages), "upload": upload, "download": download}
        write(result="open")
        while line := await asyncio.to_thread(sys.stdin.readline):
            name, arguments = json.loads(line)
            try:
                write(result=await (calls.get(name) or getattr(bot, name))(**arguments))
            except ParleyError as error:
                write(error={"name": error.name, "message": error.message})


try:
    asyncio.run(main(**json.loads(sys.argv[1])))
except ParleyError as error:
    write(error={"name": error.name, "message": error.message})
