package io.lumeo.thin;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.StampedLock;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/// Striped locks that keep mappings stable during I/O. Each open device has a [Window] of its own,
/// over which its virtual blocks are spread.
///
/// I/O to a mapped block holds its stripe's read lock from the lookup until the transfer ends, so
/// the data block cannot be freed, unshared or snapshotted in between. Provisioning, unsharing and
/// discarding hold the write lock, so two concurrent first writes provision a block once. A
/// snapshot locks all stripes of its origin, so later writes go to new blocks. No stripe is held
/// while an external origin is read.
///
/// **Lock order.** A thread holds one stripe, or acquires several in ascending order starting with
/// none. Stripes are always acquired before the pool's commit and metadata locks.
final class StripedBlockLocks {
  /// How many stripes the blocks of one device are spread over.
  static final int WINDOW = 64;

  private final boolean sharesWindows;

  /// The windows that are in use, in lock order. Guarded by itself.
  private final Map<Integer, Window> windows = new TreeMap<>();

  /// Held exclusively to keep new windows out while all are locked. Comes before the stripes.
  private final StampedLock membership = new StampedLock();

  /// @param sharesWindows whether all devices use the same 16 windows. That is for a datanode,
  ///   whose devices are extents, too many for a window each
  StripedBlockLocks(boolean sharesWindows) {
    this.sharesWindows = sharesWindows;
  }

  /// Returns the window of a device, which the caller must [release][Window#release].
  Window acquire(ThinDeviceId device) {
    return acquire(keyOf(device));
  }

  /// Blocks all I/O to the devices until [WriteGuard#close].
  WriteGuard lockDevices(Collection<ThinDeviceId> devices) {
    var acquired =
        devices.stream().map(this::keyOf).distinct().sorted().map(this::acquire).toList();
    return new WriteGuard(acquired, _ -> true, () -> acquired.forEach(Window::release));
  }

  /// Blocks all I/O to the pool.
  WriteGuard lockAll() {
    return lockEverywhere(_ -> true);
  }

  /// Blocks I/O to one virtual block of every device. Devices share a data block only at the same
  /// virtual block.
  WriteGuard lockBlock(long virtualBlock) {
    return lockEverywhere(stripe -> stripe == virtualBlock % WINDOW);
  }

  private WriteGuard lockEverywhere(IntPredicate isWanted) {
    long stamp = membership.writeLock();
    List<Window> all;
    synchronized (windows) {
      all = List.copyOf(windows.values());
    }
    return new WriteGuard(all, isWanted, () -> membership.unlockWrite(stamp));
  }

  private Window acquire(int key) {
    long stamp = membership.readLock();
    try {
      synchronized (windows) {
        var window = windows.computeIfAbsent(key, Window::new);
        window.users++;
        return window;
      }
    } finally {
      membership.unlockRead(stamp);
    }
  }

  private int keyOf(ThinDeviceId device) {
    return sharesWindows ? (device.value() * 0x9E3779B9) >>> 28 : device.value();
  }

  /// The stripes of one device.
  final class Window {
    private final int key;
    private final StampedLock[] locks = new StampedLock[WINDOW];

    /// The callers that are locking all stripes. Asynchronous requests would never let go of them.
    private final AtomicInteger pausing = new AtomicInteger();

    /// Guarded by [#windows].
    private int users;

    private Window(int key) {
      this.key = key;
      Arrays.setAll(locks, _ -> new StampedLock());
    }

    /// The stripe of one virtual block.
    StampedLock of(long virtualBlock) {
      return locks[(int) (virtualBlock & (WINDOW - 1))];
    }

    /// Locks the virtual blocks `[begin, end)`, which are at most [#WINDOW].
    RangeGuard lockRange(long begin, long end, boolean exclusive) {
      int count = (int) (end - begin);
      int first = (int) (begin & (WINDOW - 1));
      int wrapped = Math.max(0, first + count - WINDOW);
      var guard = new RangeGuard(count);
      for (int i = 0; i < count; i++) {
        var stripe = locks[i < wrapped ? i : first + i - wrapped];
        guard.stripes[i] = stripe;
        guard.stamps[i] = exclusive ? stripe.writeLock() : stripe.readLock();
      }
      return guard;
    }

    /// Like [#lockRange] in shared mode, but returns null instead of waiting.
    @Nullable RangeGuard tryLockShared(long begin, long end) {
      var guard = new RangeGuard((int) (end - begin));
      for (int i = 0; i < guard.stripes.length; i++) {
        guard.stripes[i] = of(begin + i);
        guard.stamps[i] = pausing.get() > 0 ? 0 : guard.stripes[i].tryReadLock();
        if (guard.stamps[i] == 0) {
          guard.unlockFirst(i);
          return null;
        }
      }
      return guard;
    }

    void release() {
      synchronized (windows) {
        if (--users == 0) {
          windows.remove(key);
        }
      }
    }
  }

  /// The locked stripes of a range. Any thread may release them.
  static final class RangeGuard implements AutoCloseable {
    private final StampedLock[] stripes;
    private final long[] stamps;

    private RangeGuard(int count) {
      stripes = new StampedLock[count];
      stamps = new long[count];
    }

    @Override
    public void close() {
      unlockFirst(stripes.length);
    }

    private void unlockFirst(int count) {
      for (int i = 0; i < count; i++) {
        stripes[i].unlock(stamps[i]);
      }
    }
  }

  /// A set of write-locked stripes. Any thread may release it.
  static final class WriteGuard implements AutoCloseable {
    private final List<StampedLock> held;
    private final Runnable afterwards;

    private WriteGuard(List<Window> windows, IntPredicate isWanted, Runnable afterwards) {
      this.held = new ArrayList<>(windows.size() * WINDOW);
      this.afterwards = afterwards;
      for (var window : windows) {
        window.pausing.incrementAndGet();
        for (int i = 0; i < WINDOW; i++) {
          if (isWanted.test(i)) {
            window.locks[i].asWriteLock().lock();
            held.add(window.locks[i]);
          }
        }
        window.pausing.decrementAndGet();
      }
    }

    @Override
    public void close() {
      held.forEach(stripe -> stripe.asWriteLock().unlock());
      afterwards.run();
    }
  }
}
