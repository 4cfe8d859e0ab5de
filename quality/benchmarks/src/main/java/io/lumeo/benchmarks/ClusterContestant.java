package io.lumeo.benchmarks;

import java.io.Closeable;
import java.io.IOException;
import java.util.Optional;

/// Something that keeps three copies. It runs from its first row until it is closed.
interface ClusterContestant extends Closeable {
  String name();

  /// Why it has no value for a row, if so.
  Optional<String> excuse(ClusterRow row);

  /// One measurement, in the row's unit.
  double measure(ClusterRow row) throws IOException, InterruptedException;
}
