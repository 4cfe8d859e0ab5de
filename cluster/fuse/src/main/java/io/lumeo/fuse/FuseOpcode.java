package io.lumeo.fuse;

import java.util.Arrays;

/// The opcodes of `linux/fuse.h` that the mount handles.
enum FuseOpcode {
  LOOKUP(1),
  FORGET(2),
  GETATTR(3),
  SETATTR(4),
  SYMLINK(6),
  MKNOD(8),
  MKDIR(9),
  UNLINK(10),
  RMDIR(11),
  RENAME(12),
  LINK(13),
  OPEN(14),
  READ(15),
  WRITE(16),
  STATFS(17),
  RELEASE(18),
  FSYNC(20),
  FLUSH(25),
  INIT(26),
  OPENDIR(27),
  READDIR(28),
  RELEASEDIR(29),
  CREATE(35),
  BATCH_FORGET(42),
  RENAME2(45),
  OTHER(0);

  final int number;

  FuseOpcode(int number) {
    this.number = number;
  }

  static FuseOpcode of(int number) {
    return Arrays.stream(values()).filter(it -> it.number == number).findAny().orElse(OTHER);
  }
}
