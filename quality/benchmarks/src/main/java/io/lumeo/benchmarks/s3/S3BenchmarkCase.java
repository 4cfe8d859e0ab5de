package io.lumeo.benchmarks.s3;

import io.lumeo.benchmarks.measurement.BenchmarkCase;

/// The S3 measurements, in execution order. Many clients come first, because they warm up a JVM
/// sooner.
enum S3BenchmarkCase implements BenchmarkCase {
  PUT_FIRST_MINUTE("S3 PUT 4 KiB, 16 clients, first minute", Kind.ONCE, "%,.0f/s"),
  PUT_16("S3 PUT 4 KiB, 16 clients", Kind.RATE, "%,.0f/s"),
  PUT_1("S3 PUT 4 KiB, 1 client", Kind.RATE, "%,.0f/s"),
  GET_16("S3 GET 4 KiB, 16 clients", Kind.RATE, "%,.0f/s"),
  GET_1("S3 GET 4 KiB, 1 client", Kind.RATE, "%,.0f/s"),
  LIST("S3 ListObjectsV2", Kind.RATE, "%,.0f keys/s"),
  PUT_LARGE("S3 PUT 16 MiB, 2 clients", Kind.THROUGHPUT, "%,.0f MiB/s"),
  GET_LARGE("S3 GET 16 MiB, 2 clients", Kind.THROUGHPUT, "%,.0f MiB/s"),
  RCLONE_SYNC("S3 rclone sync of a source tree", Kind.RATE, "%,.0f files/s");

  private final String title;
  private final Kind kind;
  private final String format;

  S3BenchmarkCase(String title, Kind kind, String format) {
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

  @Override
  public boolean needsSteadyState() {
    return this == PUT_16 || this == PUT_1;
  }
}
