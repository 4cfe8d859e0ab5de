package io.lumeo.cli.cluster;

import io.lumeo.cli.Printer;
import io.lumeo.cluster.driver.ClusterView;
import io.lumeo.cluster.protocol.status.ClusterStatus;
import io.lumeo.common.RetryWindow;
import io.lumeo.common.text.Words;
import io.lumeo.storage.StorageFailure;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;

/// Waits for work that goes on in a cluster, and prints a line whenever its progress changes.
record Waiting(WaitOptions options, Printer printer) {
  private static final Duration PAUSE = Duration.ofMillis(500);
  private static final Duration FOR_EVER = Duration.ofDays(36_500);

  /// A look at the work.
  @FunctionalInterface
  interface Look<T> {
    T take() throws StorageFailure;
  }

  /// Returns the last look: the first with nothing left, or with `--no-wait` the first of all.
  ///
  /// @param left what is left and why it waits; empty when the work is done
  /// @throws StorageFailure.TimedOut with what is left, after `--timeout`
  <T> T until(Look<T> look, Function<T, Optional<String>> left) throws StorageFailure {
    var window = new RetryWindow(Objects.requireNonNullElse(options.timeout, FOR_EVER), PAUSE);
    var said = "";
    while (true) {
      var seen = look.take();
      var line = left.apply(seen);
      if (line.isEmpty() || options.noWait) {
        return seen;
      }
      if (!line.get().equals(said) && options.output().isForPeople()) {
        said = line.get();
        printer.done(Printer.oneLine(said), said);
      }
      if (!window.goesOn()) {
        throw new StorageFailure.TimedOut("it has not ended, and goes on: " + line.get());
      }
    }
  }

  /// What the cluster copies now and what it waits for, as clauses to append.
  static String activity(ClusterView cluster) {
    if (cluster.stale()) {
      return "; waiting for a majority of masters";
    }
    var text = new StringBuilder();
    var copies = cluster.healing().copies();
    if (!copies.isEmpty()) {
      long left = copies.stream().mapToLong(ClusterStatus.Copy::remainingBytes).sum();
      text.append("; copying %d, %s to go".formatted(copies.size(), Words.roughBytes(left)));
    }
    cluster
        .healing()
        .waiting()
        .forEach(wait -> text.append("; %d wait: %s".formatted(wait.extents(), wait.reason())));
    return text.toString();
  }
}
