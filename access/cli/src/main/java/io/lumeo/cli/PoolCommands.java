package io.lumeo.cli;

import io.lumeo.block.StorageException;
import io.lumeo.block.TrustedFolder;
import io.lumeo.cli.Printer.Column;
import io.lumeo.pools.PoolChange;
import io.lumeo.pools.PoolView;
import io.lumeo.pools.Serving;
import io.lumeo.rest.RunningServer;
import io.lumeo.storage.Records;
import io.lumeo.thin.CheckReport;
import io.lumeo.thin.MetadataTools;
import io.lumeo.thin.Volumes;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// `lumeo pool …`
@Command(name = "pool", addMethodSubcommands = false, synopsisSubcommandLabel = "COMMAND")
final class PoolCommands {
  private static final List<Column<PoolView>> COLUMNS =
      List.of(
          Column.text("NAME", PoolView::name),
          Column.text("MODE", pool -> Records.word(pool.mode())),
          Column.number("SIZE", pool -> Size.human(pool.dataSizeBytes())),
          Column.number("USED", pool -> Size.human(pool.dataUsedBytes())),
          Column.number("DATA%", pool -> percent(pool.dataUsedBytes(), pool.dataSizeBytes())),
          Column.number(
              "META%", pool -> percent(pool.metadataUsedBytes(), pool.metadataSizeBytes())),
          Column.number("VOLUMES", PoolView::volumeCount),
          Column.number("SNAPSHOTS", PoolView::snapshotCount),
          Column.number(
              "PROVISIONED", pool -> String.format(Locale.ROOT, "%.2fx", pool.overProvisioning())),
          Column.number("BLOCK", (PoolView pool) -> Size.human(pool.dataBlockSizeBytes())).ifWide(),
          Column.text("METADATA", PoolView::metadata).ifWide(),
          Column.text("DATA", PoolView::data).ifWide(),
          Column.text("UUID", PoolView::uuid).ifWide());

  private static final String BARE = "A metadata file or device by itself, in place of a pool.";

  private final Session session;

  PoolCommands(Session session) {
    this.session = session;
  }

  private static String percent(long part, long whole) {
    return String.format(Locale.ROOT, "%.1f", whole == 0 ? 0.0 : 100.0 * part / whole);
  }

  @Command(
      name = "create",
      description = {
        "Makes a pool: in a directory of its own, or in the two files or block devices given by"
            + " --meta and --data.",
        "Files that do not exist are made; a file that holds a pool already is never overwritten."
      })
  int create(@Mixin ChangeOptions change, @Mixin PoolFormat options) throws IOException {
    var files = change.files();
    var format = options.format(files);
    var plan = new NewPool(files, format);
    plan.check();
    if (change.dryRun) {
      return session
          .printer(change)
          .would(plan.describe(change.toString()) + excess(format.metadataBytes()));
    }
    if (change.isDirectory()) {
      TrustedFolder.make(change.directory()).close();
    }
    try (var volumes = Volumes.create(files, format)) {
      var pool = new io.lumeo.pools.LocalVolumes(volumes, Serving.NOBODY).pool();
      session
          .printer(change)
          .done(
              "pool of %s in blocks of %s made in %s; serve it with 'lumeo up'%s or make a volume"
                      .formatted(
                          Size.human(pool.dataSizeBytes()),
                          Size.human(pool.dataBlockSizeBytes()),
                          change,
                          change.isDirectory() ? "" : " and the same --meta and --data")
                  + " with 'lumeo volume create'"
                  + excess(format.metadataBytes()),
              pool);
    }
    return ExitCode.OK.code();
  }

  @Command(name = "list", description = "Lists the pool, with how full it is.")
  void list(@Mixin ReadOptions ask) throws IOException {
    var pool = session.look(ask, service -> service.pool());
    session.printer(ask).list(List.of(pool), COLUMNS);
  }

  @Command(name = "show", description = "Shows everything there is to know of the pool.")
  void show(@Mixin ReadOptions ask) throws IOException {
    session.printer(ask).show(session.look(ask, pool -> pool.pool()));
  }

  @Command(
      name = "status",
      description = "Prints the pool's status line exactly as the kernel's dm-thin prints it.")
  void status(@Mixin ReadOptions ask) throws IOException {
    var status = session.look(ask, pool -> pool.status());
    session.printer(ask).done(status.statusLine(), status);
  }

