// Preloaded into User Mode Linux, so that Debian 12's also boots on a processor with AMX.
//
// That kernel keeps a guest's floating-point registers in a buffer of a fixed size, and the host
// refuses to set them from one that is shorter than its own. This pads the buffer with zeroes: the
// registers that it lacks are those of AMX, which no guest uses.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <elf.h>
#include <stdarg.h>
#include <string.h>
#include <sys/ptrace.h>
#include <sys/types.h>
#include <sys/uio.h>

static long (*next)(enum __ptrace_request, ...);

// The kernel traces from one thread, whose stacks are too small for this.
static char padded[64 << 10];
static size_t host_size;

__attribute__((constructor)) static void find_next(void) { next = dlsym(RTLD_NEXT, "ptrace"); }

static long set_xstate(pid_t pid, const struct iovec *state) {
  if (host_size == 0) {
    struct iovec whole = {padded, sizeof padded};
    if (next(PTRACE_GETREGSET, pid, (long)NT_X86_XSTATE, &whole) != 0) {
      return -1;
    }
    host_size = whole.iov_len;
    memset(padded, 0, host_size);
  }
  if (state->iov_len >= host_size) {
    return next(PTRACE_SETREGSET, pid, (long)NT_X86_XSTATE, state);
  }
  memcpy(padded, state->iov_base, state->iov_len);
  return next(PTRACE_SETREGSET, pid, (long)NT_X86_XSTATE, &(struct iovec){padded, host_size});
}

long ptrace(enum __ptrace_request request, ...) {
  va_list arguments;
  va_start(arguments, request);
  pid_t pid = va_arg(arguments, pid_t);
  void *address = va_arg(arguments, void *);
  void *data = va_arg(arguments, void *);
  va_end(arguments);
  return request == PTRACE_SETREGSET && (unsigned)(size_t)address == NT_X86_XSTATE
             ? set_xstate(pid, data)
             : next(request, pid, address, data);
}
