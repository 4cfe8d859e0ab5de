package io.lumeo.cluster.store;

import io.lumeo.block.Invariant;
import java.io.IOException;
import java.util.concurrent.Executor;
import java.util.concurrent.locks.ReentrantLock;

/// Truncates the log: flushes the files that it was applied to, then advances the replay position.
/// Called by one thread at a time.
final class Checkpointer {
  /// The end of a batch that is durable and applied.
  record CheckpointPosition(long batch, long position) {}

  private final ExtentStoreFileSet files;
  private final ExtentStoreFileLabel label;
  private final RecentBlockTracker recent;
  private final WritebackThrottle writeback;
  private final Executor background;
  private final ExtentStoreHealth health;
  private final ReentrantLock running = new ReentrantLock();
  private volatile CheckpointPosition requested;
  private volatile CheckpointPosition done;

  Checkpointer(
      ExtentStoreFileSet files,
      ExtentStoreFileLabel label,
      RecentBlockTracker recent,
      WritebackThrottle writeback,
      Executor background,
      ExtentStoreHealth health) {
    this.files = files;
    this.label = label;
    this.recent = recent;
    this.writeback = writeback;
    this.background = background;
    this.health = health;
    this.requested = new CheckpointPosition(0, label.position());
    this.done = requested;
  }

  /// The position at which replay would start.
  long position() {
    return done.position();
  }

  /// The replay position after all requested checkpoints have completed.
  long requestedPosition() {
    return requested.position();
  }

  /// Starts a checkpoint in the background.
  void begin(CheckpointPosition mark) throws IOException {
    request(mark);
    background.execute(this::runInBackground);
  }

  void runNow(CheckpointPosition mark) throws IOException {
    request(mark);
    finish();
  }

  /// Waits for all requested checkpoints.
  void finish() throws IOException {
    running.lock();
    try {
      health.requireServing(); // after a failed flush, another might succeed without the lost pages
      var mark = requested;
      if (!mark.equals(done)) {
        writeback.measure(() -> complete(files, label.withPosition(mark.position())));
        recent.expireUpTo(mark.batch());
        done = mark;
      }
    } catch (IOException | RuntimeException e) {
      throw health.fail(e);
    } finally {
      running.unlock();
    }
  }

  private void request(CheckpointPosition mark) throws IOException {
    Invariant.check(
        mark.batch() >= requested.batch() && mark.position() >= requested.position(),
        "the start of the log only advances",
        requested,
        mark);
    if (!mark.equals(requested)) {
      relabel(files, label.withPosition(mark.position()));
      requested = mark;
    }
  }

  private void runInBackground() {
    try {
      finish();
      recent.punch();
    } catch (IOException | RuntimeException e) {
      var _ = health.fail(e); // reported to the next caller
    }
  }

  /// The first phase of a checkpoint. Afterwards, a file with an older label is detected as stale.
  static void relabel(ExtentStoreFileSet files, ExtentStoreFileLabel label) throws IOException {
    for (var part : ExtentStoreFileType.JOURNALED) {
      files.get(part).writeLabel(label);
    }
  }

  /// The second phase: flushes the files and advances the log's label.
  static void complete(ExtentStoreFileSet files, ExtentStoreFileLabel label) throws IOException {
    for (var part : ExtentStoreFileType.JOURNALED) {
      files.get(part).flush();
    }
    files.get(ExtentStoreFileType.LOG).writeLabel(label);
    files.get(ExtentStoreFileType.LOG).flush();
  }
}
