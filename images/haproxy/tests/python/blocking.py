"""The same app as blocking/app.js, for ASGI."""
import asyncio
import os
import socket
import time


async def app(scope, receive, send):
    if scope["path"] == "/block":
        open("/tmp/blocked", "w").close()
        while os.path.exists("/tmp/blocked"):
            time.sleep(0.02)
    if scope["path"] == "/slow":
        await asyncio.sleep(4)
    await send({"type": "http.response.start", "status": 200})
    await send({"type": "http.response.body", "body": socket.gethostname().encode()})
