/*
 * Takes the listening sockets of name holders each time HAProxy starts or reloads, so that a new name or port cuts no
 * connection. The configuration lists them, in comments of the form `# take NAMED_1 PORT SOCKET`. The variables NAMED_1_IPV4
 * and NAMED_1_IPV6 get the descriptors. A holder that does not respond is skipped.
 */
#define _GNU_SOURCE
#include <err.h>
#include <errno.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>
#include "held-port.h"

static unsigned long long socket_inode(int fd) {
  struct stat status;
  return fstat(fd, &status) == 0 && S_ISSOCK(status.st_mode) ? status.st_ino : 0;
}

/* HAProxy may close the descriptor and reuse its number, so TAKEN_* records which socket it is. */
static void export_socket(const char *prefix, const char *suffix, int fd) {
  char record[64], value[40];
  snprintf(record, sizeof record, "TAKEN_%s_%s", prefix, suffix);
  snprintf(value, sizeof value, "%d %llu", fd, socket_inode(fd));
  setenv(record, value, 1);
  snprintf(value, sizeof value, "%d", fd);
  setenv(record + strlen("TAKEN_"), value, 1);
}

/* Closes the master's copies. The workers keep theirs. */
void release_names(void) {
  for (size_t i = 0; environ[i];) {
    char record[64];
    int fd;
    unsigned long long inode;
    if (sscanf(environ[i], "%63[^=]=%d %llu", record, &fd, &inode) != 3 || strstr(record, "TAKEN_NAMED_") != record) {
      i++;
      continue;
    }
    if (socket_inode(fd) == inode) close(fd);
    unsetenv(record);
    unsetenv(record + strlen("TAKEN_"));
    i = 0;
  }
}

/* Returns false if the holder does not respond. */
static bool take(const char *prefix, uint16_t port, const struct sockaddr_un *holder) {
  const int connection = socket(AF_UNIX, SOCK_STREAM, 0);
  set_handover_timeout(connection);
  errno = 0;
  int listeners[MAX_LISTENERS];
  const bool is_sent = connect(connection, (const struct sockaddr *)holder, sizeof *holder) == 0 &&
                       send(connection, &port, sizeof port, MSG_NOSIGNAL) == sizeof port;
  const int count = is_sent ? receive_listeners(connection, listeners) : 0;
  if (count == 0) {
    const bool has_responded = errno == 0;
    if (has_responded) warnx("the name holder at %s did not open port %d; see its log", holder->sun_path, port);
    else warn("the name holder at %s is served once it responds", holder->sun_path);
    close(connection);
    return has_responded;
  }
  /* The worker inherits the connection too, which shows the holder that the port has a balancer. */
  export_socket(prefix, "HOLDER", connection);
  for (int i = 0; i < count; i++) export_socket(prefix, i == 0 ? "IPV4" : "IPV6", listeners[i]);
  return true;
}

void take_names(const char *configuration) {
  FILE *file = fopen(configuration, "re");
  /* HAProxy reports that. */
  if (!file) return;
  struct sockaddr_un holder = {.sun_family = AF_UNIX}, silent = {0};
  char *line = NULL, prefix[32];
  size_t size = 0;
  uint16_t port;
  while (getline(&line, &size, file) > 0) {
    if (sscanf(line, "# take %31s %hu %107s", prefix, &port, holder.sun_path) != 3 || strstr(prefix, "NAMED_") != prefix) continue;
    if (strcmp(holder.sun_path, silent.sun_path) != 0 && !take(prefix, port, &holder)) silent = holder;
  }
  free(line);
  fclose(file);
}
