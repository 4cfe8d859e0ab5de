package io.lumeo.cli;

import io.lumeo.service.local.PoolPaths;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/// The options that name a pool outside a directory of its own: two files or block devices, and
/// where its names are kept.
public final class TwoFiles {
  @Option(
      names = {"--meta", "--metadata"},
      paramLabel = "FILE",
      description = "The metadata of a pool outside a directory: a file or block device.")
  @Nullable Path metadata;

  @Option(
      names = "--data",
      paramLabel = "FILE",
      description = "The data of a pool outside a directory: a file or block device.")
  @Nullable Path data;

  @Option(
      names = "--catalog",
      paramLabel = "FILE",
      description = {
        "Where names, sizes and options are kept of a pool outside a directory",
        "(default: beside the metadata; to be given when that is a block device)."
      })
  @Nullable Path catalog;

  /// Made by picocli, which then fills it.
  public TwoFiles() {}

  public PoolPaths paths() {
    return new PoolPaths(metadata, data, catalog);
  }
}
