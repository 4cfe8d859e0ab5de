package io.lumeo.thin.volume;

import io.lumeo.thin.ThinDeviceId;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Optional;

/// Remembers which devices had the latest changes of their name or catalog entry. It is kept only
/// in memory. Not thread-safe: callers hold the lock of [VolumeRegistry].
final class VolumeChangeLog {
  static final int CAPACITY = 4096;

  private final ArrayDeque<ThinDeviceId> latest = new ArrayDeque<>();
  private long revision;

  void add(ThinDeviceId id) {
    revision++;
    latest.addFirst(id);
    if (latest.size() > CAPACITY) {
      latest.removeLast();
    }
  }

  long revision() {
    return revision;
  }

  /// The devices that have changed after a revision; empty if the log does not reach back to it.
  Optional<List<ThinDeviceId>> since(long earlier) {
    long count = revision - earlier;
    return count > latest.size()
        ? Optional.empty()
        : Optional.of(latest.stream().limit(count).distinct().toList());
  }
}
