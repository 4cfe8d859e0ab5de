package io.lumeo.cluster.files;

import io.lumeo.cluster.protocol.ClusterFileRequest;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/// Tells the leader at each heartbeat which versions are being downloaded, so that it keeps their
/// data if they are removed. A download that ends sooner costs no request. Confined to the loop.
final class DownloadReporter {
  private final FileClientContext context;

  /// The number of downloads of each version.
  private final Map<Long, Integer> downloads = new TreeMap<>();

  private long client;
  private long sequence;
  private boolean isScheduled;
  private boolean isReported;

  DownloadReporter(FileClientContext context) {
    this.context = context;
  }

  void onStart(long version) {
    downloads.merge(version, 1, Integer::sum);
    schedule();
  }

  void onEnd(long version) {
    downloads.computeIfPresent(version, (_, count) -> count == 1 ? null : count - 1);
    if (downloads.isEmpty()) {
      report(); // a command may exit before the next heartbeat
    }
  }

  private void schedule() {
    if (!isScheduled && !downloads.isEmpty()) {
      isScheduled = true;
      context
          .loop()
          .schedule(
              context.timings().heartbeat(),
              () -> {
                isScheduled = false;
                report();
                schedule();
              });
    }
  }

  /// A lost report is harmless: others follow, and the last one expires.
  private void report() {
    if (isReported || !downloads.isEmpty()) {
      isReported = !downloads.isEmpty();
      client = client == 0 ? context.uniqueNumber() : client;
      context.ignoreResult(
          context.tryMaster(
              new ClusterFileRequest.ReportDownloads(
                  client, ++sequence, List.copyOf(downloads.keySet()))));
    }
  }
}
