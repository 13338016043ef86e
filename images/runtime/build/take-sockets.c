/*
 * Executes HAProxy with the listening sockets of holders (see hold-port.c). HAProxy reloads by executing its argv[0], which
 * is a link to this program, so a holder that arrives, restarts or leaves costs one reload and cuts no connection.
 *
 * The configuration lists the holders, in comments such as `# take HELD_80 0 SOCKET`. The variables HELD_80_IPV4 and
 * HELD_80_IPV6 get the descriptors, or HELD_80_UNIX. A holder that does not run is skipped, so the other ports are served.
 */
#define _GNU_SOURCE
#include <err.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sysexits.h>
#include <unistd.h>
#include "take-sockets.h"

#define HAPROXY "/usr/sbin/haproxy"

static unsigned long long socket_inode(int fd) {
  struct stat status;
  return fstat(fd, &status) == 0 && S_ISSOCK(status.st_mode) ? status.st_ino : 0;
}

/* HAProxy may close the descriptor and reuse its number, so TAKEN_* records which socket it is. */
void export_socket(const char *prefix, const char *suffix, int fd) {
  char record[64], value[40];
  snprintf(record, sizeof record, "TAKEN_%s_%s", prefix, suffix);
  snprintf(value, sizeof value, "%d socket:%llu", fd, socket_inode(fd));
  setenv(record, value, 1);
  snprintf(value, sizeof value, "%d", fd);
  setenv(record + strlen("TAKEN_"), value, 1);
}

/* Closes the master's copies. The workers keep theirs. */
static void release_exported(void) {
  for (size_t i = 0; environ[i];) {
    char record[64];
    int fd;
    unsigned long long inode;
    if (sscanf(environ[i], "%63[^=]=%d socket:%llu", record, &fd, &inode) != 3 || strstr(record, "TAKEN_") != record) {
      i++;
      continue;
    }
    if (socket_inode(fd) == inode) close(fd);
    unsetenv(record);
    unsetenv(record + strlen("TAKEN_"));
    i = 0;
  }
}

static void take_listed(const char *configuration) {
  FILE *file = fopen(configuration, "re");
  /* HAProxy reports that. */
  if (!file) return;
  struct wanted *list = NULL, next = {.holder.sun_family = AF_UNIX};
  char *line = NULL;
  size_t size = 0, count = 0;
  while (getline(&line, &size, file) > 0) {
    if (sscanf(line, "# take %31[A-Z0-9_] %hu %107s", next.prefix, &next.port, next.holder.sun_path) != 3) continue;
    list = reallocarray(list, count + 1, sizeof next);
    if (!list) err(EX_OSERR, "cannot read %s", configuration);
    list[count++] = next;
  }
  take_ports(list, count);
  take_names(list, count);
}

int main(int argc, char **argv) {
  raise_open_files_limit();
  release_exported();
  unlock_outdated();
  /* Once the worker runs, the master executes itself again, only to wait. */
  for (int i = 1; i + 1 < argc && !getenv("HAPROXY_MWORKER_WAIT_ONLY"); i++)
    if (strcmp(argv[i], "-f") == 0) take_listed(argv[i + 1]);
  execv(HAPROXY, argv);
  err(EX_OSERR, HAPROXY);
}
