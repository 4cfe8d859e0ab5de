package io.lumeo.benchmarks.cluster;

import io.lumeo.benchmarks.measurement.BenchmarkCase;

/// The file measurements, in execution order: downloads read the earlier uploads.
enum FileBenchmarkCase implements BenchmarkCase {
  UPLOAD("upload of 512 MiB", Kind.THROUGHPUT, "%,.0f MiB/s"),
  DOWNLOAD("download of 512 MiB", Kind.THROUGHPUT, "%,.0f MiB/s"),
  SMALL_UPLOADS_1("4 KiB files uploaded, one at a time", Kind.RATE, "%,.0f/s"),
  SMALL_UPLOADS_16("4 KiB files uploaded, 16 at a time", Kind.RATE, "%,.0f/s"),
  SMALL_DOWNLOADS_1("4 KiB files downloaded, one at a time", Kind.RATE, "%,.0f/s"),
  SMALL_DOWNLOADS_16("4 KiB files downloaded, 16 at a time", Kind.RATE, "%,.0f/s"),
  LISTING("a million files listed", Kind.TIME, "%,.1f s");

  private final String title;
  private final Kind kind;
  private final String format;

  FileBenchmarkCase(String title, Kind kind, String format) {
    this.title = title;
    this.kind = kind;
    this.format = format;
  }

  @Override
  public String title() {
    return title;
  }

  @Override
  public Kind kind() {
    return kind;
  }

  @Override
  public String text(double value) {
    return format.formatted(value);
  }
}
