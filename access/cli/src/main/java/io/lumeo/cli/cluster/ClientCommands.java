package io.lumeo.cli.cluster;

import io.lumeo.cli.Console;
import io.lumeo.cli.Entry;
import io.lumeo.cli.ExitCode;
import io.lumeo.cli.ProgressBar;
import io.lumeo.cli.storage.StorageSystems;
import io.lumeo.cluster.driver.ClusterAdministration;
import io.lumeo.cluster.files.ClusterFiles;
import io.lumeo.cluster.files.FileStore;
import io.lumeo.cluster.files.Flaw;
import io.lumeo.cluster.protocol.FileQuery.Scope;
import io.lumeo.cluster.protocol.FolderRule;
import io.lumeo.fuse.FolderMount;
import io.lumeo.service.StopSignal;
import io.lumeo.storage.Progress;
import io.lumeo.storage.StorageFailure;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// `lumeo client`: the files of a cluster.
@Command(name = "client", synopsisSubcommandLabel = "COMMAND")
public final class ClientCommands {
  private static final String FILE = "Its id, or its path. A path of digits is written /2024.";
  private static final String YES = "Do it without asking.";

  private final StorageSystems systems;
  private final Console console;
  private final StopSignal stop;

  private ClientCommands(StorageSystems systems, Console console, StopSignal stop) {
    this.systems = systems;
    this.console = console;
    this.stop = stop;
  }

  /// The entry of the group.
  public static List<Entry> entries(StorageSystems systems, Console console, StopSignal stop) {
    return List.of(
        new Entry(
            "client",
            "Upload, download, list, delete, verify and mount the files of a cluster.",
            () -> new ClientCommands(systems, console, stop)));
  }

  @Command(name = "status", description = "Shows the cluster's health, and its files in figures.")
  void status(@Mixin ClusterOptions options) throws StorageFailure, IOException {
    var administration = cluster(options).administration();
    var cluster = administration.status();
    var files =
        cluster.stale() ? null : administration.withFiles("count the files", ClusterFiles::totals);
    var status = new FileText.Status(cluster.health(), cluster.healthReason(), files);
    var printer = options.output().to(console);
    printer.document(status, () -> FileText.status(status, printer));
  }

  @Command(
      name = "upload",
      description = {
        "Stores a file, and prints its id.",
        "It is there whole or not at all. An upload that breaks leaves nothing behind, unless it is resumable."
      })
  void upload(
      @Mixin ClusterOptions options,
      @Parameters(index = "0", paramLabel = "FILE", description = "A file or pipe here.")
          Path source,
      @Parameters(
              index = "1",
              arity = "0..1",
              paramLabel = "PATH",
              defaultValue = "",
              description =
                  "Its path in the cluster, or a folder; a new one ends in / (default: its name).")
          String target,
      @Option(names = "--meta", paramLabel = "KEY=VALUE", description = "Metadata to keep with it.")
          @Nullable Map<String, String> metadata,
      @Option(
              names = "--resumable",
              description = "Keep what has arrived for a week; the same command then goes on.")
          boolean resumable,
      @Option(
              names = {"-y", "--yes"},
              description = "Replace a file without asking, if no rule keeps its versions.")
          boolean yes)
      throws StorageFailure, IOException {
    var given = Objects.requireNonNullElse(metadata, Map.<String, String>of());
    var file =
        withFiles(
            options,
            "upload " + source,
            files -> {
              var path = FileNames.target(files, source, target);
              var precondition = new FileChanges(files, console, options, yes).mayReplace(path);
              try (var transfer = transfer(options, files)) {
                return resumable
                    ? transfer.uploadInParts(source, path, given, precondition)
                    : transfer.upload(source, path, given, precondition);
              }
            });
    options.output().to(console).done(Long.toString(file.id()), file);
  }

  @Command(
      name = "download",
      description =
          "Fetches a file and proves its checksums. It appears here only when it is whole.")
  void download(
      @Mixin ClusterOptions options,
      @Parameters(index = "0", paramLabel = "FILE", description = FILE) String name,
      @Parameters(
              index = "1",
              arity = "0..1",
              paramLabel = "TARGET",
              defaultValue = ".",
              converter = FileNames.LocalTarget.class,
              description = "A file or folder here, or - for the output (default: this folder).")
          Path target,
      @Option(
              names = {"-y", "--yes"},
              description = "Overwrite the target without asking.")
          boolean yes)
      throws StorageFailure, IOException {
    boolean piped = target.toString().equals("-");
    var file =
        withFiles(
            options,
            "download " + name,
            files -> {
              FileNames.requireNoFolder(
                  files,
                  name,
                  Scope.CURRENT,
                  it ->
                      "name one of its files, or copy all from a mount: "
                          + options.command("client", "mount", "DIR", it));
              var found = FileNames.file(files, name);
              if (piped) {
                files.read(found, 0, found.sizeBytes()).transferTo(console.bytes());
                console.bytes().flush();
                return found;
              }
              var local = FileNames.local(found, target);
              if (FileNames.holdsData(local)) {
                console.requireConsent(yes, local + " will be overwritten");
              }
              try (var transfer = transfer(options, files)) {
                transfer.download(found, local);
              }
              return found;
            });
    if (!piped) {
      options.output().to(console).done("downloaded " + FileText.of(file), file);
    }
  }

