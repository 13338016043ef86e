/*
 * Checks whether a node's configuration is certainly valid. The handler does the authoritative validation,
 * but it takes some 100 ms to start. Any case that needs an error message or a wait is left to the handler.
 */
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <regex.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "plain.h"

#define KEY_FILE "/etc/rollcall/gossip.key"
#define DEFAULT_GOSSIP_PORT 7946

extern char **environ;

static int is_allowed(const regex_t *allowed, const char *variable) {
  return regexec(allowed, variable, 0, NULL, 0) == 0;
}

/*
 * The prefix is matched case-insensitively, because the handler also rejects lower-case forms of these names.
 */
static int are_variables_plain(const regex_t *allowed) {
  for (char **each = environ; *each; each++) {
    if (!strncasecmp(*each, "ROLLCALL_", 9) && !is_allowed(allowed, *each)) return 0;
  }
  return 1;
}

static int is_host_name_plain(const regex_t *allowed) {
  char variable[256] = "ROLLCALL_NODE=";
  size_t length = strlen(variable);
  return gethostname(variable + length, sizeof variable - length) == 0 && is_allowed(allowed, variable);
}

static int is_key_file_plain(const regex_t *allowed) {
  char variable[256] = "ROLLCALL_GOSSIP_KEY=";
  size_t length = strlen(variable);
  if (access(KEY_FILE, F_OK) != 0) return 1;
  FILE *file = fopen(KEY_FILE, "re");
  if (!file) return 0;
  size_t end = length + fread(variable + length, 1, sizeof variable - length - 1, file);
  fclose(file);
  if (strlen(variable) != end) return 0;
  if (variable[end - 1] == '\n') variable[end - 1] = '\0';
  return is_allowed(allowed, variable);
}

/* With several addresses, the node must wait until it knows which network the cluster uses. */
static int has_one_address(void) {
  struct ifaddrs *all;
  int count = 0;
  if (getifaddrs(&all) != 0) return 0;
  for (struct ifaddrs *each = all; each; each = each->ifa_next) {
    if (each->ifa_addr && each->ifa_addr->sa_family == AF_INET && !(each->ifa_flags & IFF_LOOPBACK)) count++;
  }
  freeifaddrs(all);
  return count == 1;
}

/* In a shared network namespace, another node may already be using the port. */
static int is_gossip_port_free(void) {
  const char *port = getenv("ROLLCALL_GOSSIP_PORT");
  struct sockaddr_in any = {.sin_family = AF_INET, .sin_port = htons(port ? atoi(port) : DEFAULT_GOSSIP_PORT)};
  int tried = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  int is_free = bind(tried, (struct sockaddr *)&any, sizeof any) == 0;
  close(tried);
  return is_free;
}

static int is_plain(const char *pattern) {
  regex_t allowed;
  if (regcomp(&allowed, pattern, REG_EXTENDED | REG_NOSUB) != 0) return 0;
  return are_variables_plain(&allowed) && is_host_name_plain(&allowed) && is_key_file_plain(&allowed) &&
         has_one_address() && is_gossip_port_free();
}

void each_service_at_once(const char *path, void (*start)(const char *service)) {
  FILE *file = fopen(path, "re");
  char *line = NULL;
  size_t size = 0;
  if (!file) return;
  for (int is_first = 1; getline(&line, &size, file) > 0; is_first = 0) {
    line[strcspn(line, "\n")] = '\0';
    if (!is_first) start(line);
    else if (!is_plain(line)) break;
  }
  fclose(file);
}
