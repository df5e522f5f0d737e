import io
import json
import threading
from http.server import BaseHTTPRequestHandler, HTTPServer

import httpx
import pytest
from importer.exports import say, workspace

from parley_server.importer.files import Downloader
from parley_server.importer.model import Failure, File


@pytest.fixture
def file_host():
    paths = []

    class Handler(BaseHTTPRequestHandler):
        def do_GET(self):
            paths.append(self.path)
            self.send_response(404 if "gone" in self.path else 200)
            self.end_headers()
            self.wfile.write(b"content")

    with HTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, args=(0.01,)).start()
        yield f"127.0.0.1:{server.server_port}", paths
        server.shutdown()


def test_files_are_copied_only_on_request_and_tokens_are_removed(site, run, file_host, tmp_path):
    host, paths = file_host
    (tmp_path / "local").write_text("private")
    urls = [f"http://{host}/a?t=xoxe-1-SECRET", f"http://{host}/gone?t=xoxe-1-SECRET", (tmp_path / "local").as_uri()]
    files = [{"name": "a.txt", "mimetype": "text/plain", "size": 1, "url_private": url} for url in urls]
    export = workspace([say(1, "UC", f"<{urls[0]}&amp;x=1> xoxe-1-SECRET", files=files)])
    for options, reason, requested in (
        ([], "--files is not set", []),
        (["--files"], f"needs --file-host {host}", []),
        (["--files", "--file-host", host], "HTTP 404", ["/a", "/gone"]),
    ):
        run("slack", export, "--delete")
        result = run("slack", export, *options)
        assert reason in result.report
        assert paths == requested
        assert "SECRET" not in json.dumps([site.entries(), vars(result)])
    (text,) = site.texts()
    copy, link = text["attachments"]
    assert (text["body"], link["ref"]) == (f"http://{host}/a?x=1 [token]", f"http://{host}/gone")
    url = site.request("download", chat="slack:C1", seq=text["seq"], ref=copy["ref"], as_="UB")["url"]
    assert httpx.get(site.server.url + url).content == b"content"
    run("slack", export, *options)
    assert paths == requested


def download(*responses):
    """Downloads from a mock, and returns the URL and Authorization header of each request."""
    seen = []

    def respond(request):
        seen.append((str(request.url), request.headers.get("authorization")))
        return responses[len(seen) - 1]

    with httpx.Client(transport=httpx.MockTransport(respond)) as client:
        file = File("a.png", "https://files.slack.com/a?t=xoxe-1")
        Downloader(client, ["cdn.example"], "xoxb-2").download(file, io.BytesIO())
    return seen


def redirect(url):
    return httpx.Response(302, headers={"location": url})


def test_only_slack_receives_tokens():
    slack = ("https://files.slack.com/a?t=xoxe-1", "Bearer xoxb-2")
    seen = download(httpx.Response(503), redirect("https://cdn.example/a?t=xoxe-1"), httpx.Response(200))
    assert seen == [slack, slack, ("https://cdn.example/a", None)]


@pytest.mark.parametrize("url", ["https://files.slack.com.example/", "http://files.slack.com/", "file://cdn.example/a"])
def test_a_redirect_cannot_leave_the_allowed_hosts(url):
    with pytest.raises(Failure, match=r"--file-host|not a web address"):
        download(redirect(url))


def test_a_login_page_is_not_stored_as_the_file():
    with pytest.raises(Failure, match="login form"):
        download(httpx.Response(200, html="<form>"))
