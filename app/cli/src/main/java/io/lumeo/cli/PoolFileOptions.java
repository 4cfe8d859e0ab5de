package io.lumeo.cli;

import io.lumeo.service.environment.PoolPaths;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/// The options that locate a pool by its metadata, data and catalog files instead of a directory.
public final class PoolFileOptions {
  @Option(
      names = {"--meta", "--metadata"},
      paramLabel = "FILE",
      description = "Pool metadata file or block device, instead of --dir.")
  @Nullable Path metadata;

  @Option(
      names = "--data",
      paramLabel = "FILE",
      description = "Pool data file or block device, instead of --dir.")
  @Nullable Path data;

  @Option(
      names = "--catalog",
      paramLabel = "FILE",
      description = {
        "Pool catalog file, instead of --dir",
        "(default: next to the metadata; required if the metadata is on a block device)."
      })
  @Nullable Path catalog;

  /// Called by picocli.
  public PoolFileOptions() {}

  public PoolPaths paths() {
    return new PoolPaths(metadata, data, catalog);
  }
}
