package io.lumeo.cli.operations;

import io.lumeo.buckets.Bucket;
import io.lumeo.buckets.StoredCopy;
import io.lumeo.cli.ExitCode;
import io.lumeo.cli.Output;
import io.lumeo.cli.Printer.Column;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.Words;
import java.io.IOException;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// `lumeo bucket`: the copies that `lumeo snapshot copy` has put into an S3 bucket.
@Command(
    name = "bucket",
    addMethodSubcommands = false,
    synopsisSubcommandLabel = "COMMAND",
    footer = {
      "",
      "'lumeo snapshot copy' makes the copies and brings them back. The key is in"
          + " AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY; AWS_ENDPOINT_URL, AWS_REGION,"
          + " AWS_SESSION_TOKEN and AWS_CA_BUNDLE are read too."
    })
final class BucketCommands {
  private static final String PLACE = "s3://BUCKET/PREFIX";
  private static final String COPY = "VOLUME@SNAPSHOT, VOLUME@latest, or the id of a copy.";
  private static final List<Column<StoredCopy>> COLUMNS =
      List.of(
          Column.text("COPY", copy -> copy.manifest().name()),
          Column.text("ID", StoredCopy::shortId),
          Column.text("TAKEN", copy -> copy.manifest().takenAt().truncatedTo(ChronoUnit.SECONDS)),
          Column.number("SIZE", copy -> Words.bytes(copy.manifest().sizeBytes())),
          Column.number("DATA", copy -> Words.bytes(copy.manifest().dataBytes())));

  private final OperationsSession session;

  BucketCommands(OperationsSession session) {
    this.session = session;
  }

  /// The options of what deletes.
  static final class Deleting {
    @Mixin Output output = new Output();

    @Option(
        names = {"-y", "--yes"},
        description = "Do it without asking.")
    boolean yes;

    @Option(
        names = {"-n", "--dry-run"},
        description = "Say what would be freed, and do nothing.")
    boolean dryRun;
  }

  @Command(name = "list", description = "Lists the copies, oldest first.")
  int list(@Parameters(paramLabel = "URL", description = PLACE) String url, @Mixin Output output)
      throws StorageFailure {
    try (var store = session.objectStore(url)) {
      var contents = session.bucket(store).contents();
      output.to(session.console()).list(contents.copies(), COLUMNS);
      contents.unreadable().values().forEach(session.console()::warn);
      return (contents.unreadable().isEmpty() ? ExitCode.OK : ExitCode.FAILED).code();
    }
  }

  @Command(name = "verify", description = "Reads all of a copy, and checks its sums.")
  void verify(
      @Parameters(index = "0", paramLabel = "URL", description = PLACE) String url,
      @Parameters(index = "1", paramLabel = "COPY", description = COPY) String name,
      @Mixin Output output)
      throws StorageFailure {
    try (var store = session.objectStore(url)) {
      var bucket = session.bucket(store);
      var copy = bucket.contents().find(name);
      try (var progress = session.transferLine(output)) {
        bucket.verify(copy, progress);
      }
      var manifest = copy.manifest();
      var said =
          "%s is whole: %s read".formatted(manifest.name(), Words.bytes(manifest.dataBytes()));
      output.to(session.console()).done(said, copy);
    }
  }

  @Command(
      name = "delete",
      description = "Deletes copies and frees the chunks that no other needs, and asks first.")
  int delete(
      @Parameters(index = "0", paramLabel = "URL", description = PLACE) String url,
      @Parameters(index = "1..*", arity = "1..*", paramLabel = "COPY", description = COPY)
          List<String> names,
      @Mixin Deleting options)
      throws StorageFailure, IOException {
    try (var store = session.objectStore(url)) {
      var bucket = session.bucket(store);
      var contents = bucket.contents();
      var chosen = new TreeMap<String, String>();
      for (var name : names) {
        if (contents.unreadable().containsKey(name)) {
          chosen.put(name, name);
        } else {
          var copy = contents.find(name);
          chosen.put(copy.id(), copy.manifest().name());
        }
      }
      return free(bucket, chosen.keySet(), String.join(", ", chosen.values()), options);
    }
  }

  @Command(
      name = "prune",
      description = "Frees the chunks that stopped copies and deletions have left, and asks first.")
  int prune(
      @Parameters(paramLabel = "URL", description = PLACE) String url, @Mixin Deleting options)
      throws StorageFailure, IOException {
    try (var store = session.objectStore(url)) {
      return free(session.bucket(store), Set.of(), "the chunks of no copy", options);
    }
  }

  private int free(Bucket bucket, Set<String> ids, String what, Deleting options)
      throws StorageFailure, IOException {
    var printer = options.output.to(session.console());
    if (options.dryRun) {
      var bytes = Words.bytes(bucket.wouldFree(ids).bytes());
      return printer.would("delete %s in %s, and free %s".formatted(what, bucket.name(), bytes));
    }
    session
        .console()
        .requireConsent(
            options.yes, "this deletes %s in %s for good".formatted(what, bucket.name()));
    Bucket.Freed freed;
    try (var progress = session.transferLine(options.output)) {
      freed = bucket.delete(ids, progress);
    }
    printer.done("deleted %s: %s freed".formatted(what, Words.bytes(freed.bytes())), freed);
    return ExitCode.OK.code();
  }
}
