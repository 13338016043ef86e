async def app(scope, receive, send):
    """Responds with the protocol and the client address that uvicorn has determined."""
    await send({"type": "http.response.start", "status": 200})
    await send({"type": "http.response.body", "body": f"{scope['scheme']} {scope['client'][0]}".encode()})
