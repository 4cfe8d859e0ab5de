package io.lumeo.host.bridge;

import io.lumeo.block.aio.NativeBuffer;
import io.lumeo.block.aio.NativeBufferPool;
import io.lumeo.block.linux.Epoll;
import io.lumeo.block.linux.Errno;
import io.lumeo.block.linux.FuseDevice;
import io.lumeo.block.linux.LinuxSyscalls;
import io.lumeo.nbd.protocol.NbdCommand;
import io.lumeo.nbd.protocol.NbdProtocol;
import java.io.Closeable;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.lang.foreign.MemorySegment;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;

/// The event loop of a bridge: it turns the kernel's requests for one FUSE file into NBD requests.
/// It never waits for the server, so `df` and `losetup` get their answers during an outage. Not
/// thread-safe.
public final class BridgeServer implements Closeable {
  private static final System.Logger LOG = System.getLogger(BridgeServer.class.getName());
  private static final String MOUNT_OPTIONS =
      "fsname=lumeo,nosuid,nodev,default_permissions,max_read=" + FuseDiskMessage.MAX_IO_BYTES;
  private static final int BUFFER_BYTES = FuseDiskMessage.WRITE_DATA + FuseDiskMessage.MAX_IO_BYTES;

  /// A smaller write is copied, so that it does not keep a buffer of the largest size.
  private static final int LARGE_BYTES = 128 << 10;

  private static final int IDLE_MILLIS = 5000;
  private static final int FALLOC_FL_KEEP_SIZE = 1;
  private static final int FALLOC_FL_PUNCH_HOLE = 2;
  private static final int FALLOC_FL_ZERO_RANGE = 0x10;

  private final Epoll epoll;
  private final ReconnectingNbdLink link;
  private final FuseDevice fuse;
  private final boolean canZero;
  private final boolean isWritable;
  private final MemorySegment reply = new NativeBuffer(FuseDiskMessage.MAX_REPLY_BYTES).segment();

  /// The value of [#completedChanges] when each pending flush arrived.
  private final Map<Long, Long> changesBeforeFlush = new HashMap<>();

  private NativeBufferPool buffers = newPool();
  private NativeBuffer incoming = buffers.acquire(BUFFER_BYTES);
  private long sizeBytes;
  private long completedChanges;
  private long flushedChanges;
  private boolean hasRequests;
  private boolean hasReplies;

  /// Connects, and mounts the file. Its users block until [#serve] is called.
  BridgeServer(BridgeTarget target, Path file, boolean canZero) throws IOException {
    this.canZero = canZero;
    var connection = target.connect();
    sizeBytes = connection.sizeBytes();
    isWritable = (connection.flags() & NbdProtocol.FLAG_READ_ONLY) == 0;
    epoll = Epoll.open();
    link = new ReconnectingNbdLink(target, connection, epoll);
    fuse = FuseDevice.mount(file, MOUNT_OPTIONS);
    epoll.watch(fuse.descriptor(), 0, Epoll.READABLE);
  }

  /// Runs the process of a [BridgeProcess].
  ///
  /// @param arguments the [BridgeTarget], the file to mount, and whether the export can zero
  public static void main(String[] arguments) {
    var _ = LinuxSyscalls.setIoFlusher(); // refused in most containers
    try (var server =
        new BridgeServer(
            new BridgeTarget(Path.of(arguments[0])),
            Path.of(arguments[1]),
            Boolean.parseBoolean(arguments[2]))) {
      new FileOutputStream(FileDescriptor.out).close();
      server.serve();
    } catch (IOException e) {
      LOG.log(Level.ERROR, String.valueOf(e.getMessage()));
    }
  }

  /// Serves until the file is unmounted.
  void serve() throws IOException {
    Epoll.EventVisitor onReady = this::onReady;
    ReconnectingNbdLink.ReplyHandler onReply = this::complete;
    while (true) {
      hasRequests = false;
      hasReplies = false;
      boolean canShrink = link.isIdle() && buffers.idleBytes() > BUFFER_BYTES;
      if (!epoll.await(canShrink ? IDLE_MILLIS : -1, onReady) && canShrink) {
        buffers = newPool();
        System.gc(); // frees the native memory, and nothing else would start it while idle
      }
      if (hasReplies) {
        link.receive(onReply);
      }
      if (hasRequests && !readRequests()) {
        return;
      }
      link.send();
    }
  }

  @Override
  public void close() throws IOException {
    try (fuse;
        link) {
      epoll.close();
    }
  }

  private void onReady(int descriptor, boolean isReadable) {
    if (descriptor == fuse.descriptor()) {
      hasRequests = true;
    } else {
      hasReplies = isReadable;
    }
  }

