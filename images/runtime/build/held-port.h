/* The message in which hold-port passes its listening sockets to take-sockets: IPv4 first, then IPv6 if there is any. */
#ifndef HELD_PORT_H
#define HELD_PORT_H

#include <string.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <sys/un.h>

#define MAX_LISTENERS 2
/* How long a name holder and a balancer wait for each other. */
#define HANDOVER_SECONDS 2

struct listeners_message {
  struct msghdr header;
  struct iovec body;
  /* Descriptors can only be sent along with data. */
  char byte;
  _Alignas(struct cmsghdr) char control[CMSG_SPACE(MAX_LISTENERS * sizeof(int))];
};

static inline void prepare_message(struct listeners_message *message, int listeners) {
  memset(message, 0, sizeof *message);
  message->body = (struct iovec){.iov_base = &message->byte, .iov_len = 1};
  message->header = (struct msghdr){.msg_iov = &message->body,
                                    .msg_iovlen = 1,
                                    .msg_control = message->control,
                                    .msg_controllen = CMSG_SPACE(listeners * sizeof(int))};
}

/* Each port takes three descriptors on both sides, and the soft limit is 1,024 on Docker 29. */
static inline void raise_open_files_limit(void) {
  struct rlimit files;
  if (getrlimit(RLIMIT_NOFILE, &files) == 0) setrlimit(RLIMIT_NOFILE, &(struct rlimit){files.rlim_max, files.rlim_max});
}

static inline void set_handover_timeout(int connection) {
  const struct timeval timeout = {.tv_sec = HANDOVER_SECONDS};
  setsockopt(connection, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof timeout);
  setsockopt(connection, SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof timeout);
}

/* Returns the number of sockets. */
static inline int receive_listeners(int connection, int listeners[MAX_LISTENERS]) {
  struct listeners_message message;
  prepare_message(&message, MAX_LISTENERS);
  const struct cmsghdr *rights = recvmsg(connection, &message.header, 0) > 0 ? CMSG_FIRSTHDR(&message.header) : NULL;
  if (!rights || rights->cmsg_type != SCM_RIGHTS) return 0;
  memcpy(listeners, CMSG_DATA(rights), rights->cmsg_len - CMSG_LEN(0));
  return (rights->cmsg_len - CMSG_LEN(0)) / sizeof(int);
}

#endif
