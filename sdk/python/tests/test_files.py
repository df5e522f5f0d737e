def test_an_uploaded_file_can_be_attached(backend):
    attachment = backend.upload_file(b"hello", name="a.txt", to="bob", as_="ann")
    sent = backend.request("send", to="bob", as_="ann", attachments=[attachment])
    assert backend.request("history", chat=sent["chat"], as_="bob")["messages"][-1]["attachments"] == [attachment]
