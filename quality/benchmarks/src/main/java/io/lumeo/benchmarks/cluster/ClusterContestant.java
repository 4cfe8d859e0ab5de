package io.lumeo.benchmarks.cluster;

import java.io.Closeable;
import java.io.IOException;
import java.util.Optional;

/// Something that keeps three copies. It runs from its first row until it is closed.
interface ClusterContestant<R extends Row> extends Closeable {
  String name();

  /// Why it has no value for a row, if so.
  Optional<String> excuse(R row);

  /// One measurement, in the row's unit.
  double measure(R row) throws IOException, InterruptedException;
}
