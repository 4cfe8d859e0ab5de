package io.lumeo.benchmarks;

import java.io.IOException;

/// A target for fio: an NBD server on a Unix socket, or a plain file.
interface BenchmarkTarget extends AutoCloseable {

  /// Returns the name shown in the report.
  String name();

  /// Serves a volume of `sizeBytes` in the given initial state and returns its address. The volume
  /// is new, except that one for [NbdWorkload.InitialState#MAPPED] may be reused. The previous
  /// volume is no longer served.
  String serve(NbdWorkload.InitialState ground, long sizeBytes)
      throws IOException, InterruptedException;

  @Override
  void close() throws IOException;
}
