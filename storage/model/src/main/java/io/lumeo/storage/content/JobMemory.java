package io.lumeo.storage.content;

import io.lumeo.block.StorageException;
import io.lumeo.block.StorageException.Cancelled;
import io.lumeo.block.StorageException.Refused;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.common.text.HumanFormat;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.Set;

/// Keeps backups, restores, checks, prunes, scrubs and copies from exhausting the heap, which they
/// share with the volumes' I/O. A job that does not fit waits, or fails by itself.
///
/// The bound is [#require], which a job calls wherever its memory grows with its input. It measures
/// the heap, so it also covers what was never estimated. [#admit] and [#reserve] make jobs take
/// turns, so that they rarely reach that bound. Thread-safe.
public final class JobMemory {
  private static final long HEAP_BYTES = Runtime.getRuntime().maxMemory();

  /// What may be in use after a collection. The rest is for the volumes and the API.
  private static final long LIMIT_BYTES = HEAP_BYTES / 4 * 3;

  /// Higher than the limit, so that a job just below it does not cause one collection after
  /// another.
  private static final long COLLECT_BYTES = HEAP_BYTES / 100 * 85;

  /// The buffers of a typical transfer: an open pack, and four on their way.
  private static final long TRANSFER_BYTES = 80 << 20;

  private static final int CHUNK_BYTES = 1 << 20;
  private static final Duration STALL = Duration.ofMinutes(1);
  private static final Budget TRANSFERS = new Budget(HEAP_BYTES / 2, STALL);
  private static final Budget ALLOCATIONS = new Budget(HEAP_BYTES / 4, STALL);

  private JobMemory() {}

  /// Waits until one more transfer may fill its buffers.
  ///
  /// @throws Cancelled if the job is canceled meanwhile
  public static Reservation admit(ProgressMonitor progress) throws Cancelled {
    return TRANSFERS.acquire(TRANSFER_BYTES, progress);
  }

  /// Sets memory aside for an allocation, so that concurrent jobs do not count on the same free
  /// space. A thread holds one at a time, and not during I/O.
  ///
  /// @param structure what needs the memory, for the error message
  /// @throws StorageException if it does not fit, or the thread is interrupted
  public static Reservation reserve(long bytes, String structure) throws StorageException {
    if (bytes > LIMIT_BYTES) {
      throw exceeded(structure);
    }
    var reservation = ALLOCATIONS.acquire(bytes, ProgressMonitor.none());
    try {
      require(ALLOCATIONS.reservedBytes(), structure);
      return reservation;
    } catch (Refused e) {
      reservation.close();
      throw e;
    }
  }

  /// Checks that the heap has capacity for `bytes` more; 0 for a structure that grows in small
  /// steps.
  ///
  /// @throws Refused if it has not
  public static void require(long bytes, String structure) throws Refused {
    if (!hasCapacity(bytes)) {
      throw exceeded(structure);
    }
  }

  /// Returns whether the heap has capacity for `bytes` more, if necessary after a collection.
  public static boolean hasCapacity(long bytes) {
    if (usedBytes() + bytes <= COLLECT_BYTES) {
      return true;
    }
    synchronized (JobMemory.class) {
      if (usedBytes() + bytes > LIMIT_BYTES && bytes <= LIMIT_BYTES) {
        System.gc();
      }
      return usedBytes() + bytes <= LIMIT_BYTES;
    }
  }

  /// Returns the error for a structure that does not fit.
  public static Refused exceeded(String structure) {
    return new Refused(
        "%s does not fit in this process's heap of %s; try again when fewer jobs are running, or raise it with LUMEO_JAVA_OPTIONS=-Xmx%dg"
            .formatted(structure, HumanFormat.bytes(HEAP_BYTES), 1 + (HEAP_BYTES >> 29)));
  }

  /// Reads up to `maxBytes` of a stream of unknown length, if there is also capacity to copy them
  /// twice.
  ///
  /// @throws StorageException if they do not fit, or the thread is interrupted
  public static byte[] read(InputStream in, int maxBytes, String structure) throws IOException {
    var chunks = new ArrayList<byte[]>();
    int length = 0;
    do {
      require(3L * length, structure);
      chunks.add(in.readNBytes(Math.min(CHUNK_BYTES, maxBytes - length)));
      length += chunks.getLast().length;
    } while (chunks.getLast().length == CHUNK_BYTES);
    if (chunks.size() == 1) {
      return chunks.getFirst();
    }
    try (var _ = reserve(length, structure)) {
      var all = new byte[length];
      chunks.forEach(ByteBuffer.wrap(all)::put);
      return all;
    }
  }

  private static long usedBytes() {
    return Runtime.getRuntime().totalMemory() - Runtime.getRuntime().freeMemory();
  }

  /// A job's share of the heap, until it is closed.
  public static final class Reservation implements AutoCloseable {
    private final Budget budget;
    private final long bytes;
    private volatile long renewedNanos = System.nanoTime();

    private Reservation(Budget budget, long bytes) {
      this.budget = budget;
      this.bytes = bytes;
    }

    /// Records that the job makes progress. Others do not wait for one that hangs, such as on a
    /// dead mount.
    public void renew() {
      renewedNanos = System.nanoTime();
    }

    @Override
    public void close() {
      budget.release(this);
    }
  }

  /// A number of bytes that jobs take turns at. A larger request runs alone.
  static final class Budget {
    private static final long CANCEL_POLL_MILLIS = 200;

    private final long capacityBytes;
    private final Duration stall;
    private final Set<Reservation> held = new HashSet<>();

    Budget(long capacityBytes, Duration stall) {
      this.capacityBytes = capacityBytes;
      this.stall = stall;
    }

    /// The monitor is called without the lock, because it may write to a client.
    Reservation acquire(long bytes, ProgressMonitor progress) throws Cancelled {
      var wanted = new Reservation(this, bytes);
      try {
        for (int attempt = 0; !progress.isCancelled(); attempt++) {
          if (addOrWait(wanted)) {
            return wanted;
          }
          if (attempt == 1) {
            progress.waiting("other jobs are using the memory for transfers");
          }
        }
      } catch (InterruptedException _) {
        Thread.currentThread().interrupt();
      }
      throw new Cancelled("the job was canceled while it waited for memory; repeat it to resume");
    }

    @SuppressWarnings("WaitNotInLoop") // the caller loops
    private synchronized boolean addOrWait(Reservation wanted) throws InterruptedException {
      long reserved = reservedBytes();
      if (reserved > 0 && reserved + wanted.bytes > capacityBytes) {
        wait(CANCEL_POLL_MILLIS);
        return false;
      }
      wanted.renew();
      return held.add(wanted);
    }

    private synchronized long reservedBytes() {
      long now = System.nanoTime();
      return held.stream()
          .filter(it -> now - it.renewedNanos < stall.toNanos())
          .mapToLong(it -> it.bytes)
          .sum();
    }

    private synchronized void release(Reservation reservation) {
      held.remove(reservation);
      notifyAll();
    }
  }
}
