"""The option --tenant."""

from importer.conftest import Site
from importer.exports import say, workspace

from parley_server.importer.target import RIGHTS

EXPORT = workspace([say(0, "UA", "hello", reactions=[{"name": "+1", "users": ["UB"], "count": 1}])])


def test_an_import_reaches_only_the_named_tenant(start_site, run):
    site = start_site(CLUSTER_TENANTS="default org-*")
    assert "the API key is for default" in run("slack", EXPORT, "--tenant", "org-1", status=1).err
    key = site.server.command("key", "make", "family", "--rights", RIGHTS, "--tenant", "org-*")
    assert "--tenant" in run("slack", EXPORT, "--key", key, status=1).err
    run("slack", EXPORT, "--key", key, "--tenant", "org-1")
    with Site(site.server.url, key) as family:
        (message,) = family.tenant("org-1").texts()
        assert (message["body"], len(message["reactions"])) == ("hello", 1)
    assert site.snapshot() == {}
