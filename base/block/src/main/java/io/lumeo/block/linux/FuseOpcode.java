package io.lumeo.block.linux;

/// The opcodes of `linux/fuse.h` that Lumeo handles.
public enum FuseOpcode {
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
  FALLOCATE(43),
  RENAME2(45),
  OTHER(0);

  private static final FuseOpcode[] ALL = values();

  private final int number;

  FuseOpcode(int number) {
    this.number = number;
  }

  /// Returns the opcode with this number, or [#OTHER].
  public static FuseOpcode of(int number) {
    for (var opcode : ALL) {
      if (opcode.number == number) {
        return opcode;
      }
    }
    return OTHER;
  }

  public int number() {
    return number;
  }
}
