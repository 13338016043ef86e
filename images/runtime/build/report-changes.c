/*
 * report-changes DIRECTORY|PID...: prints an empty line at its start, after an entry of one of the directories has
 * changed, and after one of the processes has exited. A shell script waits for those events with `read`.
 *
 * If the kernel cannot watch one of them, it prints a line five times a second instead.
 */
#define _GNU_SOURCE
#include <poll.h>
#include <stdlib.h>
#include <sys/inotify.h>
#include <sys/syscall.h>
#include <unistd.h>

#define EVENTS (IN_CREATE | IN_DELETE | IN_MOVED_TO | IN_CLOSE_WRITE)
#define FALLBACK_MS 200
/* A burst is reported once, and a new socket gets the time to listen. */
#define SETTLE_MS 50

int main(int count, char **words) {
  struct pollfd watched[count];
  int files = inotify_init1(IN_NONBLOCK), timeout = -1;
  watched[0] = (struct pollfd){.fd = files, .events = POLLIN};
  for (int at = 1; at < count; at++) {
    int is_directory = words[at][0] == '/';
    int result = is_directory ? inotify_add_watch(files, words[at], EVENTS) : syscall(SYS_pidfd_open, atoi(words[at]), 0);
    watched[at] = (struct pollfd){.fd = is_directory ? -1 : result, .events = POLLIN};
    if (result < 0) timeout = FALLBACK_MS;
  }
  char events[4096];
  while (write(STDOUT_FILENO, "\n", 1) == 1) {
    if (poll(watched, count, timeout) > 0) usleep(SETTLE_MS * 1000);
    while (read(files, events, sizeof events) > 0) continue;
  }
  return 1;
}
