package io.lumeo.cluster.gateway;

import java.util.List;
import java.util.stream.Stream;

/// A gateway's copy of the remote attachments of a volume. Replies can arrive out of order, so it
/// ignores those that may be older than its content. Updated on the loop, and read by any thread.
final class RemoteAttachmentCache {
  private volatile List<String> values;
  private long changedNanos;

  RemoteAttachmentCache(List<String> values, long nowNanos) {
    this.values = values;
    this.changedNanos = nowNanos;
  }

  List<String> values() {
    return values;
  }

  void onRenewed(List<String> reported, long sentNanos, long nowNanos) {
    if (sentNanos - changedNanos > 0 && !reported.equals(values)) {
      values = reported;
      changedNanos = nowNanos;
    }
  }

  void onUpdated(List<String> added, List<String> removed, long nowNanos) {
    values =
        Stream.concat(values.stream().filter(it -> !removed.contains(it)), added.stream())
            .distinct()
            .sorted()
            .toList();
    changedNanos = nowNanos;
  }
}
