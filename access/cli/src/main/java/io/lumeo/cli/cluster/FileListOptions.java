package io.lumeo.cli.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.lumeo.block.StorageException;
import io.lumeo.cli.Console;
import io.lumeo.cluster.driver.ClusterAdministration;
import io.lumeo.cluster.files.FileStore;
import io.lumeo.cluster.protocol.FileQuery;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.Words;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// The options of `lumeo client list`, and the rows that they ask for.
final class FileListOptions extends ClusterOptions {
  @Parameters(
      arity = "0..1",
      paramLabel = "PREFIX",
      description = "How the paths begin; a folder ends in /.")
  String prefix = "";

  @Option(
      names = {"-r", "--recursive"},
      description = "What is in the folders too.")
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

  List<FileText.Row> rows(ClusterAdministration cluster, Console console)
      throws StorageFailure, IOException {
    if (Stream.of(versions, trash, uploads).filter(given -> given).count() > 1 || limit < 1) {
      throw new StorageException.InvalidArgument(
          "give only one of --versions, --trash and --uploads, and a limit of at least 1");
    }
    var rows =
        uploads ? cluster.withFiles("list the uploads", this::uploads) : files(cluster, console);
    for (int end = limit; end < rows.size(); end++) {
      var last = rows.get(end - 1).path();
      if (!rows.get(end).path().equals(last)) {
        console.warn("there are more; go on with --after " + Words.quoted(last));
        return rows.subList(0, end);
      }
    }
    return rows;
  }

  private List<FileText.Row> files(ClusterAdministration cluster, Console console)
      throws StorageFailure, IOException {
    var scope = versions ? FileQuery.Scope.VERSIONS : FileQuery.Scope.CURRENT;
    var query =
        new FileQuery(
            trash ? FileQuery.Scope.TRASH : scope,
            FileNames.path(prefix),
            recursive ? "" : "/",
            FileNames.path(after),
            0,
            FileQuery.MAX_LIMIT);
    var rows = new ArrayList<FileText.Row>();
    boolean leaderless = cluster.status().stale();
    boolean stale = false;
    while (query != null && !isEnough(rows)) {
      var page = cluster.listFiles(query, leaderless);
      stale |= page.stale();
      Stream.concat(
              page.folders().stream().map(FileText.Row::ofFolder),
              page.files().stream().map(file -> FileText.Row.of(file, trash)))
          .sorted(Comparator.comparing(row -> row.path().getBytes(UTF_8), Arrays::compareUnsigned))
          .forEach(rows::add);
      query = page.next();
    }
    if (stale) {
      console.warn("no majority of the masters answers, so this list may be old");
    }
    return rows;
  }

  private List<FileText.Row> uploads(FileStore files) throws IOException {
    var rows = new ArrayList<FileText.Row>();
    var page = files.uploads(FileNames.path(prefix), FileNames.path(after), Long.MAX_VALUE, 1000);
    while (!page.isEmpty() && !isEnough(rows)) {
      for (var upload : page) {
        rows.add(FileText.Row.of(upload, files.parts(upload.id())));
      }
      page =
          files.uploads(FileNames.path(prefix), page.getLast().path(), page.getLast().id(), 1000);
    }
    return rows;
  }

  /// A list ends between two paths, so that `--after` leaves nothing out.
  private boolean isEnough(List<FileText.Row> rows) {
    return rows.size() > limit && !rows.getLast().path().equals(rows.get(limit - 1).path());
  }
}
