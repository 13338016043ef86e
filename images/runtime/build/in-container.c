/*
 * in-container [-d DIRECTORY] [-v VARIABLE] [-f FILE] [-p VARIABLE=PORT] [-n DESCRIPTOR] WORD...
 *
 * Executes a command as if the container had been started with it: with the container's original environment
 * and working directory, and with only stdin, stdout and stderr open.
 *
 * -d  runs the command in this directory
 * -v  reads the command line from this variable, unless it is unset or blank
 * -f  otherwise reads NUL-terminated arguments from this file, if it exists, and then leaves PWD unchanged
 * -p  sets PORT from this variable, or to the default if it is unset or empty; an existing PORT is kept
 * -n  leaves this file descriptor open
 *
 * A command line is split by the rules of xargs:
 * https://pubs.opengroup.org/onlinepubs/9799919799/utilities/xargs.html
 * - whitespace separates words;
 * - text between two ' or two " on one line is literal, including backslashes and the other quote;
 * - a backslash outside quotes escapes the next character;
 * - nothing else is special: there are no variables, globs or operators.
 */
#define _GNU_SOURCE
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>
#include "container.h"

/* EX_CONFIG of sysexits.h. */
enum { BAD_CONFIGURATION = 78, NOT_FOUND = 127, NOT_EXECUTABLE = 126, OS_ERROR = 71 };

extern char **environ;

static int is_blank(char each) { return strchr(" \t\n\v\f\r", each) != NULL; }

/* Splits in place. Returns NULL where a quote is not closed on its line. */
static char **split(char *line) {
  char **words = calloc(strlen(line) / 2 + 2, sizeof *words);
  size_t count = 0;
  char *to = line;
  for (char *from = line; words; count++) {
    while (*from && is_blank(*from)) from++;
    if (!*from) return words;
    words[count] = to;
    while (*from && !is_blank(*from)) {
      if (*from == '\\' && from[1]) {
        *to++ = from[1];
        from += 2;
      } else if (*from == '"' || *from == '\'') {
        char *close = from + 1 + strcspn(from + 1, *from == '"' ? "\"\n" : "'\n");
        if (*close != *from) return NULL;
        memmove(to, from + 1, close - from - 1);
        to += close - from - 1;
        from = close + 1;
      } else {
        *to++ = *from++;
      }
    }
    if (*from) from++;
    *to++ = '\0';
  }
  return words;
}

static char **read_words(const char *path) {
  FILE *file = fopen(path, "re");
  struct stat status;
  if (!file || fstat(fileno(file), &status) != 0) return NULL;
  char *text = calloc(status.st_size + 1, 1);
  size_t length = text ? fread(text, 1, status.st_size, file) : 0;
  char **words = calloc(length + 1, sizeof *words);
  fclose(file);
  if (!words) return NULL;
  for (size_t at = 0, count = 0; at < length; at += strlen(text + at) + 1) words[count++] = text + at;
  return words[0] ? words : NULL;
}

/* Stops the container. The working directory is still the service directory, inside the scan directory. */
static int reject(const char *variable, const char *why) {
  printf("%s %s\n", variable, why);
  fflush(stdout);
  pid_t child = fork();
  if (child == 0) {
    if (chdir("..") == 0) execl(".s6-svscan/fail", ".s6-svscan/fail", "78", NULL);
    _exit(OS_ERROR);
  }
  if (child > 0) waitpid(child, NULL, 0);
  return BAD_CONFIGURATION;
}

static int begins(const char *text, const char *with) { return !strncmp(text, with, strlen(with)); }

/* Whether the service's own environment overrides a hidden variable. */
static int is_set_anew(const char *variable) {
  size_t length = strcspn(variable, "=") + 1;
  for (char **each = environ; *each; each++) {
    if (!strncmp(*each, variable, length) && !begins(variable, "PATH=")) return 1;
  }
  return 0;
}

/* Removes the runtime's own variables, and restores those that /init has hidden. */
static void restore_environment(void) {
  size_t length = 0, count = 0;
  while (environ[length]) length++;
  char **given = calloc(length + 1, sizeof *given);
  if (!given) exit(OS_ERROR);
  for (size_t at = 0; at < length; at++) {
    char *variable = environ[at];
    if (begins(variable, KEPT_DIRECTORY "=") || begins(variable, "PATH=")) continue;
    if (!begins(variable, KEPT)) given[count++] = variable;
    else if (!is_set_anew(variable + strlen(KEPT))) given[count++] = variable + strlen(KEPT);
  }
  environ = given;
}

static void set_port(char *given) {
  char *fallback = strchr(given, '=');
  if (!fallback) exit(BAD_CONFIGURATION);
  *fallback++ = '\0';
  const char *port = getenv(given);
  if (!port || !port[0]) port = fallback;
  /* A non-numeric value means that the app has no port. */
  if (port[strspn(port, "0123456789")] == '\0') setenv("PORT", port, 0);
}

/*
 * Uses the raw system call, because glibc's posix_spawn leaves two signals ignored that signal() cannot
 * reset.
 */
static void reset_signals(void) {
  const unsigned long by_default[4] = {0};
  sigset_t none;
  sigemptyset(&none);
  for (int number = 1; number < NSIG; number++) syscall(SYS_rt_sigaction, number, by_default, NULL, NSIG / 8);
  sigprocmask(SIG_SETMASK, &none, NULL);
}

int main(int argc, char **argv) {
  char *port = NULL;
  const char *directory = NULL, *variable = NULL, *file = NULL;
  int open_descriptor = -1;
  for (int option; (option = getopt(argc, argv, "+d:v:f:p:n:")) != -1;) {
    if (option == 'd') directory = optarg;
    else if (option == 'v') variable = optarg;
    else if (option == 'f') file = optarg;
    else if (option == 'p') port = optarg;
    else if (option == 'n') open_descriptor = atoi(optarg);
    else return BAD_CONFIGURATION;
  }
  char **command = argv + optind;
  const char *line = variable ? getenv(variable) : NULL;
  char **given = NULL;
  if (line && line[strspn(line, " \t\n\v\f\r")] != '\0') {
    command = split(strdup(line));
    if (!command) return reject(variable, "cannot be split into words: close each quote on the line where it opens");
  } else if (file && (given = read_words(file))) {
    command = given;
  }
  if (!command[0]) return reject(variable ? variable : "in-container", "is not set, and there is no default command");
  const char *own = getenv(KEPT_DIRECTORY);
  if (!directory) directory = own ? own : "/";
  if (chdir(directory) != 0) {
    fprintf(stderr, "%s: %s\n", directory, strerror(errno));
    return OS_ERROR;
  }
  if (own) {
    restore_environment();
    if (!given) setenv("PWD", own, 1);
  }
  if (port) set_port(port);

  if (open_descriptor > 3) syscall(SYS_close_range, 3, open_descriptor - 1, 0);
  syscall(SYS_close_range, open_descriptor < 3 ? 3 : open_descriptor + 1, ~0U, 0);
  reset_signals();
  execvp(command[0], command);
  fprintf(stderr, "%s: %s\n", command[0], strerror(errno));
  return errno == ENOENT ? NOT_FOUND : NOT_EXECUTABLE;
}
