/*
 * A reload that cannot bind a port closes all of HAProxy's listening sockets in its master, including those of the port
 * holders, and no later reload could use them. HAProxy reloads by executing its argv[0], which take-ports sets to this
 * program. It restores each HELD_* descriptor from its copy in SPARE_HELD_*, takes the names anew, and executes HAProxy.
 */
#include <err.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sysexits.h>
#include <unistd.h>
#include "held-port.h"

extern char **environ;

/* The number of a closed descriptor may have been reused. */
static int is_same_socket(int one, int other) {
  struct stat a, b;
  return fstat(one, &a) == 0 && fstat(other, &b) == 0 && a.st_dev == b.st_dev && a.st_ino == b.st_ino;
}

int main(int argc, char **argv) {
  const char *program = getenv("HELD_PORTS_PROGRAM");
  if (argc < 1 || !program) errx(EX_USAGE, "only take-ports and HAProxy run this program");
  for (size_t i = 0; environ[i]; i++) {
    char name[32], value[16];
    int spare;
    if (sscanf(environ[i], "SPARE_%31[^=]=%d", name, &spare) != 2 || strncmp(name, "HELD_", 5) != 0) continue;
    const char *held = getenv(name);
    if (!held || is_same_socket(atoi(held), spare)) continue;
    snprintf(value, sizeof value, "%d", dup(spare));
    setenv(name, value, 1);
  }
  release_names();
  /* Once the worker runs, the master executes itself again, only to wait. */
  for (int i = 1; i + 1 < argc && !getenv("HAPROXY_MWORKER_WAIT_ONLY"); i++)
    if (strcmp(argv[i], "-f") == 0) take_names(argv[i + 1]);
  execv(program, argv);
  err(EX_OSERR, "%s", program);
}
