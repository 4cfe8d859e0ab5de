package io.lumeo.cli.cluster;

import io.lumeo.service.cluster.FileListing;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// The options of `lumeo client list`.
final class FileListOptions extends ClusterOptions {
  @Parameters(
      arity = "0..1",
      paramLabel = "PREFIX",
      description = "How the paths begin; a directory ends in /.")
  String prefix = "";

  @Option(
      names = {"-r", "--recursive"},
      description = "What is in the directories too.")
  boolean recursive;

  @Option(names = "--versions", description = "All versions that are kept.")
  boolean versions;

  @Option(names = "--trash", description = "The deleted files that can be restored.")
  boolean trash;

  @Option(names = "--uploads", description = "The resumable uploads that are not finished.")
  boolean uploads;

  @Option(names = "--after", paramLabel = "PATH", description = "Begin after this path.")
  String after = "";

  @Option(
      names = "--limit",
      paramLabel = "N",
      description = "Stop at the first path after so many rows (default: 100000).")
  int limit = 100_000;

  FileListing listing() {
    return new FileListing(prefix, after, limit, recursive, versions, trash, uploads);
  }
}
