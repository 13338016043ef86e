/*
 * Docker passes any command to the image's ENTRYPOINT. A node also accepts a complete command line, which names its own
 * program, so the ENTRYPOINT is left out where it would take that program's name for an argument. docs/reference/containers.md has the rules.
 */
#define _GNU_SOURCE
#include <ctype.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>
#include <unistd.h>
#include "container.h"
#include "entrypoint.h"

/* The image's ENTRYPOINT, and the same followed by its CMD. Each word ends with a NUL. */
#define ENTRYPOINT_FILE "/opt/rollcall/app/entrypoint"
#define COMMAND_FILE "/opt/rollcall/app/command"
#define COMMAND_VARIABLE "ROLLCALL_COMMAND"

/* EX_OSERR of sysexits.h. */
enum { OS_ERROR = 71 };

static void *allocate(size_t count, size_t size) {
  void *memory = calloc(count, size);
  if (!memory) exit(OS_ERROR);
  return memory;
}

static size_t count_words(char **words) {
  size_t count = 0;
  while (words[count]) count++;
  return count;
}

/* A missing file has no words. */
static char **read_words(const char *path) {
  FILE *file = fopen(path, "re");
  struct stat status;
  size_t size = file && fstat(fileno(file), &status) == 0 ? status.st_size : 0;
  char *text = allocate(size + 1, 1);
  char **words = allocate(size + 1, sizeof *words);
  if (!file) return words;
  size = fread(text, 1, size, file);
  fclose(file);
  for (size_t at = 0, count = 0; at < size; at += strlen(text + at) + 1) words[count++] = text + at;
  return words;
}

static int is_executable(const char *path) {
  struct stat status;
  return stat(path, &status) == 0 && S_ISREG(status.st_mode) && access(path, X_OK) == 0;
}

/* The file that execvp(3) would run, or NULL. */
static const char *find_program(const char *name) {
  if (strchr(name, '/')) return is_executable(name) ? name : NULL;
  const char *path = getenv("PATH");
  char *directories = strdup(path ? path : DEFAULT_PATH);
  for (char *directory, *file; (directory = strsep(&directories, ":"));) {
    if (asprintf(&file, "%s/%s", directory[0] ? directory : ".", name) < 0) exit(OS_ERROR);
    if (is_executable(file)) return file;
  }
  return NULL;
}

/* Returns the beginning of the program if it is a script, or an empty string otherwise. */
static const char *read_script(const char *name) {
  enum { LENGTH = 8192 };
  const char *path = find_program(name);
  FILE *file = path ? fopen(path, "re") : NULL;
  if (!file) return "";
  char *text = allocate(LENGTH + 1, 1);
  size_t length = fread(text, 1, LENGTH, file);
  fclose(file);
  return length > 2 && !strncmp(text, "#!", 2) ? text : "";
}

static const char *init_system(const char *name) {
  char resolved[PATH_MAX];
  const char *path = find_program(name);
  if (!path || !realpath(path, resolved)) return NULL;
  if (!strcmp(basename(resolved), "systemd")) return "systemd";
  return strstr(read_script(name), "\nexec s6-overlay-suexec") ? "s6-overlay" : NULL;
}

/* Whether the ENTRYPOINT runs its arguments as a command, as docker-entrypoint.sh and `tini --` do. */
static int is_launcher(char **entrypoint) {
  size_t count = count_words(entrypoint);
  if (init_system(entrypoint[0])) return 0;
  if (!strcmp(entrypoint[count - 1], "--")) return 1;
  /* `sh -c` does not run the words after its script. */
  if (count > 1 && !strcmp(entrypoint[1], "-c")) return 0;
  char **image_command = read_words(COMMAND_FILE);
  const char *first = count_words(image_command) > count ? image_command[count] : NULL;
  if (!first || !find_program(first)) return 0;
  /* In `python /app/main.py`, the file may be executable too. */
  return !strchr(first, '/') || read_script(entrypoint[0])[0] != '\0';
}

static int is_turned_off(void) {
  const char *value = getenv("ROLLCALL_ENTRYPOINT");
  return value && !strcasecmp(value, "off");
}

/* Whether the ENTRYPOINT precedes a command that begins with this word. */
static int applies(char **entrypoint, const char *first) {
  if (!entrypoint[0] || is_turned_off()) return 0;
  if (!find_program(first)) return 1;
  for (char **word = entrypoint; *word; word++) {
    if (!strcmp(basename(*word), basename(first))) return 0;
  }
  return is_launcher(entrypoint);
}

char **with_entrypoint(char **command) {
  char **entrypoint = read_words(ENTRYPOINT_FILE);
  if (!applies(entrypoint, command[0])) return command;
  size_t before = count_words(entrypoint), after = count_words(command);
  char **all = allocate(before + after + 1, sizeof *all);
  memcpy(all, entrypoint, before * sizeof *all);
  memcpy(all + before, command, after * sizeof *all);
  return all;
}

/* The first word of ROLLCALL_COMMAND, by the quoting rules of in-container; NULL if it is unset or blank. */
static char *first_word_of_variable(void) {
  const char *from = getenv(COMMAND_VARIABLE);
  while (from && isspace((unsigned char)*from)) from++;
  if (!from || !*from) return NULL;
  char *word = allocate(strlen(from) + 1, 1), *to = word;
  for (char quote = '\0'; *from && (quote || !isspace((unsigned char)*from)); from++) {
    if (*from == quote) quote = '\0';
    else if (!quote && (*from == '"' || *from == '\'')) quote = *from;
    else if (!quote && *from == '\\' && from[1]) *to++ = *++from;
    else *to++ = *from;
  }
  return word;
}

static void write_quoted(const char *word, FILE *line) {
  if (!word[0]) fputs("''", line);
  for (; *word; word++) {
    if (isspace((unsigned char)*word) || strchr("'\"\\", *word)) fputc('\\', line);
    fputc(*word, line);
  }
  fputc(' ', line);
}

void add_entrypoint_to_app(void) {
  const char *first = first_word_of_variable();
  char **entrypoint = read_words(ENTRYPOINT_FILE);
  if (!first || !applies(entrypoint, first)) return;
  char *text;
  size_t size;
  FILE *line = open_memstream(&text, &size);
  if (!line) exit(OS_ERROR);
  for (char **word = entrypoint; *word; word++) write_quoted(*word, line);
  fputs(getenv(COMMAND_VARIABLE), line);
  if (fclose(line) != 0 || setenv(COMMAND_VARIABLE, text, 1) != 0) exit(OS_ERROR);
}

const char *app_that_needs_pid_1(void) {
  const char *first = first_word_of_variable();
  if (!first) first = read_words(COMMAND_FILE)[0];
  return first ? init_system(first) : NULL;
}
