"""A backend around relay.py from docs/guides/python.md, for the page of the LLM guide."""

import asyncio
import os
import uuid

from fastapi import BackgroundTasks, FastAPI, Request
from fastapi.responses import FileResponse, PlainTextResponse
from relay import start_response

app = FastAPI()


async def payloads(prompt):
    """Pauses before a word while the file "pause-WORD" exists, and fails at the word "crash"."""
    for word in [*prompt.split(), *map(str, range(1, 121))]:
        while os.path.exists(f"pause-{word}"):
            await asyncio.sleep(0.01)
        assert word != "crash"
        await asyncio.sleep(0.001)
        yield {"type": "text", "text": f"{word} "}
    yield {"type": "done"}


@app.post("/ask")
async def ask(request: Request, tasks: BackgroundTasks):
    prompt = (await request.body()).decode()
    response_id = str(uuid.uuid4())
    await start_response(tasks, f"response.{response_id}", prompt, payloads(prompt))
    return PlainTextResponse(response_id)


@app.get("/")
def page():
    return FileResponse("index.html")
