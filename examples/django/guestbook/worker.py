"""Publishes new entries. A real app would check them for spam here."""

import signal
import threading

import django


def main():
    django.setup()
    from guestbook.models import Entry

    # A deploy sends SIGTERM, and waits for the current batch to finish.
    stopping = threading.Event()
    signal.signal(signal.SIGTERM, lambda *_: stopping.set())
    while not stopping.wait(1):
        Entry.objects.filter(is_published=False).update(is_published=True)


if __name__ == "__main__":
    main()
