/* Takes the sockets of name holders anew at each reload. A holder that does not respond is skipped. */
#include <err.h>
#include <errno.h>
#include <unistd.h>
#include "take-sockets.h"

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

void take_names(const struct wanted *list, size_t count) {
  const char *silent = "";
  for (size_t i = 0; i < count; i++) {
    const char *path = list[i].holder.sun_path;
    if (list[i].port != 0 && strcmp(path, silent) != 0 && !take(list[i].prefix, list[i].port, &list[i].holder)) silent = path;
  }
}
