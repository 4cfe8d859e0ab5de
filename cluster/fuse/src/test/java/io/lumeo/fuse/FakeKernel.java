package io.lumeo.fuse;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.block.linux.FuseOpcode;
import io.lumeo.cluster.files.VersionedFileStore;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/// Simulates the kernel and `/proc` for a [FuseRequestHandler]. Error replies are thrown as
/// [FuseException].
final class FakeKernel implements ProcessInspector, AutoCloseable {
  static final int O_WRONLY = 1;
  static final int O_EXCL = 0x80;
  static final int O_TRUNC = 0x200;
  static final int O_APPEND = 0x400;

  /// An open file.
  record Open(long node, long handle) {}

  final List<String> warnings = new ArrayList<>();
  final FuseRequestHandler session;

  /// The calling thread.
  int thread = 1;

  boolean killed;
  boolean stillOpen;

  private final ExecutorService threads = Executors.newCachedThreadPool();

  FakeKernel(VersionedFileStore files, String prefix) {
    var clock = InstantSource.fixed(Instant.ofEpochSecond(1000));
    session =
        new FuseRequestHandler(
            files,
            prefix,
            new FuseReplyEncoder(0, 0),
            this,
            threads,
            clock,
            () -> new FuseMount.Capacity(0, 0),
            warnings::add);
  }

  @Override
  public int processOf(int thread) {
    return thread;
  }

  @Override
  public boolean isKilled(int thread) {
    return killed;
  }

  @Override
  public boolean hasFatalSignal(int thread) {
    return killed;
  }

  @Override
  public boolean mayStillWrite(Set<Integer> processes, long inode) {
    return stillOpen;
  }

  long lookUp(String name) throws FuseException {
    return call(FuseOpcode.LOOKUP, InodeTable.ROOT, name).getLong();
  }

  Open create(String name, int flags) throws FuseException {
    var reply = call(FuseOpcode.CREATE, InodeTable.ROOT, flags | O_WRONLY, 0644, 0L, name);
    return new Open(reply.getLong(0), reply.getLong(128));
  }

  Open open(String name, int flags) throws FuseException {
    long node = lookUp(name);
    return new Open(node, call(FuseOpcode.OPEN, node, flags, 0).getLong());
  }

  void write(Open file, long offset, String text) throws FuseException {
    write(file, offset, text, 0);
  }

  void write(Open file, long offset, String text, int flags) throws FuseException {
    var bytes = text.getBytes(ISO_8859_1);
    call(
        FuseOpcode.WRITE, file.node(), file.handle(), offset, bytes.length, 0, 0L, flags, 0, bytes);
  }

  String read(Open file, long offset, int length) throws FuseException {
    return ISO_8859_1
        .decode(call(FuseOpcode.READ, file.node(), file.handle(), offset, length))
        .toString();
  }

  /// A request that names only an open file.
  void send(FuseOpcode opcode, Open file) throws FuseException {
    call(opcode, file.node(), file.handle());
  }

  void truncate(Open file, long sizeBytes) throws FuseException {
    call(FuseOpcode.SETATTR, file.node(), 8 | 64, 0, file.handle(), sizeBytes, new byte[64]);
  }

  void setModeAndTime(long node, int mode, long seconds, int nanos) throws FuseException {
    call(
        FuseOpcode.SETATTR,
        node,
        1 | 32,
        new byte[36],
        seconds,
        0L,
        0,
        nanos,
        0,
        mode,
        new byte[16]);
  }

  /// Sets the attributes that `valid` selects to the values in the order of [#attributes].
  void setAttributes(long node, int valid, int[] values) throws FuseException {
    call(
        FuseOpcode.SETATTR,
        node,
        valid,
        new byte[28],
        (long) values[3],
        (long) values[4],
        0L,
        new byte[12],
        values[0],
        0,
        values[1],
        values[2],
        0);
  }

  /// The permissions, user, group, and the seconds of the access and modification times.
  int[] attributes(long node) throws FuseException {
    var reply = call(FuseOpcode.GETATTR, node);
    return new int[] {
      reply.getInt(76) & 07777,
      reply.getInt(84),
      reply.getInt(88),
      (int) reply.getLong(40),
      (int) reply.getLong(48)
    };
  }

  /// The mode in octal, the seconds and the nanoseconds of the time.
  String modeAndTime(long node) throws FuseException {
    var reply = call(FuseOpcode.GETATTR, node);
    return "%o %d %d".formatted(reply.getInt(76), reply.getLong(48), reply.getInt(68));
  }

  /// The names in the root, a directory's with `/`. Of each reply it takes only the first entry, as
  /// the kernel does for a program with a small buffer.
  List<String> list() throws FuseException {
    long handle = call(FuseOpcode.OPENDIR, InodeTable.ROOT).getLong();
    var names = new ArrayList<String>();
    for (long offset = 0; ; ) {
      var reply = call(FuseOpcode.READDIR, InodeTable.ROOT, handle, offset, 4096);
      if (!reply.hasRemaining()) {
        return names;
      }
      offset = reply.getLong(8);
      names.add(
          UTF_8.decode(reply.slice(24, reply.getInt(16))) + (reply.getInt(20) == 4 ? "/" : ""));
    }
  }

  ByteBuffer call(FuseOpcode opcode, long node, Object... fields) throws FuseException {
    var out = ByteBuffer.allocate(4096).order(ByteOrder.nativeOrder());
    out.putInt(0)
        .putInt(opcode.number())
        .putLong(7)
        .putLong(node)
        .putLong(0)
        .putInt(thread)
        .putInt(0);
    for (var field : fields) {
      switch (field) {
        case Integer number -> out.putInt(number);
        case Long number -> out.putLong(number);
        case byte[] bytes -> out.put(bytes);
        default -> out.put((field + "\0").getBytes(UTF_8));
      }
    }
    var bytes = session.process(FuseRequest.parse(Arrays.copyOf(out.array(), out.position())));
    var reply = ByteBuffer.wrap(bytes).order(ByteOrder.nativeOrder());
    if (bytes.length == 0) {
      return reply;
    }
    assertThat(reply.getInt()).isEqualTo(bytes.length);
    int error = reply.getInt();
    assertThat(reply.getLong()).isEqualTo(7);
    if (error != 0) {
      throw new FuseException(-error);
    }
    return reply.slice().order(ByteOrder.nativeOrder());
  }

  /// Returns when no upload is left.
  @Override
  public void close() {
    session.discardUncommitted();
    threads.close();
  }
}
