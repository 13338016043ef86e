/*
 * Installed as s6-supervise: marks itself as a child subreaper, then executes the real s6-supervise, which keeps the mark.
 * https://man7.org/linux/man-pages/man2/PR_SET_CHILD_SUBREAPER.2const.html
 *
 * The kernel then reparents a service's orphans to its supervisor instead of PID 1. So everything that the service started
 * remains a descendant of the supervisor, even after setsid or a double fork, and stop-leftovers can find it. Unlike a
 * cgroup or a PID namespace, this needs no privileges, and unlike a wrapper around the service, no additional process.
 */
#include <stdio.h>
#include <sys/prctl.h>
#include <sysexits.h>
#include <unistd.h>
#include "container.h"

#define SUPERVISOR PROGRAMS "/real-s6-supervise"

int main(int argc, char **argv) {
  (void)argc;
  /* Some emulators do not support subreapers. The service can still run. */
  if (prctl(PR_SET_CHILD_SUBREAPER, 1) != 0) perror("s6-supervise: cannot track the processes of a service");
  execv(SUPERVISOR, argv);
  perror(SUPERVISOR);
  return EX_OSERR;
}
