package io.lumeo.cli.cluster;

import io.lumeo.block.StorageException;
import io.lumeo.cli.ResultPrinter;
import io.lumeo.cluster.driver.ClusterView;
import io.lumeo.cluster.protocol.status.ClusterStatus;
import io.lumeo.common.RetryWindow;
import io.lumeo.common.text.HumanFormat;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;

/// Polls a background operation of a cluster, and prints a line whenever its progress changes.
record ClusterProgressPoller(WaitOptions options, ResultPrinter printer) {
  private static final Duration POLL_INTERVAL = Duration.ofMillis(500);
  private static final Duration NO_TIMEOUT = Duration.ofDays(36_500);

  /// Reads the operation's state.
  @FunctionalInterface
  interface Probe<T> {
    T poll() throws StorageException;
  }

  /// Polls until the operation has finished, or once with `--no-wait`, and returns the last state.
  ///
  /// @param left describes the remaining work; empty when there is none
  /// @throws StorageException.TimedOut after `--timeout`
  <T> T until(Probe<T> probe, Function<T, Optional<String>> left) throws StorageException {
    var window =
        new RetryWindow(Objects.requireNonNullElse(options.timeout, NO_TIMEOUT), POLL_INTERVAL);
    var lastLine = "";
    while (true) {
      var seen = probe.poll();
      var line = left.apply(seen);
      if (line.isEmpty() || options.noWait) {
        return seen;
      }
      if (!line.get().equals(lastLine) && options.output().isHumanReadable()) {
        lastLine = line.get();
        printer.done(ResultPrinter.oneLine(lastLine), lastLine);
      }
      if (!window.awaitNextAttempt()) {
        throw new StorageException.TimedOut("timed out; the operation continues: " + line.get());
      }
    }
  }

  /// The running and blocked copies, as clauses to append.
  static String activity(ClusterView cluster) {
    if (cluster.stale()) {
      return "; waiting for a majority of masters";
    }
    var text = new StringBuilder();
    var copies = cluster.healing().copies();
    if (!copies.isEmpty()) {
      long left = copies.stream().mapToLong(ClusterStatus.CopyProgress::remainingBytes).sum();
      text.append(
          "; replica copies in progress: %d, %s to go"
              .formatted(copies.size(), HumanFormat.bytes(left)));
    }
    cluster
        .healing()
        .waiting()
        .forEach(wait -> text.append("; %d waiting: %s".formatted(wait.extents(), wait.reason())));
    return text.toString();
  }
}