  @Command(
      name = "extend",
      description = "Grows the data or the metadata, while the pool is in use if need be.")
  int extend(
      @Mixin ChangeOptions change,
      @Option(
              names = "--data-size",
              paramLabel = "SIZE",
              converter = SizeChange.Converter.class,
              description = "The new size of the data, or with a plus how much is added.")
          @Nullable SizeChange data,
      @Option(
              names = "--meta-size",
              paramLabel = "SIZE",
              converter = SizeChange.Converter.class,
              description = "The new size of the metadata, or with a plus how much is added.")
          @Nullable SizeChange metadata)
      throws IOException {
    if (data == null && metadata == null) {
      throw new StorageException.InvalidArgument(
          "nothing to extend; give --data-size or --meta-size, for example --data-size +10G");
    }
    var now = session.look(change, pool -> pool.pool());
    var dataBytes = data == null ? null : larger("data", data, now.dataSizeBytes());
    var metadataBytes =
        metadata == null ? null : larger("metadata", metadata, now.metadataSizeBytes());
    if (!PoolChange.extension(dataBytes, metadataBytes).isChangeOf(now)) {
      return session.unchanged(change, "the pool has that size", now);
    }
    var excess = metadataBytes == null ? "" : excess(metadataBytes);
    return session.change(
        change,
        "extend "
            + (dataBytes == null ? "" : "the data to " + Size.human(dataBytes))
            + (dataBytes == null || metadataBytes == null ? "" : " and ")
            + (metadataBytes == null
                ? ""
                : "the metadata to " + Size.human(usable(metadataBytes)) + excess),
        _ -> {},
        pool -> pool.changePool(PoolChange.extension(dataBytes, metadataBytes)),
        pool ->
            "the pool has %s of data and %s of metadata now%s"
                .formatted(
                    Size.human(pool.dataSizeBytes()),
                    Size.human(pool.metadataSizeBytes()),
                    excess));
  }

  private static long usable(long metadataBytes) {
    return Math.min(metadataBytes, Volumes.maxMetadataBytes());
  }

  /// What to say when more metadata is asked for than the kernel's format can address.
  private static String excess(long metadataBytes) {
    return usable(metadataBytes) == metadataBytes
        ? ""
        : "; not %s: the format has no use for more than %s of it"
            .formatted(Size.human(metadataBytes), Size.human(Volumes.maxMetadataBytes()));
  }

  private static Long larger(String what, SizeChange change, long nowBytes)
      throws StorageException {
    var bytes = change.applyTo(nowBytes);
    if (bytes < nowBytes) {
      throw new StorageException.InvalidArgument(
          "the %s cannot shrink from %s to %s; give a larger size"
              .formatted(what, Size.human(nowBytes), Size.human(bytes)));
    }
    return bytes;
  }

  @Command(
      name = "set",
      description = {
        "Changes how the pool behaves, and keeps it so.",
        "--read-only takes effect when the pool is opened next."
      })
  int set(@Mixin ChangeOptions change, @Mixin PoolSettings settings) throws IOException {
    var wanted = settings.change();
    if (wanted.isEmpty()) {
      throw new StorageException.InvalidArgument(
          "nothing to set; see 'lumeo pool set --help' for what there is");
    }
    var now = session.look(change, pool -> pool.pool());
    if (!wanted.isChangeOf(now)) {
      return session.unchanged(change, settings + " is set", now);
    }
    return session.change(
        change,
        "set " + settings,
        pool -> wanted.requirePossibleFor(pool.pool().dataSizeBytes()),
        pool -> pool.changePool(wanted),
        _ -> "set " + settings);
  }

  @Command(
      name = "message",
      description = {
        "Sends one of the kernel's messages: create_thin ID, create_snap ID ORIGIN, delete ID,"
            + " set_transaction_id OLD NEW, reserve_metadata_snap, release_metadata_snap.",
        "Devices made so appear as volumes named thin-ID; give them a size with 'volume resize'."
      })
  int message(
      @Mixin DestroyOptions destroy,
      @Parameters(
              paramLabel = "MESSAGE",
              arity = "1..*",
              description = "The message and its arguments.")
          List<String> words)
      throws IOException {
    var message = String.join(" ", words);
    return session.destroy(
        destroy,
        "send '" + message + "'",
        _ ->
            message.stripLeading().startsWith("delete")
                ? "this deletes a thin device and its data (" + message + ")"
                : null,
        pool -> {
          pool.message(message);
          return new Sent(message);
        },
        sent -> "'" + sent.message() + "' done");
  }

  /// What is said after a message.
  public record Sent(String message) {}

