/*
 * confine offline|no-chmod COMMAND...
 *
 * Executes a command under a seccomp filter, which needs no privilege, unlike a network namespace.
 *
 * offline   It can only open Unix sockets, yields CPU and memory to all other processes, and dies with its parent.
 * no-chmod  Its calls of chmod succeed without an effect.
 */
#include <errno.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <signal.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#define LOAD(field) BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, field))
/* Skips as many instructions as the second or the third argument specifies. */
#define COMPARE(value, if_equal, otherwise) BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, value, if_equal, otherwise)
#define RETURN(action) BPF_STMT(BPF_RET | BPF_K, action)
#define PROGRAM(filter) ((struct sock_fprog){sizeof filter / sizeof *filter, filter})

static struct sock_filter offline[] = {
    LOAD(nr),
    COMPARE(SYS_socket, 0, 3),
    LOAD(args[0]),
    COMPARE(AF_UNIX, 1, 0),
    RETURN(SECCOMP_RET_ERRNO | ENETDOWN),
    RETURN(SECCOMP_RET_ALLOW),
};

static struct sock_filter no_chmod[] = {
    LOAD(nr),
    COMPARE(SYS_fchmodat, 0, 1),
    RETURN(SECCOMP_RET_ERRNO | 0),
    RETURN(SECCOMP_RET_ALLOW),
};

static void yield(void) {
  prctl(PR_SET_PDEATHSIG, SIGKILL);
  setpriority(PRIO_PROCESS, 0, 10);
  FILE *score = fopen("/proc/self/oom_score_adj", "w");
  if (!score) return;
  fputs("1000", score);
  fclose(score);
}

int main(int count, char **words) {
  int is_offline = count > 2 && !strcmp(words[1], "offline");
  if (!is_offline && (count < 3 || strcmp(words[1], "no-chmod"))) {
    fputs("usage: confine offline|no-chmod COMMAND...\n", stderr);
    return 64;
  }
  struct sock_fprog program = is_offline ? PROGRAM(offline) : PROGRAM(no_chmod);
  if (prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) != 0 || prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &program) != 0) {
    perror("confine: seccomp");
    return 71;
  }
  if (is_offline) yield();
  execvp(words[2], words + 2);
  perror(words[2]);
  return 127;
}
