async def app(scope, receive, send):
    """Never responds, and logs when the client has left."""
    url = f"{scope['path']}?{scope['query_string'].decode()}"
    print("waiting", url, flush=True)
    while (await receive())["type"] != "http.disconnect":
        pass
    print("left", url, flush=True)
