"""A WSGI app that occupies its worker for as long as a transfer takes."""
import time


def app(environ, start_response):
    path = environ["PATH_INFO"]
    if path in ("/download", "/chunked"):
        megabytes = int(environ["QUERY_STRING"])
        length = [("Content-Length", str(megabytes * 10**6))]
        start_response("200 OK", length if path == "/download" else [])
        return [bytes(10**6)] * megabytes
    if path == "/slow":
        time.sleep(3)
    size = len(environ["wsgi.input"].read())
    start_response("200 OK", [])
    return [str(size).encode()]
