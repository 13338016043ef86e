/*
 * take-ports LIST PROGRAM...
 *
 * Executes HAProxy with the listening sockets of port holders (see hold-port.c). Each line of LIST is `PORT SOCKET`, and
 * the variables HELD_PORT_IPV4 and HELD_PORT_IPV6, such as HELD_80_IPV4, get the descriptors. A holder that does not run is
 * skipped, so that it cannot keep the other ports from being served.
 *
 * Another process stops HAProxy whenever one of these holders starts, and s6 runs this again. If LIST exists, even empty,
 * HAProxy also gets the sockets of name holders (see take-names.c).
 */
#define _GNU_SOURCE
#include <err.h>
#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <sysexits.h>
#include <unistd.h>
#include "held-port.h"

#define POLL_MS 250
/* Requests in flight get this long, while new clients wait in the holders' queues. */
#define STOP_MS 5000
/* A link to restore-ports. HAProxy takes its name in logs from this path. */
#define RELOADER "/opt/rollcall/libexec/haproxy"

struct holder {
  struct sockaddr_un address;
  /* When its socket was created, which differs for each start; 0 if there is none. */
  long long started;
};

static long long start_time(const struct holder *holder) {
  struct stat status;
  if (stat(holder->address.sun_path, &status) != 0) return 0;
  return status.st_mtim.tv_sec * 1000000000LL + status.st_mtim.tv_nsec;
}

static void export_descriptor(const char *prefix, int port, const char *family, int fd) {
  char name[40], value[16];
  snprintf(name, sizeof name, "%s_%d_%s", prefix, port, family);
  snprintf(value, sizeof value, "%d", fd);
  if (fd < 0 || setenv(name, value, 1) != 0) err(EX_OSERR, "cannot set %s", name);
}

static void export_listener(int port, const char *family, int fd) {
  export_descriptor("HELD", port, family, fd);
  export_descriptor("SPARE_HELD", port, family, dup(fd));
}

/* HAProxy inherits the connection too, which tells the holder that it has a balancer. */
static void take(int port, const struct holder *holder) {
  const char *path = holder->address.sun_path;
  const int connection = socket(AF_UNIX, SOCK_STREAM, 0);
  if (connect(connection, (const struct sockaddr *)&holder->address, sizeof holder->address) != 0) {
    if (errno != ENOENT && errno != ECONNREFUSED) err(EX_NOPERM, "cannot reach the port holder at %s", path);
    warnx("the port holder at %s is not running; its port is served once it starts", path);
    close(connection);
    return;
  }
  int listeners[MAX_LISTENERS] = {-1, -1};
  if (receive_listeners(connection, listeners) == 0) errx(EX_PROTOCOL, "the port holder at %s sent no socket", path);
  export_listener(port, "IPV4", listeners[0]);
  if (listeners[1] >= 0) export_listener(port, "IPV6", listeners[1]);
}

/* Exits as soon as HAProxy does, which closes the other end of the pipe. */
static void pause_unless_exited(int pipe, int ms) {
  if (poll(&(struct pollfd){.fd = pipe}, 1, ms) > 0) _exit(0);
}

static const struct holder *until_one_starts(const struct holder *holders, size_t count, int pipe) {
  for (;; pause_unless_exited(pipe, POLL_MS))
    for (size_t i = 0; i < count; i++) {
      const long long started = start_time(&holders[i]);
      if (started != 0 && started != holders[i].started) return &holders[i];
    }
}

/* The watcher is a grandchild, because HAProxy does not exit before all its children have. */
static void stop_when_one_starts(const struct holder *holders, size_t count) {
  const pid_t haproxy = getpid();
  int ends[2], status;
  const pid_t child = pipe(ends) == 0 ? fork() : -1;
  if (child != 0) {
    if (child < 0 || waitpid(child, &status, 0) < 0 || status != 0) errx(EX_OSERR, "cannot watch the port holders");
    close(ends[0]);
    return;
  }
  const pid_t watcher = fork();
  if (watcher != 0) _exit(watcher < 0);
  close(ends[1]);
  const struct holder *started = until_one_starts(holders, count, ends[0]);
  warnx("the port holder at %s has started; restarting HAProxy", started->address.sun_path);
  kill(haproxy, SIGUSR1);
  pause_unless_exited(ends[0], STOP_MS);
  kill(haproxy, SIGTERM);
  _exit(0);
}

int main(int argc, char **argv) {
  if (argc < 3) errx(EX_USAGE, "usage: take-ports LIST PROGRAM...");
  FILE *list = fopen(argv[1], "re");
  if (!list && errno != ENOENT) err(EX_NOINPUT, "%s", argv[1]);
  struct holder *holders = NULL, next = {.address.sun_family = AF_UNIX};
  size_t count = 0;
  int port;
  while (list && fscanf(list, "%d %107s", &port, next.address.sun_path) == 2) {
    /* The time is read first, so a holder that starts in between is noticed. */
    next.started = start_time(&next);
    take(port, &next);
    holders = reallocarray(holders, count + 1, sizeof next);
    if (!holders) err(EX_OSERR, "cannot read %s", argv[1]);
    holders[count++] = next;
  }
  if (count > 0) stop_when_one_starts(holders, count);
  if (list) {
    if (setenv("HELD_PORTS_PROGRAM", argv[2], 1) != 0) err(EX_OSERR, "cannot set HELD_PORTS_PROGRAM");
    argv[2] = RELOADER;
  }
  execv(argv[2], argv + 2);
  err(EX_OSERR, "%s", argv[2]);
}
