/*
 * The container's first process. It prepares the runtime directories, then executes s6-svscan, which runs the
 * services. If it is given a command (docker run IMAGE sh), it executes that instead.
 *
 * It is statically linked so that it runs in any image, including one with no shell, another C library, or an
 * LD_PRELOAD for its app.
 */
#define _GNU_SOURCE
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <mntent.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>
#include "container.h"
#include "entrypoint.h"
#include "plain.h"

#define RUN "/run/rollcall"
#define SCANDIR RUN "/scandir"
#define HOME RUN "/home"
#define BUILT_SCANDIR "/opt/rollcall/scandir"
#define WRITES "/opt/rollcall/writes"
#define PLAIN "/opt/rollcall/plain"
#define COLLECT "/opt/rollcall/node_modules/@rollcall/handler/dist/collect.js"
#define EXPLAIN_AFTER_SECONDS 3

/* Exit codes from sysexits.h, and the shell's 126 and 127. */
enum { USAGE = 64, OS_ERROR = 71, CANNOT_CREATE = 73, BAD_CONFIGURATION = 78, NOT_FOUND = 127, NOT_EXECUTABLE = 126 };

extern char **environ;

static void say(const char *format, ...) {
  va_list values;
  va_start(values, format);
  fputs("init: ", stderr);
  vfprintf(stderr, format, values);
  fputc('\n', stderr);
  va_end(values);
}

static void become(char **command) {
  execvp(command[0], command);
  say("%s: %s", command[0], strerror(errno));
  exit(errno == ENOENT ? NOT_FOUND : NOT_EXECUTABLE);
}

static void fail(const char *what) {
  say("%s: %s", what, strerror(errno));
  exit(OS_ERROR);
}

static void make_directories(const char *path) {
  char part[PATH_MAX];
  for (size_t end = 1; end < sizeof part && path[end - 1] != '\0'; end++) {
    if (path[end] != '/' && path[end] != '\0') continue;
    snprintf(part, sizeof part, "%.*s", (int)end, path);
    mkdir(part, 0755);
  }
}

/* Calls `visit` with each entry's path. */
static void each_entry(const char *directory, void (*visit)(const char *path, const char *name)) {
  DIR *entries = opendir(directory);
  if (!entries) return;
  for (struct dirent *entry; (entry = readdir(entries));) {
    char path[PATH_MAX];
    if (!strcmp(entry->d_name, ".") || !strcmp(entry->d_name, "..")) continue;
    snprintf(path, sizeof path, "%s/%s", directory, entry->d_name);
    visit(path, entry->d_name);
  }
  closedir(entries);
}

/*
 * The directories that services write to. Each image adds a file to WRITES that lists its own, one per line.
 */
static char *places[64];
static int place_count;

static void read_places(const char *path, const char *name) {
  (void)name;
  FILE *file = fopen(path, "re");
  if (!file) fail(path);
  char line[PATH_MAX];
  while (fgets(line, sizeof line, file) && place_count < 64) {
    line[strcspn(line, "\r\n")] = '\0';
    if (line[0] != '\0') places[place_count++] = strdup(line);
  }
  fclose(file);
}

static void make_places(void) {
  each_entry(WRITES, read_places);
  for (int at = 0; at < place_count; at++) {
    make_directories(places[at]);
    if (access(places[at], W_OK) == 0) continue;
    say("%s is not writable by user %d.", places[at], (int)getuid());
    fputs("init: With a read-only root file system, start the container with:", stderr);
    for (int each = 0; each < place_count; each++) fprintf(stderr, " --tmpfs %s", places[each]);
    fputc('\n', stderr);
    say("With --user or a volume, let user %d write there.", (int)getuid());
    exit(CANNOT_CREATE);
  }
}

static void erase(const char *path, const char *name) {
  (void)name;
  /* Keep the home directory, which belongs to the app. */
  if (!strcmp(path, HOME)) return;
  if (unlink(path) == 0 || errno == ENOENT) return;
  each_entry(path, erase);
  if (rmdir(path) != 0) fail(path);
}

/* Creates symlinks instead of copies, because /run is often mounted noexec, as with Docker's --tmpfs. */
static void link_to_built(const char *path, const char *name) {
  (void)name;
  char link[PATH_MAX];
  struct stat status;
  snprintf(link, sizeof link, SCANDIR "%s", path + strlen(BUILT_SCANDIR));
  if (lstat(path, &status) != 0) fail(path);
  if (!S_ISDIR(status.st_mode)) {
    if (symlink(path, link) != 0) fail(link);
    return;
  }
  if (mkdir(link, 0755) != 0) fail(link);
  each_entry(path, link_to_built);
}

