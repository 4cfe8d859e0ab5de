// Runs in the virtual machine of the tests: writes to a disk until it is terminated, and verifies
// what it wrote. It exits with 1 after the first I/O error or wrong block.
//
//   workload DISK PROGRESS_FILE
//
// Write number n stamps the start of slot n, modulo the number of slots. A slot is as large as a
// pool's data block, so the first pass allocates with every write. Few writes are flushed, and all
// bypass the guest's cache: a write that the storage acknowledges and then loses is detected.
#define _GNU_SOURCE
#include <fcntl.h>
#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { BLOCK = 4096, WORDS = BLOCK / 8, SLOT = 65536, FLUSH_EVERY = 500, PAUSE_MICROS = 3000 };

static _Alignas(BLOCK) uint64_t expected[WORDS], found[WORDS];
static volatile sig_atomic_t terminated;
static uint64_t slots;
static int disk;

static void terminate(int number) { terminated = number; }

static void require(int condition, const char *action, uint64_t n) {
  if (!condition) {
    printf("FAILED to %s, at write %lu: %m\n", action, n);
    exit(1);
  }
}

static off_t stamp(uint64_t n) {
  for (int i = 0; i < WORDS; i++) {
    expected[i] = (n + 1) * WORDS + i;
  }
  return n % slots * SLOT;
}

static void verify(uint64_t n) {
  require(pread(disk, found, BLOCK, stamp(n)) == BLOCK, "read", n);
  require(memcmp(found, expected, BLOCK) == 0, "verify", n);
}

int main(int count, char **arguments) {
  require(count == 3, "parse the arguments", 0);
  disk = open(arguments[1], O_RDWR | O_DIRECT);
  int progress = open(arguments[2], O_WRONLY | O_CREAT, 0644);
  require(disk >= 0 && progress >= 0, "open", 0);
  slots = lseek(disk, 0, SEEK_END) / SLOT;
  signal(SIGTERM, terminate);
  uint64_t n = 0;
  for (; !terminated; n++) {
    require(pwrite(disk, expected, BLOCK, stamp(n)) == BLOCK, "write", n);
    require((n + 1) % FLUSH_EVERY != 0 || fdatasync(disk) == 0, "flush", n);
    verify(n - random() % (n < slots ? n + 1 : slots));
    char line[24];
    require(pwrite(progress, line, sprintf(line, "%lu\n", n + 1), 0) > 0, "report", n);
    usleep(PAUSE_MICROS);
  }
  for (uint64_t earlier = n < slots ? 0 : n - slots; earlier < n; earlier++) {
    verify(earlier);
  }
  printf("verified %lu writes\n", n);
}
