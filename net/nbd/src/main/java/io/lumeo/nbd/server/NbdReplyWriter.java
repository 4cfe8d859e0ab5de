package io.lumeo.nbd.server;

import io.lumeo.block.BlockDevice;
import io.lumeo.nbd.protocol.NbdChannel;
import io.lumeo.nbd.protocol.NbdCommand;
import io.lumeo.nbd.protocol.NbdError;
import io.lumeo.nbd.protocol.NbdProtocol;
import io.lumeo.nbd.protocol.NbdReplyChunkLayout;
import io.lumeo.nbd.protocol.NbdSimpleReplyLayout;
import io.lumeo.nbd.protocol.NbdStringCodec;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.util.concurrent.locks.ReentrantLock;

/// Writes replies in the transmission phase, batching many into one socket write. Replies never
/// interleave: the lock is held from the first byte of each to its last.
///
/// **Flushing.** While the connection's reader processes requests ([#beginBatch]), replies are only
/// buffered; it flushes them before it blocks on the socket ([#endBatch]). At other times the
/// thread that adds a reply flushes, unless another thread is waiting to add one and will flush
/// both.
///
/// After a socket failure all replies are dropped.
final class NbdReplyWriter {
  /// Replies up to this size are copied into the batch; larger ones are sent from their own buffer.
  private static final int COPY_BYTES = 32 << 10;

  private static final System.Logger LOG = System.getLogger(NbdReplyWriter.class.getName());

  private final NbdChannel channel;
  private final NativeBufferPool pool;
  private final boolean structured;
  private final NativeBuffer buffer;
  private final StallTimer stallTimer = new StallTimer();
  private final ReentrantLock lock = new ReentrantLock();
  private volatile boolean batching;
  private int end; // guarded by lock, as is the buffer
  private volatile boolean broken;

  NbdReplyWriter(NbdChannel channel, NativeBufferPool pool, int bufferBytes, boolean structured) {
    this.channel = channel;
    this.pool = pool;
    this.structured = structured;
    this.buffer = pool.acquire(bufferBytes);
  }

  /// Tracks how long the client has not been reading replies.
  StallTimer stallTimer() {
    return stallTimer;
  }

  /// Whether replies can no longer be sent.
  boolean isBroken() {
    return broken || !channel.socket().isOpen();
  }

  /// Buffers replies until [#endBatch].
  void beginBatch() {
    batching = true;
  }

  /// Flushes the buffered replies and stops batching.
  void endBatch() {
    lock.lock();
    try {
      batching = false;
      flush();
    } finally {
      lock.unlock();
    }
  }

  /// Reads from `device` directly into the reply buffer if that does not block. Otherwise returns
  /// false, with no effect.
  boolean tryRead(BlockDevice device, long cookie, long offset, int lengthBytes)
      throws IOException {
    lock.lock();
    try {
      int prefixBytes = readPrefixBytes();
      if (!ensureSpace(prefixBytes + lengthBytes)) {
        return false;
      }
      if (!device.tryRead(offset, buffer.slice(end + prefixBytes, lengthBytes))) {
        return false;
      }
      writeReadPrefix(buffer.segment(), end, cookie, offset, lengthBytes);
      end += prefixBytes + lengthBytes;
      flushIfLast();
      return true;
    } finally {
      lock.unlock();
    }
  }

  /// Serves a READ through this writer's own buffer, in pieces if necessary, when no other memory
  /// is available. Other replies wait.
  ///
  /// @throws IOException if the first piece fails, before anything is sent. A later failure closes
  ///   the connection, because the header has announced the full length
  void streamRead(BlockDevice device, long cookie, long offset, int lengthBytes)
      throws IOException {
    lock.lock();
    try {
      flush();
      int prefixBytes = readPrefixBytes();
      int first = Math.min(lengthBytes, buffer.sizeBytes() - prefixBytes);
      device.read(offset, buffer.slice(prefixBytes, first));
      writeReadPrefix(buffer.segment(), 0, cookie, offset, lengthBytes);
      transmit(buffer.bytes(0, prefixBytes + first));
      if (first < lengthBytes) {
        streamRemainder(device, offset + first, offset + lengthBytes);
      }
    } finally {
      lock.unlock();
    }
  }

  private void streamRemainder(BlockDevice device, long from, long end) {
    try {
      for (long at = from; at < end && !broken; at += buffer.sizeBytes()) {
        int piece = (int) Math.min(end - at, buffer.sizeBytes());
        device.read(at, buffer.slice(0, piece));
        transmit(buffer.bytes(0, piece));
      }
    } catch (IOException | RuntimeException | Error e) {
      LOG.log(Level.WARNING, "Dropping a client: a read failed in the middle of its reply", e);
      broken = true;
      disconnect();
    }
  }