/* Also removes stale state from the container's previous run: names, keys, pipes and service state. */
static void make_scandir(void) {
  mkdir(RUN, 0700);
  each_entry(RUN, erase);
  /*
   * This fails if the image provides a world-writable directory owned by another user. Secret files in it
   * have their own restrictive modes.
   */
  chmod(RUN, 0700);
  link_to_built(BUILT_SCANDIR, "");
}

/* Compose's stop_signal replaces the STOPSIGNAL that the app's image had. */
static void set_stop_signal(void) {
  const char *name = getenv("X_ROLLCALL_STOP_SIGNAL"), *path = SCANDIR "/app/down-signal";
  if (!name || access(SCANDIR "/app", F_OK) != 0) return;
  unlink(path);
  FILE *file = fopen(path, "we");
  if (!file || fprintf(file, "%s\n", name) < 0 || fclose(file) != 0) fail(path);
}

/* Lets a service start without waiting for the handler to prepare the node. */
static void start_at_once(const char *service) {
  char path[PATH_MAX];
  snprintf(path, sizeof path, SCANDIR "/%s/down", service);
  if (unlink(path) != 0) fail(path);
  snprintf(path, sizeof path, SCANDIR "/%s/data/waits", service);
  if (unlink(path) != 0) fail(path);
}

/* Whether something is mounted at a path or below it. With `is_state`, it must be writable and in a hidden entry. */
static int has_mount(const char *path, int is_state) {
  FILE *table = setmntent("/proc/self/mounts", "re");
  if (!table) fail("/proc/self/mounts");
  size_t length = strlen(path);
  int is_found = 0;
  for (struct mntent *each; !is_found && (each = getmntent(table));) {
    if (strncmp(each->mnt_dir, path, length)) continue;
    const char *rest = each->mnt_dir + length;
    is_found = is_state ? !strncmp(rest, "/.", 2) && hasmntopt(each, MNTOPT_RW) : *rest == '/' || *rest == '\0';
  }
  endmntent(table);
  return is_found;
}

/* Caches are what a writable home is for, so the read-only ones from the image's build are left out. */
static void link_from_home(const char *path, const char *name) {
  char link[PATH_MAX];
  if ((!strcmp(name, ".cache") || !strcmp(name, ".npm")) && !has_mount(path, 0)) return;
  snprintf(link, sizeof link, HOME "/%s", name);
  if (symlink(path, link) != 0 && errno != EEXIST) fail(link);
}

/* A user without a passwd entry has the home "/". Of its entries, only the app's mounts belong to that user. */
static void link_from_root(const char *path, const char *name) {
  const char *const system[] = {"dev", "etc", "opt", "proc", "run", "sys", "tmp", "usr", "var", NULL};
  for (int at = 0; system[at]; at++) {
    if (!strcmp(name, system[at])) return;
  }
  if (has_mount(path + 1, 0)) link_from_home(path + 1, name);
}

/*
 * Many images have a user without a home, or with one that belongs to root. The substitute must hide nothing that the
 * app would find in the original, least of all a volume.
 */
static void provide_home(void) {
  const char *given = getenv("HOME");
  char home[PATH_MAX];
  if (given && access(given, W_OK | X_OK) == 0) return;
  int exists = given && realpath(given, home), is_root = exists && !strcmp(home, "/");
  if (exists && !is_root && has_mount(home, 1)) return;
  mkdir(HOME, 0700);
  if (exists) each_entry(home, is_root ? link_from_root : link_from_home);
  setenv("HOME", HOME, 1);
}

static int is_kept(const char *variable) {
  /* The runtime's loader and Node.js must not pick up the app's custom allocator, tracer or debugger. */
  return !strncmp(variable, "LD_", 3) || !strncmp(variable, "PATH=", 5) || !strncmp(variable, "PWD=", 4) ||
         !strncmp(variable, "GLIBC_TUNABLES=", 15) || !strncmp(variable, "NODE_", 5);
}

static char *joined(const char *first, const char *second) {
  char *both;
  if (asprintf(&both, "%s%s", first, second) < 0) fail("memory");
  return both;
}

/*
 * Builds the runtime's environment from the container's, hiding the app's variables behind the KEPT prefix.
 */
static void keep_environment(void) {
  size_t count = 0;
  while (environ[count]) count++;
  char **all = calloc(count + 3, sizeof *all);
  char directory[PATH_MAX];
  if (!all || !getcwd(directory, sizeof directory)) fail("the working directory");
  const char *path = getenv("PATH");
  for (size_t at = 0; at < count; at++) all[at] = is_kept(environ[at]) ? joined(KEPT, environ[at]) : environ[at];
  all[count] = joined("PATH=" PROGRAMS ":", path ? path : DEFAULT_PATH);
  all[count + 1] = joined(KEPT_DIRECTORY "=", directory);
  environ = all;
}