  /// Reads one batch, which ends at a large write: that is sent while it is in the processor's
  /// cache. Returns false after an unmount.
  private boolean readRequests() throws IOException {
    int length;
    do {
      length = fuse.readNow(incoming.segment());
      if (length > 0) {
        dispatch(new FuseDiskMessage(incoming.segment()), length);
      }
    } while (length > 0 && length < LARGE_BYTES);
    return length >= 0;
  }

  private void dispatch(FuseDiskMessage request, int length) throws IOException {
    switch (request.opcode()) {
      case READ -> submit(request, NbdCommand.READ, 0, request.ioBytes());
      case WRITE -> submitWrite(request, length);
      case FSYNC -> flush(request);
      case FALLOCATE -> zero(request);
      case INIT -> fuse.write(request.replyToInit(reply));
      case OPEN -> fuse.write(request.replyToOpen(reply));
      case STATFS -> fuse.write(request.replyToStatfs(reply));
      case GETATTR -> fuse.write(request.replyWithAttributes(reply, sizeBytes, isWritable));
      case SETATTR -> {
        sizeBytes = request.newSizeBytes().orElse(sizeBytes);
        fuse.write(request.replyWithAttributes(reply, sizeBytes, isWritable));
      }
      case RELEASE -> answer(request, 0);
      case FORGET, BATCH_FORGET -> {}
      default -> answer(request, Errno.ENOSYS);
    }
  }

  private void submit(FuseDiskMessage request, NbdCommand command, int flags, long lengthBytes) {
    link.add(request.unique(), command, flags, request.offset(), lengthBytes, buffers.acquire(0));
  }

  private void submitWrite(FuseDiskMessage request, int length) {
    var buffer = incoming;
    if (length < LARGE_BYTES) {
      buffer = buffers.acquire(length);
      MemorySegment.copy(incoming.segment(), 0, buffer.segment(), 0, length);
    } else {
      incoming = buffers.acquire(BUFFER_BYTES);
    }
    link.add(request.unique(), NbdCommand.WRITE, 0, request.offset(), request.ioBytes(), buffer);
  }

  /// Omits a flush that has nothing to cover, so that an unmodified file system can be unmounted
  /// without its server.
  private void flush(FuseDiskMessage request) throws IOException {
    if (flushedChanges == completedChanges) {
      answer(request, 0);
    } else {
      changesBeforeFlush.put(request.unique(), completedChanges);
      link.add(request.unique(), NbdCommand.FLUSH, 0, 0, 0, buffers.acquire(0));
    }
  }

  /// A loop device punches a hole both to discard and to zero, so a trim would not be enough.
  private void zero(FuseDiskMessage request) throws IOException {
    int mode = request.fallocateMode() & ~FALLOC_FL_KEEP_SIZE;
    long lengthBytes = request.fallocateBytes();
    if (!canZero) {
      answer(request, Errno.ENOSYS);
    } else if ((mode != FALLOC_FL_PUNCH_HOLE && mode != FALLOC_FL_ZERO_RANGE)
        || lengthBytes >>> Integer.SIZE != 0) {
      answer(request, Errno.EOPNOTSUPP);
    } else {
      int flags = mode == FALLOC_FL_ZERO_RANGE ? NbdProtocol.CMD_FLAG_NO_HOLE : 0;
      submit(request, NbdCommand.WRITE_ZEROES, flags, lengthBytes);
    }
  }

  private void answer(FuseDiskMessage request, int errno) throws IOException {
    fuse.write(FuseDiskMessage.emptyReply(reply, request.unique(), errno));
  }

  /// NBD's error numbers are those of Linux, and its reply header is as long as that of FUSE.
  private void complete(ReconnectingNbdLink.Request request, int errno, MemorySegment message)
      throws IOException {
    buffers.release(request.buffer());
    if (request.command().isMutating()) {
      completedChanges++;
    }
    var covered = changesBeforeFlush.remove(request.cookie());
    if (covered != null && errno == 0) {
      flushedChanges = Math.max(flushedChanges, covered);
    }
    fuse.write(
        errno == 0 && request.command() == NbdCommand.WRITE
            ? FuseDiskMessage.replyToWrite(reply, request.cookie(), request.lengthBytes())
            : FuseDiskMessage.withReplyHeader(message, request.cookie(), errno));
  }

  /// The kernel limits the requests in flight, and so the buffers.
  private static NativeBufferPool newPool() {
    return new NativeBufferPool(Long.MAX_VALUE, NativeBuffer::new);
  }
}
