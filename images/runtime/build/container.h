/* Definitions shared by /init and in-container. */
#ifndef CONTAINER_H
#define CONTAINER_H

/*
 * The runtime's executables. This directory is first in the runtime's PATH and is never added to the app's.
 */
#define PROGRAMS "/opt/rollcall/bin"
/* The search path to use if PATH is unset. */
#define DEFAULT_PATH "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
/*
 * The prefix that hides a container variable from the runtime's own processes. Shells cannot create such
 * names, so they do not collide.
 */
#define KEPT ".app."
/* The variable that preserves the container's working directory. */
#define KEPT_DIRECTORY ".app.."

#endif