  @Command(name = "list", description = "Lists the files and folders whose paths begin alike.")
  void list(@Mixin FileListOptions options) throws StorageFailure, IOException {
    var rows = options.rows(cluster(options).administration(), console);
    options.output().to(console).list(rows, FileText.ROWS);
  }

  @Command(
      name = "delete",
      description = {
        "Moves a file to the trash. An old version is deleted for good.",
        "It asks first whenever something cannot be restored."
      })
  void delete(
      @Mixin ClusterOptions options,
      @Parameters(paramLabel = "FILE", description = FILE) String name,
      @Option(names = "--now", description = "For good: an id's version, or all of a path.")
          boolean now,
      @Option(
              names = {"-r", "--recursive"},
              description = "FILE may be a folder: all files in it. Asks first.")
          boolean recursive,
      @Option(
              names = {"-y", "--yes"},
              description = YES)
          boolean yes)
      throws StorageFailure, IOException {
    change(
        options,
        "file.delete",
        "delete " + name,
        yes,
        (changes, bar) -> changes.delete(name, now, recursive, bar));
  }

  @Command(
      name = "restore",
      description = "Brings a file back from the trash, or makes an old version the latest again.")
  void restore(
      @Mixin ClusterOptions options,
      @Parameters(paramLabel = "FILE", description = FILE) String name,
      @Option(
              names = {"-r", "--recursive"},
              description = "FILE may be a folder: all that the trash has of it.")
          boolean recursive,
      @Option(
              names = {"-y", "--yes"},
              description = "Replace a file without asking, if no rule keeps its versions.")
          boolean yes)
      throws StorageFailure, IOException {
    change(
        options,
        "file.restore",
        "restore " + name,
        yes,
        (changes, bar) -> changes.restore(name, recursive, bar));
  }

  @Command(name = "abort", description = "Drops a resumable upload and its parts.")
  void abort(
      @Mixin ClusterOptions options,
      @Parameters(paramLabel = "ID", description = "As 'list --uploads' shows it.") long id)
      throws StorageFailure, IOException {
    change(options, "file.abort", "abort upload " + id, false, (changes, _) -> changes.abort(id));
  }

  @Command(
      name = "verify",
      description = {
        "Reads every replica or fragment of a file, and proves its checksums.",
        "What is damaged is mended from the others. It ends with 14 if one was damaged, and with 15 if one is missing or does not answer."
      })
  int verify(
      @Mixin ClusterOptions options,
      @Parameters(paramLabel = "FILE", description = FILE) String name)
      throws StorageFailure, IOException {
    var verified =
        withFiles(
            options,
            "verify " + name,
            files -> {
              FileNames.requireNoFolder(
                  files,
                  name,
                  Scope.CURRENT,
                  it ->
                      "'lumeo cluster scrub' checks all disks, or name one of its files: "
                          + options.command("client", "list", "-r", it));
              var file = FileNames.file(files, name);
              try (var bar = bar(options)) {
                var flaws = files.verify(file, done -> bar.report(name, done, file.sizeBytes()));
                var mending =
                    files.mend(file, flaws, (done, all) -> bar.report("mending", done, all));
                var notMended =
                    mending.failures().entrySet().stream()
                        .map(it -> new FileText.NotMended(it.getKey(), it.getValue()))
                        .toList();
                return new FileText.Verified(file, flaws, mending.gone(), notMended);
              }
            });
    var printer = options.output().to(console);
    printer.document(verified, () -> FileText.verified(verified, printer));
    if (verified.flaws().stream().anyMatch(Flaw::damaged)) {
      return ExitCode.DAMAGED.code();
    }
    return (verified.flaws().isEmpty() ? ExitCode.OK : ExitCode.UNREACHABLE).code();
  }