  @Command(
      name = "check",
      description = {
        "Checks the metadata of a pool that nobody has open: structure and reference counts.",
        "Exit code 0 when it is sound, 14 when it is damaged or marked needs-check."
      })
  int check(
      @Mixin ReadOptions ask,
      @Option(
              names = "--clear-needs-check",
              description =
                  "If no damage is found, let a pool be written again that a failure marked, and rebuild stale hints.")
          boolean clearNeedsCheck,
      @Parameters(paramLabel = "FILE", arity = "0..1", description = BARE) @Nullable Path file)
      throws IOException {
    ask.takeMetadata(file);
    refuseServed(ask, "check");
    Session.Watched<CheckReport> check =
        progress ->
            clearNeedsCheck
                ? MetadataTools.clearNeedsCheck(ask.filesOrMetadata(), progress)
                : MetadataTools.check(ask.filesOrMetadata(), progress);
    ServedElsewhere.Work<CheckReport> work =
        () -> ServedElsewhere.orSaid(ask, () -> session.watched(ask, "checking", check));
    var report =
        clearNeedsCheck
            ? RecordedWork.run(session.chronicle(), ask, "pool.check", work)
            : work.run();
    session.printer(ask).done(verdict(report, ask), report);
    return (report.isSound() ? ExitCode.OK : ExitCode.DAMAGED).code();
  }

  private static String verdict(CheckReport report, PoolLocation where) {
    if (!report.problems().isEmpty()) {
      var pool =
          where.isDirectory()
              ? "--dir " + where.directory()
              : "this pool's --dir, or its --meta and --data,";
      return String.join("\n", report.problems())
          + "\ndamaged: 'lumeo pool repair --dry-run' with %s tells what a repair would keep"
              .formatted(pool);
    }
    if (report.needsCheck()) {
      return "marked needs-check: no damage was found, but the pool takes no writes until it is checked with --clear-needs-check";
    }
    return "sound: %s devices, %s data blocks and %s metadata blocks in use"
        .formatted(report.deviceCount(), report.dataBlocksUsed(), report.metadataBlocksUsed());
  }

  @Command(
      name = "dump",
      description = "Prints the metadata of a pool that nobody has open, as thin_dump's XML.")
  void dump(
      @Mixin PoolLocation where,
      @Parameters(paramLabel = "FILE", arity = "0..1", description = BARE) @Nullable Path file)
      throws IOException {
    where.takeMetadata(file);
    refuseServed(where, "dump");
    var console = session.console();
    try (var bar = new ProgressBar(console.err(), "dumping", StandardStreams.onlyErrorsAreSeen())) {
      ServedElsewhere.orSaid(
          where,
          () -> {
            MetadataTools.dump(where.filesOrMetadata(), console.bytes(), bar);
            return where;
          });
    }
  }

  @Command(
      name = "repair",
      description = {
        "Makes sound metadata of what can be read of the damaged, and names what is lost.",
        "The damaged file is kept with .damaged added to its name; while it is there, no second repair is made."
      })
  int repair(
      @Mixin RecoveryOptions options,
      @Option(
              names = "--root",
              paramLabel = "BLOCK",
              description = "The candidate for the root to take (default: the best).")
          long root,
      @Option(
              names = "--block-size",
              paramLabel = "SIZE",
              converter = Size.Converter.class,
              description = "Size of a data block, if neither superblock nor catalogue tells it.")
          @Nullable Size blockSize)
      throws IOException {
    refuseServed(options, "repair");
    return new RecoveryDialogue(session, options)
        .repair(root, blockSize == null ? 0 : blockSize.bytes());
  }

  @Command(
      name = "restore",
      description = {
        "Makes the metadata anew from a dump.",
        "The old file is kept with .replaced added to its name."
      })
  int restore(
      @Mixin RecoveryOptions options,
      @Parameters(paramLabel = "DUMP", description = "The XML of 'lumeo pool dump' or thin_dump.")
          Path dump)
      throws IOException {
    refuseServed(options, "restore");
    return new RecoveryDialogue(session, options).restore(dump);
  }

  /// Says who serves the pool before the lock says only that somebody does.
  private static void refuseServed(PoolLocation where, String verb) throws IOException {
    if (!where.isDirectory()) {
      return;
    }
    Path directory = where.directory();
    var server = RunningServer.find(directory);
    if (server.isPresent()) {
      throw new StorageException.Busy(
          "%s is served by process %d; stop it to %s the pool"
              .formatted(directory, server.get().pid(), verb));
    }
  }
}
