/*
 * hold-port PORT SOCKET
 * hold-port --name SOCKET [PORT...]
 *
 * The only process of a port holder. It listens on PORT without ever accepting, and passes its listening sockets to each
 * balancer that connects to the Unix socket SOCKET (see take-ports.c). So the port stays open, and the kernel queues
 * clients, while balancers come and go. In a link to the gateway, PORT is the absolute path of another Unix socket.
 *
 * A name holder has several ports. A balancer first sends the number of the one that it wants (see take-names.c), which is
 * opened if it is new.
 */
#define _GNU_SOURCE
#include <err.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <netinet/in.h>
#include <poll.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sysexits.h>
#include <time.h>
#include <unistd.h>
#include "held-port.h"

/* The kernel lowers this to net.core.somaxconn. */
#define BACKLOG 25000
/* Without a balancer for this long, the queue is reset, so that no request is processed long after its client has left. */
#define PATIENCE_MS 60000
/* Each HAProxy worker, old or current, has one connection for each port of a name. */
#define MAX_CONNECTIONS 4096
#define MAX_PORTS 1024

struct port {
  int number;
  /* In a link, this replaces the number. */
  const char *path;
  int listeners[MAX_LISTENERS];
  int listener_count;
  int balancers;
  /* When it closes if it has no balancer; 0 while it is closed. */
  long long deadline;
};

static struct port ports[MAX_PORTS];
static int port_count;

static long long now_ms(void) {
  struct timespec now;
  clock_gettime(CLOCK_MONOTONIC, &now);
  return now.tv_sec * 1000LL + now.tv_nsec / 1000000;
}

/* The socket is renamed into place, so a peer finds either the previous holder's or one that responds. */
static int listen_at(const char *path) {
  struct sockaddr_un address = {.sun_family = AF_UNIX};
  if (snprintf(address.sun_path, sizeof address.sun_path, "%s~", path) >= (int)sizeof address.sun_path)
    errx(EX_USAGE, "%s is too long for a socket", path);
  const int fd = socket(AF_UNIX, SOCK_STREAM, 0);
  unlink(address.sun_path);
  /* Only its peers mount the volume, and they may run as another user. */
  umask(0);
  if (fd < 0 || bind(fd, (struct sockaddr *)&address, sizeof address) != 0 || listen(fd, BACKLOG) != 0 ||
      rename(address.sun_path, path) != 0)
    err(EX_CANTCREAT, "cannot listen at %s", path);
  return fd;
}

static bool add_listener(struct port *port, const struct sockaddr *address, socklen_t size) {
  const int on = 1;
  const bool is_ipv6 = address->sa_family == AF_INET6;
  const int fd = socket(address->sa_family, SOCK_STREAM | SOCK_NONBLOCK, 0);
  /* A kernel may have no IPv6. */
  if (fd < 0) return is_ipv6;
  port->listeners[port->listener_count++] = fd;
  /* With separate sockets, IPv4 clients do not appear as IPv4-mapped addresses. */
  return setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on) == 0 &&
         (!is_ipv6 || setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &on, sizeof on) == 0) && bind(fd, address, size) == 0;
}

static struct port *bind_port(int number) {
  for (int i = 0; i < port_count; i++)
    if (ports[i].number == number) return &ports[i];
  /* A restart drops the ports that are no longer used. */
  if (port_count == MAX_PORTS) errx(EX_TEMPFAIL, "cannot hold more than %d ports", MAX_PORTS);
  struct port *port = &ports[port_count];
  *port = (struct port){.number = number};
  const struct sockaddr_in ipv4 = {.sin_family = AF_INET, .sin_port = htons(number)};
  const struct sockaddr_in6 ipv6 = {.sin6_family = AF_INET6, .sin6_port = htons(number)};
  if (add_listener(port, (const struct sockaddr *)&ipv4, sizeof ipv4) &&
      add_listener(port, (const struct sockaddr *)&ipv6, sizeof ipv6))
    return &ports[port_count++];
  warn("cannot bind port %d", number);
  for (int i = 0; i < port->listener_count; i++) close(port->listeners[i]);
  return NULL;
}

/* Returns NULL if the port cannot be bound. */
static struct port *open_port(int number) {
  struct port *port = bind_port(number);
  if (!port) return NULL;
  if (port->path && port->listener_count == 0) port->listeners[port->listener_count++] = listen_at(port->path);
  for (int i = 0; i < port->listener_count; i++)
    if (listen(port->listeners[i], BACKLOG) != 0) err(EX_OSERR, "cannot listen on port %d", number);
  port->deadline = now_ms() + PATIENCE_MS;
  return port;
}

