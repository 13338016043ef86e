/*
 * stop-leftovers PGID
 *
 * Stops the processes that a service left behind, and waits until they have exited: SIGTERM first, SIGKILL after 4 s.
 * Must be a child of the service's finish script, in the service directory. PGID is the service's process group.
 *
 * Leftovers are the descendants of the service's supervisor (see subreaper.c), except for the finish script. Other services
 * and `docker exec` have other ancestors.
 *
 * Exits with 77 if a process survives because it belongs to a user that this one may not signal.
 */
#include <dirent.h>
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sysexits.h>
#include <time.h>
#include <unistd.h>

enum { GRACE_MS = 4000, POLL_MS = 20, MAX_DEPTH = 4096 };

struct process {
  pid_t parent, group;
  int has_exited;
};

/* https://man7.org/linux/man-pages/man5/proc_pid_stat.5.html. Returns 0 if there is no such process. */
static int read_process(pid_t pid, struct process *process) {
  char path[32], text[1024], state;
  long threads;
  snprintf(path, sizeof path, "/proc/%d/stat", pid);
  FILE *file = fopen(path, "re");
  if (!file) return 0;
  text[fread(text, 1, sizeof text - 1, file)] = '\0';
  fclose(file);
  /* The command name comes first, in parentheses, and may contain any character. */
  const char *fields = strrchr(text, ')');
  if (!fields || sscanf(fields, ") %c %d %d %*s %*s %*s %*s %*s %*s %*s %*s %*s %*s %*s %*s %*s %*s %ld", &state,
                        &process->parent, &process->group, &threads) != 4) {
    return 0;
  }
  /* A process shows as a zombie as soon as its first thread has exited. */
  process->has_exited = state == 'Z' && threads <= 1;
  return 1;
}

static int is_leftover(pid_t pid, pid_t supervisor, pid_t finish) {
  struct process process;
  for (int depth = 0; depth < MAX_DEPTH && pid != finish && read_process(pid, &process); depth++) {
    if (process.parent == supervisor) return 1;
    pid = process.parent;
  }
  return 0;
}

struct sweep {
  int signalled, forbidden;
};

/* Sends a signal, or 0 for none, to all leftovers in `group`, or in any group if that is 0. */
static struct sweep sweep(int signal_number, pid_t group) {
  struct sweep result = {0, 0};
  struct process finish, process;
  DIR *all = opendir("/proc");
  if (!all || !read_process(getppid(), &finish)) {
    perror("stop-leftovers: /proc");
    exit(EX_OSERR);
  }
  for (struct dirent *entry; (entry = readdir(all));) {
    pid_t pid = atoi(entry->d_name);
    if (pid <= 0 || !read_process(pid, &process) || process.has_exited) continue;
    if ((group && process.group != group) || !is_leftover(pid, finish.parent, getppid())) continue;
    if (kill(pid, signal_number) == 0) result.signalled++;
    else if (errno == EPERM) result.forbidden++;
  }
  closedir(all);
  return result;
}

static long long now_ms(void) {
  struct timespec now;
  clock_gettime(CLOCK_MONOTONIC, &now);
  return now.tv_sec * 1000LL + now.tv_nsec / 1000000;
}

/* `fail` writes the exit code, then starts the stop sequence as a daemon of the service that called it. */
static int is_container_stopping(void) {
  return access("../.s6-svscan/stopping", F_OK) == 0 || access("../.s6-svscan/exit-code", F_OK) == 0;
}

int main(int argc, char **argv) {
  if (argc != 2 || atoi(argv[1]) <= 0) return EX_USAGE;
  /* Daemons exit with the container. The process group still gets its time: a shell does not forward signals to its app. */
  const pid_t group = is_container_stopping() ? atoi(argv[1]) : 0;
  const long long kill_at = now_ms() + GRACE_MS;
  sweep(SIGTERM, group);
  /* A sweep can miss a process that forks, or whose parent exits, meanwhile. So two in a row must find nothing. */
  for (int empty_sweeps = 0; empty_sweeps < 2;) {
    const int is_late = now_ms() >= kill_at;
    const struct sweep left = sweep(is_late ? SIGKILL : 0, group);
    /* Do not wait for the others to be gone: a survivor, such as the master of nginx, may keep replacing them. */
    if (is_late && left.forbidden) return EX_NOPERM;
    empty_sweeps = left.signalled || left.forbidden ? 0 : empty_sweeps + 1;
    if (!empty_sweeps) usleep(POLL_MS * 1000);
  }
  return EX_OK;
}
