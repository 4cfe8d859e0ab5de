package io.lumeo.cli.cluster;

import io.lumeo.service.cluster.FileListRequest;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// The options of `lumeo client list`.
final class FileListOptions extends ClusterOptions {
  @Parameters(
      arity = "0..1",
      paramLabel = "PREFIX",
      description = "Path prefix; end a directory with /.")
  String prefix = "";

  @Option(
      names = {"-r", "--recursive"},
      description = "Include subdirectories.")
  boolean recursive;

  @Option(names = "--versions", description = "List all versions.")
  boolean versions;

  @Option(names = "--trash", description = "List the files in the trash.")
  boolean trash;

  @Option(names = "--uploads", description = "List unfinished resumable uploads.")
  boolean uploads;

  @Option(
      names = "--after",
      paramLabel = "PATH",
      description = "List only the entries that sort after this path.")
  String after = "";

  @Option(
      names = "--limit",
      paramLabel = "N",
      description =
          "Stop after N rows; the rows of the last path are all listed (default: 100000).")
  int limit = 100_000;

  FileListRequest listing() {
    return new FileListRequest(prefix, after, limit, recursive, versions, trash, uploads);
  }
}
