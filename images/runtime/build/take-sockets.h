/* See take-sockets.c. */
#ifndef TAKE_SOCKETS_H
#define TAKE_SOCKETS_H

#include <stdbool.h>
#include <stdint.h>
#include "held-port.h"

/* A comment `# take PREFIX PORT SOCKET` in HAProxy's configuration. */
struct wanted {
  char prefix[32];
  /* The port to request from a name holder, or 0 for a holder with only one. */
  uint16_t port;
  struct sockaddr_un holder;
};

/* Sets PREFIX_SUFFIX to the descriptor, which the master closes once the worker has inherited it. */
void export_socket(const char *prefix, const char *suffix, int fd);

/* Releases the locks of the port holders that the last reload has dropped. */
void unlock_outdated(void);

void take_ports(const struct wanted *list, size_t count);
void take_names(const struct wanted *list, size_t count);

#endif
