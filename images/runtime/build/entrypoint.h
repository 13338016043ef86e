/* The ENTRYPOINT of a wrapped image, which `rollcall wrap` records because init takes its place. */
#ifndef ENTRYPOINT_H
#define ENTRYPOINT_H

/* Prepends the image's ENTRYPOINT, if it applies, to the command of `docker run IMAGE COMMAND`. */
char **with_entrypoint(char **command);

/* Does the same for the command line in ROLLCALL_COMMAND, by changing the variable. */
void add_entrypoint_to_app(void);

/* Returns the name of the init system that the app would start, if that only works as PID 1; otherwise NULL. */
const char *app_that_needs_pid_1(void);

#endif