  private void disconnect() {
    try {
      channel.close();
    } catch (IOException e) {
      LOG.log(Level.DEBUG, "Closing a socket failed", e);
    }
  }

  /// Sends the BLOCK_STATUS reply for one context.
  ///
  /// @param last whether it is the last context
  void sendStatus(long cookie, BlockStatusReply status, boolean last) {
    lock.lock();
    try {
      boolean fits = ensureSpace(status.replyBytes());
      assert fits : "the largest status reply must fit in the smallest buffer";
      status.write(buffer.segment(), end, cookie, last);
      end += status.replyBytes();
      flushIfLast();
    } finally {
      lock.unlock();
    }
  }

  /// Sends a success reply for a command other than READ, or for an empty READ.
  void sendSuccess(NbdCommand command, long cookie) {
    lock.lock();
    try {
      ensureSpace(NbdReplyChunkLayout.BYTES);
      if (structured && command == NbdCommand.READ) {
        NbdReplyChunkLayout.write(
            buffer.segment(), end, NbdProtocol.CHUNK_FLAG_DONE, NbdProtocol.CHUNK_NONE, cookie, 0);
        end += NbdReplyChunkLayout.BYTES;
      } else {
        NbdSimpleReplyLayout.write(buffer.segment(), end, 0, cookie);
        end += NbdSimpleReplyLayout.BYTES;
      }
      flushIfLast();
    } finally {
      lock.unlock();
    }
  }

  /// Sends an error reply, with the message if structured replies are enabled.
  void sendError(long cookie, NbdError error, String message) {
    byte[] text = structured ? NbdStringCodec.encodeTruncated(message) : new byte[0];
    lock.lock();
    try {
      ensureSpace(NbdReplyChunkLayout.ERROR_PREFIX_BYTES + text.length);
      if (structured) {
        NbdReplyChunkLayout.writeErrorPrefix(
            buffer.segment(), end, NbdProtocol.CHUNK_FLAG_DONE, cookie, error.code(), text.length);
        end += NbdReplyChunkLayout.ERROR_PREFIX_BYTES;
        MemorySegment.copy(MemorySegment.ofArray(text), 0, buffer.segment(), end, text.length);
        end += text.length;
      } else {
        NbdSimpleReplyLayout.write(buffer.segment(), end, error.code(), cookie);
        end += NbdSimpleReplyLayout.BYTES;
      }
      flushIfLast();
    } finally {
      lock.unlock();
    }
  }

  /// Sends the complete reply in the first `lengthBytes` of `reply`.
  void send(NativeBuffer reply, int lengthBytes) {
    lock.lock();
    try {
      if (lengthBytes > COPY_BYTES || !ensureSpace(lengthBytes)) {
        transmit(buffer.bytes(0, end), reply.bytes(0, lengthBytes));
        end = 0;
        return;
      }
      MemorySegment.copy(reply.segment(), 0, buffer.segment(), end, lengthBytes);
      end += lengthBytes;
      flushIfLast();
    } finally {
      lock.unlock();
    }
  }

  /// Returns the header size of a single-chunk READ reply.
  int readPrefixBytes() {
    return structured ? NbdReplyChunkLayout.DATA_PREFIX_BYTES : NbdSimpleReplyLayout.BYTES;
  }

  void writeReadPrefix(MemorySegment at, long from, long cookie, long offset, long lengthBytes) {
    if (structured) {
      NbdReplyChunkLayout.writeDataPrefix(
          at, from, NbdProtocol.CHUNK_FLAG_DONE, cookie, offset, lengthBytes);
    } else {
      NbdSimpleReplyLayout.write(at, from, 0, cookie);
    }
  }

  /// Ends the stream and releases the buffer. No replies may be added afterwards.
  void close() {
    stallTimer.begin();
    try {
      channel.finishOutput();
    } catch (IOException e) {
      LOG.log(Level.DEBUG, "The client disconnected first", e);
    } finally {
      stallTimer.end();
      pool.release(buffer);
    }
  }

  private boolean ensureSpace(int lengthBytes) {
    if (end + lengthBytes > buffer.sizeBytes()) {
      flush();
    }
    return lengthBytes <= buffer.sizeBytes();
  }

  private void flushIfLast() {
    if (!batching && !lock.hasQueuedThreads()) {
      flush();
    }
  }

  private void flush() {
    if (end > 0) {
      transmit(buffer.bytes(0, end));
      end = 0;
    }
  }

  private void transmit(ByteBuffer... pieces) {
    if (broken) {
      return;
    }
    stallTimer.begin();
    try {
      var last = pieces[pieces.length - 1];
      while (last.hasRemaining()) {
        channel.write(pieces);
        stallTimer.begin();
      }
    } catch (IOException e) {
      LOG.log(Level.DEBUG, "The client disconnected before reading its replies", e);
      broken = true;
    } finally {
      stallTimer.end();
    }
  }
}
