"""The Django application of docs/guides/python.md. It has no login, so every visitor can read and change every note."""

import streamld
from django.conf import settings
from django.core.wsgi import get_wsgi_application
from django.http import HttpRequest, JsonResponse
from django.urls import path

client = streamld.Client("http://127.0.0.1:8080", timeout=3, retry_for=5)


def note(request: HttpRequest, note_id: int) -> JsonResponse:
    stream = f"note.{note_id}"
    try:
        if request.method == "POST":
            return JsonResponse({"version": client.publish(stream, request.POST["text"]).sequence})
        event = next(client.subscribe(stream, last=1, follow=False), None)
        return JsonResponse({"text": event.payload if event else ""})
    except streamld.StreamldError as error:
        return JsonResponse({"error": error.code}, status=503)


urlpatterns = [path("notes/<int:note_id>", note)]
settings.configure(ROOT_URLCONF=__name__, ALLOWED_HOSTS=["127.0.0.1"], SECRET_KEY="only for this example")
application = get_wsgi_application()