  @Command(
      name = "mount",
      description = {
        "Shows the files as a folder here (FUSE), until Ctrl-C or 'fusermount3 -u'.",
        "Files are read anywhere and written from start to end; there is no writing in place, no link and no owner."
      })
  void mount(
      @Mixin ClusterOptions options,
      @Parameters(index = "0", paramLabel = "DIR", description = "An empty folder here.")
          Path folder,
      @Parameters(
              index = "1",
              arity = "0..1",
              paramLabel = "FOLDER",
              defaultValue = "",
              description = "The folder of the cluster to show (default: all files).")
          String shown,
      @Option(names = "--read-only", description = "Let nothing be changed through it.")
          boolean readOnly)
      throws StorageFailure, IOException {
    var prefix = FileNames.asFolder(shown);
    withFiles(
        options,
        "mount the files",
        files -> {
          stop.arm();
          try (var mount = FolderMount.open(files, prefix, folder, readOnly, console::warn)) {
            var sentence = "mounted /%s at %s; Ctrl-C unmounts it".formatted(prefix, folder);
            options.output().to(console).done(sentence, new Mounted(prefix, folder.toString()));
            serveUntilStopped(mount);
          }
          return folder;
        });
  }

  /// What `mount` prints for programs.
  record Mounted(String prefix, String mountPoint) {}

  @Command(name = "rules", description = "Lists how the files of each folder are kept.")
  void rules(@Mixin ClusterOptions options) throws StorageFailure, IOException {
    var rules = withFiles(options, "list the rules", ClusterFiles::rules);
    options.output().to(console).list(rules, FileText.RULES);
  }

  @Command(
      name = "rule",
      description = {
        "Says how the files of a folder are kept. What is not given stays as it is there.",
        "It asks before it shortens a time. Replicas and coding apply to what is uploaded from now on."
      })
  void rule(
      @Mixin RuleOptions options,
      @Option(
              names = {"-y", "--yes"},
              description = YES)
          boolean yes)
      throws StorageFailure, IOException {
    var made =
        change(options, "file.rule", options.what(), yes, (changes, _) -> changes.rule(options));
    if (made instanceof FolderRule rule && rule.redundancy().coding() != null) {
      cluster(options)
          .administration()
          .shortage(rule.redundancy().coding())
          .ifPresent(console::warn);
    }
  }

  @Command(
      name = "gc",
      description = "Frees the space of deleted files now, as the cluster does by itself in time.")
  void gc(@Mixin ClusterOptions options) throws StorageFailure, IOException {
    var totals =
        withFiles(
            options,
            "collect garbage",
            files -> {
              try (var bar = bar(options)) {
                return files.collect((done, total) -> bar.report("compacting", done, total));
              }
            });
    options.output().to(console).done(FileText.segments(totals), totals);
  }

  /// Looks at what a change would lose, and asks.
  private interface Preparation {
    FileChanges.Agreed of(FileChanges changes, Progress progress) throws IOException;
  }

  private Record change(
      ClusterOptions options, String verb, String what, boolean yes, Preparation preparation)
      throws StorageFailure, IOException {
    var cluster = cluster(options);
    var outcome =
        cluster
            .administration()
            .withFiles(
                what,
                files -> {
                  try (var bar = bar(options)) {
                    var agreed = preparation.of(new FileChanges(files, console, options, yes), bar);
                    return cluster.change(verb, "files", what, () -> make(what, agreed));
                  }
                });
    options.output().to(console).done(outcome.sentence(), outcome.result());
    return outcome.result();
  }

  private static FileChanges.Outcome make(String what, FileChanges.Agreed change)
      throws StorageFailure {
    try {
      return change.make();
    } catch (IOException e) {
      throw ClusterAdministration.failure(what, e);
    }
  }

  private <T> T withFiles(
      ClusterOptions options, String what, ClusterAdministration.FileWork<T> work)
      throws StorageFailure, IOException {
    return cluster(options).administration().withFiles(what, work);
  }

  private void serveUntilStopped(FolderMount mount) throws IOException {
    var watcher =
        Thread.ofVirtual()
            .start(() -> {
              stop.await();
              if (stop.isAsked()) {
                mount.stop();
              }
            });
    try {
      mount.serve();
    } finally {
      watcher.interrupt();
    }
  }

  private Transfer transfer(ClusterOptions options, FileStore files) {
    return new Transfer(files, bar(options), stop);
  }

  private ProgressBar bar(ClusterOptions options) {
    return new ProgressBar(console.err(), options.output().isWatched(console));
  }

  private ChosenCluster cluster(ClusterOptions options) throws StorageFailure, IOException {
    return ChosenCluster.of(options, systems, console);
  }
}