static void run(char **command) {
  int status;
  pid_t child = fork();
  if (child == 0) {
    signal(SIGTERM, SIG_DFL);
    signal(SIGINT, SIG_DFL);
    signal(SIGQUIT, SIG_DFL);
    become(command);
  }
  if (child < 0 || waitpid(child, &status, 0) < 0) fail(command[0]);
  if (status != 0) exit(WIFEXITED(status) ? WEXITSTATUS(status) : OS_ERROR);
}

/*
 * Ctrl-C signals the terminal's entire foreground process group, which would kill s6's processes and with
 * them all services. So a separate process takes the foreground and turns Ctrl-C into a graceful shutdown.
 */
static void guard_terminal(void) {
  pid_t first = getpid();
  if (!isatty(0) || fork() != 0) return;
  sigset_t awaited;
  int signal_number;
  sigemptyset(&awaited);
  sigaddset(&awaited, SIGINT);
  sigaddset(&awaited, SIGQUIT);
  sigprocmask(SIG_BLOCK, &awaited, NULL);
  signal(SIGTTOU, SIG_IGN);
  signal(SIGTSTP, SIG_IGN);
  setpgid(0, 0);
  int terminal = open("/dev/tty", O_RDWR | O_CLOEXEC);
  if (terminal >= 0) tcsetpgrp(terminal, getpid());
  sigwait(&awaited, &signal_number);
  kill(first, SIGTERM);
  _exit(0);
}

static void end(int signal_number) {
  (void)signal_number;
  _exit(0);
}

/* s6-svscan holds this FIFO open for reading. */
static int is_node_running(void) {
  int control = open(SCANDIR "/.s6-svscan/control", O_WRONLY | O_NONBLOCK | O_CLOEXEC);
  return control >= 0 && close(control) == 0;
}

/*
 * A command that keeps running without a terminal is probably a server that was meant to be the app of a node. The delay
 * keeps the output of short commands clean.
 */
static void explain_missing_node(const char *program) {
  int is_container_command = getpid() == 1 || getppid() == 1;
  if (!is_container_command || isatty(0) || access(BUILT_SCANDIR "/app", F_OK) != 0 || fork() != 0) return;
  close(STDIN_FILENO);
  close(STDOUT_FILENO);
  sleep(EXPLAIN_AFTER_SECONDS);
  /* The command may have been a script that starts the node itself. */
  if (!is_node_running()) {
    say("This container is not a node and gets no requests: its command (%s) runs instead of Rollcall.", program);
    say("To run it as the app of a node, move it from CMD or Compose's `command:` to the variable ROLLCALL_COMMAND.");
  }
  _exit(0);
}

static void become_command(char **given) {
  char **command = with_entrypoint(given);
  if (command[0][0] == '-') {
    say("%s is not an option of this image. Configure it with ROLLCALL_* environment variables.", command[0]);
    say("To run a command instead, specify it without a leading dash: docker run -it IMAGE sh");
    exit(USAGE);
  }
  explain_missing_node(given[0]);
  become(command);
}

static void require_startable(void) {
  if (getpid() != 1 && is_node_running()) {
    say("This container already runs a node. Make a script that ends with /init the image's ENTRYPOINT, not its CMD.");
    exit(BAD_CONFIGURATION);
  }
  const char *init_system = app_that_needs_pid_1();
  if (!init_system) return;
  say("This image starts %s, which must be PID 1. In a node, Rollcall is PID 1.", init_system);
  say("In an app file, set `plain: true` under the service's x-rollcall.");
  say("Or start the original image with `docker run`, then add it with `rollcall add CONTAINER --port PORT`.");
  say("Or start the app without %s: `rollcall up --entrypoint PROGRAM -- ARGUMENTS`.", init_system);
  exit(BAD_CONFIGURATION);
}

int main(int count, char **words) {
  if (count > 1) become_command(words + 1);
  add_entrypoint_to_app();
  require_startable();

  /* PID 1 ignores signals that it does not handle, so an early stop request would otherwise be lost. */
  signal(SIGTERM, end);
  signal(SIGINT, end);
  signal(SIGQUIT, end);
  make_places();
  make_scandir();
  set_stop_signal();
  each_service_at_once(PLAIN, start_at_once);
  provide_home();
  keep_environment();
  /* Set up log collection before any service can write a line. */
  const char *collector = getenv("ROLLCALL_SYSLOG");
  if (collector && collector[0] != '\0') run((char *[]){PROGRAMS "/node", COLLECT, NULL});
  guard_terminal();
  become((char *[]){PROGRAMS "/s6-svscan", SCANDIR, NULL});
}
