package io.lumeo.cluster.store;

import java.io.IOException;
import java.util.concurrent.Executor;
import java.util.concurrent.locks.ReentrantLock;

/// Truncates the log: flushes the files that it was applied to, then advances the replay position.
/// Called by one thread at a time.
final class Checkpoints {
  /// The end of a batch that is durable and applied.
  record Mark(long batch, long position) {}

  private final StoreFiles files;
  private final Label label;
  private final RecentBlocks recent;
  private final Executor background;
  private final Health health;
  private final ReentrantLock running = new ReentrantLock();
  private volatile Mark wanted;
  private volatile Mark done;

  Checkpoints(
      StoreFiles files, Label label, RecentBlocks recent, Executor background, Health health) {
    this.files = files;
    this.label = label;
    this.recent = recent;
    this.background = background;
    this.health = health;
    this.wanted = new Mark(0, label.position());
    this.done = wanted;
  }

  /// The position at which replay would start.
  long position() {
    return done.position();
  }

  /// The replay position after all requested checkpoints have completed.
  long wantedPosition() {
    return wanted.position();
  }

  /// Starts a checkpoint in the background.
  void begin(Mark mark) throws IOException {
    want(mark);
    background.execute(this::runInBackground);
  }

  void take(Mark mark) throws IOException {
    want(mark);
    finish();
  }

  /// Waits for all requested checkpoints.
  void finish() throws IOException {
    running.lock();
    try {
      health.require(); // after a failed flush, another might succeed without the lost pages
      var mark = wanted;
      if (!mark.equals(done)) {
        complete(files, label.at(mark.position()));
        recent.forgetUpTo(mark.batch());
        done = mark;
      }
    } catch (IOException | RuntimeException e) {
      throw health.fail(e);
    } finally {
      running.unlock();
    }
  }

  private void want(Mark mark) throws IOException {
    if (!mark.equals(wanted)) {
      relabel(files, label.at(mark.position()));
      wanted = mark;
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
  static void relabel(StoreFiles files, Label label) throws IOException {
    for (var part : Part.JOURNALED) {
      files.get(part).writeLabel(label);
    }
  }

  /// The second phase: flushes the files and advances the log's label.
  static void complete(StoreFiles files, Label label) throws IOException {
    for (var part : Part.JOURNALED) {
      files.get(part).flush();
    }
    files.get(Part.LOG).writeLabel(label);
    files.get(Part.LOG).flush();
  }
}