/* Resets the queue and refuses new connections. On Linux, a TCP socket can stay bound meanwhile, but a Unix socket cannot. */
static void close_port(struct port *port) {
  if (port->path) {
    warnx("no balancer for %d s; refusing connections to %s until one takes it", PATIENCE_MS / 1000, port->path);
    close(port->listeners[--port->listener_count]);
  } else {
    warnx("no balancer for %d s; refusing connections to port %d until one takes it", PATIENCE_MS / 1000, port->number);
    for (int i = 0; i < port->listener_count; i++) shutdown(port->listeners[i], SHUT_RD);
  }
  port->deadline = 0;
}

/* Returns the time until the next port is due, in ms, or -1 if none is. */
static int close_abandoned_ports(void) {
  int next = -1;
  for (struct port *port = ports; port < ports + port_count; port++) {
    if (port->balancers > 0 || port->deadline == 0) continue;
    const long long left = port->deadline - now_ms();
    if (left <= 0) close_port(port);
    else if (next < 0 || left < next) next = left;
  }
  return next;
}

static bool send_listeners(int balancer, const struct port *port) {
  const int listener_count = port->listener_count;
  struct listeners_message message;
  prepare_message(&message, listener_count);
  struct cmsghdr *rights = CMSG_FIRSTHDR(&message.header);
  *rights = (struct cmsghdr){
      .cmsg_len = CMSG_LEN(listener_count * sizeof(int)), .cmsg_level = SOL_SOCKET, .cmsg_type = SCM_RIGHTS};
  memcpy(CMSG_DATA(rights), port->listeners, listener_count * sizeof(int));
  return sendmsg(balancer, &message.header, MSG_NOSIGNAL) > 0;
}

/* A port that several apps share is only for the gateway, which owns the directory SOCKET.gateway. */
static bool may_take(int peer, const char *path) {
  char directory[PATH_MAX];
  struct stat status;
  struct ucred user;
  snprintf(directory, sizeof directory, "%s.gateway", path);
  if (lstat(directory, &status) != 0) return errno == ENOENT;
  return getsockopt(peer, SOL_SOCKET, SO_PEERCRED, &user, &(socklen_t){sizeof user}) == 0 && user.uid == status.st_uid;
}

/* Returns the port that the balancer has received, or NULL. */
static struct port *hand_over(int balancer, const char *path, bool is_name) {
  if (!is_name && !may_take(balancer, path)) return NULL;
  uint16_t number = ports[0].number;
  set_handover_timeout(balancer);
  if (!is_name || recv(balancer, &number, sizeof number, MSG_WAITALL) == sizeof number) {
    struct port *port = open_port(number);
    if (!port || send_listeners(balancer, port)) return port;
  }
  /* One side was too slow. A new timestamp has the balancers try again, as after a restart. */
  if (is_name) utimensat(AT_FDCWD, path, NULL, 0);
  return NULL;
}

/* A balancer's connection stays open for as long as its HAProxy runs. */
static void serve(const char *path, bool is_name) {
  static struct pollfd watched[1 + MAX_CONNECTIONS];
  static struct port *taken[1 + MAX_CONNECTIONS];
  watched[0] = (struct pollfd){.fd = listen_at(path), .events = POLLIN};
  int count = 0;
  for (;;) {
    const int events = poll(watched, 1 + count, close_abandoned_ports());
    if (events < 0 && errno == EINTR) continue;
    if (events < 0) err(EX_OSERR, "cannot wait for balancers");
    for (int i = count; i > 0; i--) {
      if (watched[i].revents == 0) continue;
      close(watched[i].fd);
      taken[i]->balancers--;
      taken[i]->deadline = now_ms() + PATIENCE_MS;
      taken[i] = taken[count];
      watched[i] = watched[count--];
    }
    const int balancer = watched[0].revents ? accept(watched[0].fd, NULL, NULL) : -1;
    if (balancer < 0) continue;
    struct port *port = count < MAX_CONNECTIONS ? hand_over(balancer, path, is_name) : NULL;
    if (!port) {
      close(balancer);
      continue;
    }
    port->balancers++;
    watched[++count] = (struct pollfd){.fd = balancer, .events = POLLIN};
    taken[count] = port;
  }
}

static void stop(int signal) {
  (void)signal;
  _exit(0);
}

static void open_argument(const char *text) {
  const int number = atoi(text);
  if (text[0] == '/') ports[port_count++] = (struct port){.path = text};
  else if (number < 1 || number > 65535) errx(EX_USAGE, "%s is not a port", text);
  if (!open_port(number)) exit(EX_OSERR);
}

int main(int argc, char **argv) {
  const bool is_name = argc >= 3 && strcmp(argv[1], "--name") == 0;
  if (!is_name && argc != 3) errx(EX_USAGE, "usage: hold-port PORT SOCKET, or hold-port --name SOCKET [PORT...]");
  /* PID 1 ignores the signals that it does not handle. */
  signal(SIGTERM, stop);
  raise_open_files_limit();
  if (!is_name) open_argument(argv[1]);
  for (int i = 3; i < argc; i++) open_argument(argv[i]);
  serve(argv[2], is_name);
}
