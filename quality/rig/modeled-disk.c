// A FUSE file system with one file, "disk", that answers like a slow disk. See the script modeled-disk.
//
//   modeled-disk MOUNT_POINT SIZE_MIB IOPS MIB_PER_SECOND LATENCY_MICROS SEEK_MICROS
//
// Requests are served in order of arrival. Each occupies the disk for its transfer or for 1/IOPS, whichever is longer,
// and for a seek unless it continues the previous one. The reply follows after the latency, which overlaps with later
// requests. There is no write cache, so a flush is free. The content is kept in memory.
#define _GNU_SOURCE
#define FUSE_USE_VERSION 35
#include <errno.h>
#include <fuse3/fuse_lowlevel.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <time.h>

enum { DISK_INODE = 2, MAX_PENDING = 4096, PAGE_BYTES = 4096 };

struct reply {
  fuse_req_t request;
  const char *data; // null for a write
  size_t bytes;
  double due;
};

static char *content;
static off_t size_bytes, head_position;
static double iops, bytes_per_second, latency, seek, busy_until;
static struct reply pending[MAX_PENDING];
static unsigned long queued, answered;

static double now(void) {
  struct timespec time;
  clock_gettime(CLOCK_MONOTONIC, &time);
  return time.tv_sec + time.tv_nsec / 1e9;
}

static double max(double a, double b) { return a > b ? a : b; }

static void enqueue(fuse_req_t request, const char *data, size_t bytes, off_t offset) {
  busy_until = max(busy_until, now()) + max(1 / iops, bytes / bytes_per_second) + (offset == head_position ? 0 : seek);
  head_position = offset + bytes;
  pending[queued++ % MAX_PENDING] = (struct reply){request, data, bytes, busy_until + latency};
}

static void answer_due_requests(void) {
  for (; answered < queued && pending[answered % MAX_PENDING].due <= now(); answered++) {
    struct reply *reply = &pending[answered % MAX_PENDING];
    if (reply->data) {
      fuse_reply_buf(reply->request, reply->data, reply->bytes);
    } else {
      fuse_reply_write(reply->request, reply->bytes);
    }
  }
}

static struct stat attributes(fuse_ino_t inode) {
  return inode == DISK_INODE ? (struct stat){.st_ino = inode, .st_mode = S_IFREG | 0600, .st_nlink = 1, .st_size = size_bytes}
                             : (struct stat){.st_ino = inode, .st_mode = S_IFDIR | 0700, .st_nlink = 2};
}

static void on_init(void *unused, struct fuse_conn_info *connection) {
  connection->max_background = connection->congestion_threshold = MAX_PENDING / 2;
}

static void on_lookup(fuse_req_t request, fuse_ino_t parent, const char *name) {
  struct fuse_entry_param entry = {.ino = DISK_INODE, .attr = attributes(DISK_INODE), .attr_timeout = 1e6, .entry_timeout = 1e6};
  if (strcmp(name, "disk") == 0) {
    fuse_reply_entry(request, &entry);
  } else {
    fuse_reply_err(request, ENOENT);
  }
}

static void on_getattr(fuse_req_t request, fuse_ino_t inode, struct fuse_file_info *file) {
  struct stat status = attributes(inode);
  fuse_reply_attr(request, &status, 1e6);
}

static void on_read(fuse_req_t request, fuse_ino_t inode, size_t bytes, off_t offset, struct fuse_file_info *file) {
  enqueue(request, content + offset, max(0, offset + (off_t)bytes > size_bytes ? size_bytes - offset : (off_t)bytes), offset);
}

static void on_write(fuse_req_t request, fuse_ino_t inode, const char *data, size_t bytes, off_t offset, struct fuse_file_info *file) {
  if (offset + (off_t)bytes > size_bytes) {
    fuse_reply_err(request, ENOSPC);
    return;
  }
  enqueue(request, NULL, bytes, offset);
  memcpy(content + offset, data, bytes);
}

// A loop device turns both discards and write-zeroes into this.
static void on_fallocate(fuse_req_t request, fuse_ino_t inode, int mode, off_t offset, off_t bytes, struct fuse_file_info *file) {
  memset(content + offset, 0, bytes);
  fuse_reply_err(request, 0);
}

static int serve(struct fuse_session *session) {
  struct pollfd device = {.fd = fuse_session_fd(session), .events = POLLIN};
  struct fuse_buf buffer = {0};
  while (!fuse_session_exited(session)) {
    answer_due_requests();
    double wait = answered < queued ? max(0, pending[answered % MAX_PENDING].due - now()) : 1;
    struct timespec timeout = {wait, (wait - (long)wait) * 1e9};
    if (ppoll(&device, 1, &timeout, NULL) > 0) {
      int received = fuse_session_receive_buf(session, &buffer);
      if (received > 0) {
        fuse_session_process_buf(session, &buffer);
      } else if (received != -EINTR) {
        return received < 0;
      }
    }
  }
  return 0;
}

int main(int count, char **arguments) {
  if (count != 7) {
    fputs("usage: modeled-disk MOUNT_POINT SIZE_MIB IOPS MIB_PER_SECOND LATENCY_MICROS SEEK_MICROS\n", stderr);
    return 2;
  }
  size_bytes = atol(arguments[2]) << 20;
  iops = atof(arguments[3]);
  bytes_per_second = atof(arguments[4]) * (1 << 20);
  latency = atof(arguments[5]) / 1e6;
  seek = atof(arguments[6]) / 1e6;
  content = mmap(NULL, size_bytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  if (content == MAP_FAILED) {
    perror("modeled-disk: mmap");
    return 1;
  }
  madvise(content, size_bytes, MADV_HUGEPAGE);
  prctl(PR_SET_TIMERSLACK, 1);
  struct fuse_lowlevel_ops operations = {
      .init = on_init, .lookup = on_lookup, .getattr = on_getattr, .read = on_read, .write = on_write, .fallocate = on_fallocate};
  struct fuse_args options = FUSE_ARGS_INIT(1, arguments);
  struct fuse_session *session = fuse_session_new(&options, &operations, sizeof operations, NULL);
  if (!session || fuse_session_mount(session, arguments[1]) != 0 || fuse_daemonize(0) != 0) {
    return 1;
  }
  // In a virtual machine, the first touch of a page can take longer than the modeled transfer.
  for (off_t at = 0; at < size_bytes; at += PAGE_BYTES) {
    content[at] = 0;
  }
  return serve(session);
}
