package io.lumeo.benchmarks;

import java.io.IOException;

/// A target for fio: an NBD server on a Unix socket, or a plain file.
interface BenchmarkTarget extends AutoCloseable {

  /// Its name in the report.
  String name();

  /// Serves a volume of `sizeBytes` whose state is `ground`, and says where. A new one each time,
  /// but one for [NbdWorkload.InitialState#MAPPED] may be kept. A volume served before is no longer
  /// served.
  String serve(NbdWorkload.InitialState ground, long sizeBytes)
      throws IOException, InterruptedException;

  @Override
  void close() throws IOException;
}
