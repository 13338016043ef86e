from django.http import HttpResponse, JsonResponse
from django.urls import path

from .models import Entry


def home(request):
    if request.method == "POST":
        entry = Entry.objects.create(text=request.POST.get("text", ""))
        return JsonResponse({"id": entry.id}, status=201)
    latest = Entry.objects.filter(is_published=True).order_by("-id")[:10]
    return JsonResponse({"title": "Guestbook", "entries": [entry.text for entry in latest]})


def up(request):
    return HttpResponse("OK")


urlpatterns = [path("", home), path("up", up)]
