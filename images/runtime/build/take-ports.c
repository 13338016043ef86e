/*
 * Takes the sockets of port holders. The master keeps them for as long as their holder runs, so a reload does not depend on
 * that holder's response. HAProxy only gets copies, because a reload that fails closes all the sockets that it knows.
 */
#define _GNU_SOURCE
#include <err.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/file.h>
#include <unistd.h>
#include "take-sockets.h"

#define OUTDATED_LOCKS "HELD_OUTDATED_LOCKS"
/* Set if a holder that may be running has not passed its sockets. The handler then does not report ready. */
#define MISSED "HELD_MISSED"

/* The variable KEPT_PREFIX carries this from one reload to the next. */
struct kept {
  /* It shows the holder that it has a balancer. */
  int connection;
  int listeners[MAX_LISTENERS];
  /* It shows a gateway that this HAProxy still accepts from the holder; -1 if there is none. */
  int lock;
  struct sockaddr_un holder;
};

static const char *variable_of(const char *prefix) {
  static char name[40];
  snprintf(name, sizeof name, "KEPT_%s", prefix);
  return name;
}

static bool find_kept(const char *prefix, struct kept *kept) {
  const char *value = getenv(variable_of(prefix));
  return value && sscanf(value, "holder:%d %d %d %d %107s", &kept->connection, &kept->listeners[0], &kept->listeners[1],
                         &kept->lock, kept->holder.sun_path) == 5;
}

static bool is_current(const char *prefix, const struct kept *kept, const struct wanted *list, size_t count) {
  const bool has_exited = poll(&(struct pollfd){.fd = kept->connection, .events = POLLIN}, 1, 0) > 0;
  for (size_t i = 0; i < count; i++)
    if (strcmp(list[i].prefix, prefix) == 0) return !has_exited && strcmp(list[i].holder.sun_path, kept->holder.sun_path) == 0;
  return false;
}

static int lock(const struct wanted *wanted) {
  if (strstr(wanted->prefix, "HELD_") != wanted->prefix) return -1;
  char path[sizeof wanted->holder.sun_path + sizeof ".lock"];
  snprintf(path, sizeof path, "%s.lock", wanted->holder.sun_path);
  const int fd = open(path, O_RDONLY | O_CREAT, 0644);
  flock(fd, LOCK_SH | LOCK_NB);
  return fd;
}

/* The previous worker accepts until the next one runs. */
static void unlock_later(int fd) {
  const char *others = getenv(OUTDATED_LOCKS);
  char *all;
  if (fd >= 0 && asprintf(&all, "%d %s", fd, others ? others : "") > 0) setenv(OUTDATED_LOCKS, all, 1);
}

void unlock_outdated(void) {
  int fd, length;
  for (const char *rest = getenv(OUTDATED_LOCKS); rest && sscanf(rest, "%d%n", &fd, &length) == 1; rest += length) {
    /* Closing is not enough, because the workers have inherited it. */
    flock(fd, LOCK_UN);
    close(fd);
  }
  unsetenv(OUTDATED_LOCKS);
}

static void release_outdated(const struct wanted *list, size_t count) {
  for (size_t i = 0; environ[i];) {
    char prefix[32];
    struct kept kept;
    if (sscanf(environ[i], "KEPT_%31[^=]", prefix) != 1 || !find_kept(prefix, &kept) || is_current(prefix, &kept, list, count)) {
      i++;
      continue;
    }
    close(kept.connection);
    unlock_later(kept.lock);
    for (int j = 0; j < MAX_LISTENERS && kept.listeners[j] >= 0; j++) close(kept.listeners[j]);
    unsetenv(variable_of(prefix));
    i = 0;
  }
}

static bool take(const struct wanted *wanted, struct kept *kept) {
  *kept = (struct kept){.connection = socket(AF_UNIX, SOCK_STREAM, 0), .listeners = {-1, -1}};
  bool is_stopped = false;
  if (connect(kept->connection, (const struct sockaddr *)&wanted->holder, sizeof wanted->holder) != 0) {
    is_stopped = errno == ECONNREFUSED || errno == ENOENT;
    warn("the port holder at %s %s", wanted->holder.sun_path, is_stopped ? "is served once it starts" : "is unreachable");
  } else if (receive_listeners(kept->connection, kept->listeners) == 0) {
    warnx("the port holder at %s sent no socket", wanted->holder.sun_path);
  } else {
    char value[160];
    snprintf(value, sizeof value, "holder:%d %d %d %d %s", kept->connection, kept->listeners[0], kept->listeners[1],
             lock(wanted), wanted->holder.sun_path);
    setenv(variable_of(wanted->prefix), value, 1);
    return true;
  }
  if (!is_stopped) setenv(MISSED, "1", 1);
  close(kept->connection);
  return false;
}

static const char *family_of(int listener) {
  int family = AF_INET;
  getsockopt(listener, SOL_SOCKET, SO_DOMAIN, &family, &(socklen_t){sizeof family});
  return family == AF_UNIX ? "UNIX" : family == AF_INET6 ? "IPV6" : "IPV4";
}

void take_ports(const struct wanted *list, size_t count) {
  release_outdated(list, count);
  unsetenv(MISSED);
  for (size_t i = 0; i < count; i++) {
    struct kept kept;
    if (list[i].port != 0 || !(find_kept(list[i].prefix, &kept) || take(&list[i], &kept))) continue;
    for (int j = 0; j < MAX_LISTENERS && kept.listeners[j] >= 0; j++)
      export_socket(list[i].prefix, family_of(kept.listeners[j]), dup(kept.listeners[j]));
  }
}
