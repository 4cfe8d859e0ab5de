package io.lumeo.nbd.server;

import io.lumeo.block.aio.IoLoop;
import io.lumeo.nbd.protocol.NbdChannel;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.concurrent.locks.ReentrantLock;

/// Queues the replies of a connection, and writes many with one call that does not block.
/// Thread-safe.
///
/// The loop writes its replies at the end of its round. A worker writes at once, unless another is
/// waiting to add a reply. What the socket does not take is left to the loop. After a socket
/// failure all replies are dropped.
final class NbdReplyWriter {
  private static final int MAX_BUFFERS_PER_WRITE = 64;

  /// Short replies share a buffer of this size.
  private static final int SHARED_BYTES = 1024;

  /// After so many bytes, the loop's other work comes first.
  private static final int TURN_BYTES = 2 << 20;

  /// The most that replies without a request's buffer may take.
  private static final int MAX_BACKLOG_BYTES = 256 << 10;

  private static final System.Logger LOG = System.getLogger(NbdReplyWriter.class.getName());

  private final NbdChannel channel;
  private final IoLoop.Registration registration;
  private final StallTimer stallTimer = new StallTimer();
  private final ReentrantLock lock = new ReentrantLock();

  // Guarded by the lock.
  private final ArrayDeque<Part> queue = new ArrayDeque<>();

  /// The replies that wait for the end of a streamed one.
  private final ArrayDeque<Part> heldBack = new ArrayDeque<>();

  private boolean isMidReply;

  // Written under the lock.
  private volatile int backlogBytes;
  private volatile boolean isBlocked;
  private volatile boolean isBroken;

  /// @param onSent also runs if it is dropped
  private record Part(ByteBuffer bytes, Runnable onSent) {}

  NbdReplyWriter(NbdChannel channel, IoLoop.Registration registration) {
    this.channel = channel;
    this.registration = registration;
  }

  /// Tracks how long the client has not been reading replies.
  StallTimer stallTimer() {
    return stallTimer;
  }

  /// Whether replies can no longer be sent.
  boolean isBroken() {
    return isBroken;
  }

  /// Whether the socket is full.
  boolean isBlocked() {
    return isBlocked;
  }

  /// Whether no further request should be read, because its reply might have to be kept too.
  boolean isBacklogged() {
    return backlogBytes > MAX_BACKLOG_BYTES;
  }

  /// Sends a copy of a reply.
  void send(byte[] reply) {
    lock.lock();
    try {
      var parts = isMidReply ? heldBack : queue;
      var last = parts.isEmpty() ? null : parts.getLast().bytes();
      if (last == null || last.isDirect() || last.capacity() - last.limit() < reply.length) {
        int capacity = Math.max(SHARED_BYTES, reply.length);
        last = ByteBuffer.allocate(capacity).limit(0);
        parts.add(new Part(last, () -> addBacklog(-capacity)));
        addBacklog(capacity);
      }
      int end = last.limit();
      last.limit(end + reply.length).put(end, reply);
      onQueued();
    } finally {
      lock.unlock();
    }
  }

  /// Sends a reply from a native buffer, which is in use until `onSent` runs. That must not block.
  void send(ByteBuffer reply, Runnable onSent) {
    lock.lock();
    try {
      (isMidReply ? heldBack : queue).add(new Part(reply, onSent));
      onQueued();
    } finally {
      lock.unlock();
    }
  }

  /// Like [#send(ByteBuffer, Runnable)], for a piece of the one reply that is being streamed. Other
  /// replies wait for its last piece.
  void sendPiece(ByteBuffer piece, boolean isLast, Runnable onSent) {
    lock.lock();
    try {
      queue.add(new Part(piece, onSent));
      isMidReply = !isLast;
      if (isLast) {
        releaseHeldBack();
      }
      onQueued();
    } finally {
      lock.unlock();
    }
  }

  /// Writes what the socket takes, and returns whether nothing is left.
  boolean flush() {
    lock.lock();
    try {
      if (!isBroken) {
        transmit();
      }
      if (isBroken) {
        releaseHeldBack();
        while (!queue.isEmpty()) {
          queue.remove().onSent().run();
        }
      }
      return queue.isEmpty() && heldBack.isEmpty() && !isBlocked;
    } finally {
      lock.unlock();
    }
  }

  /// Drops all replies, now and later. The socket is not used after this returns.
  void abandon() {
    lock.lock();
    try {
      markBroken();
      flush();
    } finally {
      lock.unlock();
    }
  }

  private void onQueued() {
    if (registration.loop().isCurrent()) {
      registration.wake();
    } else if (!isBlocked && !lock.hasQueuedThreads() && !flush()) {
      registration.wake();
    }
  }

  private void transmit() {
    try {
      long sentBytes = 0;
      boolean isFull = isBlocked && !channel.flush();
      while (!isFull && !queue.isEmpty() && sentBytes < TURN_BYTES) {
        var buffers = new ByteBuffer[Math.min(queue.size(), MAX_BUFFERS_PER_WRITE)];
        var parts = queue.iterator();
        for (int i = 0; i < buffers.length; i++) {
          buffers[i] = parts.next().bytes();
          sentBytes += buffers[i].remaining();
        }
        isFull = !channel.write(buffers);
        for (var buffer : buffers) {
          sentBytes -= buffer.remaining();
        }
        while (!queue.isEmpty() && !queue.element().bytes().hasRemaining()) {
          queue.remove().onSent().run();
        }
      }
      if (!isFull) {
        stallTimer.end();
      } else if (!isBlocked || sentBytes > 0) {
        stallTimer.begin();
      }
      isBlocked = isFull;
      if (!isFull && !queue.isEmpty()) {
        registration.wake();
      }
    } catch (IOException e) {
      LOG.log(Level.DEBUG, "The client disconnected before reading its replies", e);
      markBroken();
      registration.wake();
    }
  }

  private void markBroken() {
    isBroken = true;
    isBlocked = false;
    stallTimer.end();
  }

  private void releaseHeldBack() {
    queue.addAll(heldBack);
    heldBack.clear();
  }

  private void addBacklog(int bytes) {
    int before = backlogBytes;
    backlogBytes = before + bytes;
    if (before > MAX_BACKLOG_BYTES && !isBacklogged()) {
      registration.wake();
    }
  }
}
