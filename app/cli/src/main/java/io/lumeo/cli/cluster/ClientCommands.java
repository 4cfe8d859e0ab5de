package io.lumeo.cli.cluster;

import io.lumeo.cli.CliSession;
import io.lumeo.cli.Entry;
import io.lumeo.cli.ExitCode;
import io.lumeo.cluster.files.Flaw;
import io.lumeo.service.cluster.FileDescriptions;
import io.lumeo.service.cluster.FileService;
import io.lumeo.storage.StorageFailure;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.TypeConversionException;

/// `lumeo client`: the files of a cluster.
@Command(name = "client", synopsisSubcommandLabel = "COMMAND")
public final class ClientCommands {
  private static final String FILE = "Its id, or its path. A path of digits is written /2024.";
  private static final String YES = "Do it without asking.";

  private final CliSession session;

  private ClientCommands(CliSession session) {
    this.session = session;
  }

  /// The entry of the group.
  public static List<Entry> entries(CliSession session) {
    return List.of(
        new Entry(
            "client",
            "Upload, download, list, delete, verify and mount the files of a cluster.",
            () -> new ClientCommands(session)));
  }

  @Command(name = "status", description = "Shows the cluster's health, and its files in figures.")
  void status(@Mixin ClusterOptions options) throws StorageFailure, IOException {
    var status = files(options, false).status();
    var printer = session.printer(options);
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
                  "Its path in the cluster, or a directory; a new one ends in / (default: its name).")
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
    var file = files(options, yes).upload(source, target, given, resumable);
    session.printer(options).done(Long.toString(file.id()), file);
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
              converter = LocalTarget.class,
              description =
                  "A file or directory here, or - for the output (default: this directory).")
          Path target,
      @Option(
              names = {"-y", "--yes"},
              description = "Overwrite the target without asking.")
          boolean yes)
      throws StorageFailure, IOException {
    if (target.toString().equals("-")) {
      files(options, yes).download(name, session.console().bytes());
      return;
    }
    var file = files(options, yes).download(name, target);
    session.printer(options).done("downloaded " + FileDescriptions.of(file), file);
  }

  @Command(name = "list", description = "Lists the files and directories whose paths begin alike.")
  void list(@Mixin FileListOptions options) throws StorageFailure, IOException {
    var rows = files(options, false).list(options.listing());
    session.printer(options).list(rows, FileText.ROWS);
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
              description = "FILE may be a directory: all files in it. Asks first.")
          boolean recursive,
      @Option(
              names = {"-y", "--yes"},
              description = YES)
          boolean yes)
      throws StorageFailure, IOException {
    print(options, files(options, yes).delete(name, now, recursive));
  }

  @Command(
      name = "restore",
      description = "Brings a file back from the trash, or makes an old version the latest again.")
  void restore(
      @Mixin ClusterOptions options,
      @Parameters(paramLabel = "FILE", description = FILE) String name,
      @Option(
              names = {"-r", "--recursive"},
              description = "FILE may be a directory: all that the trash has of it.")
          boolean recursive,
      @Option(
              names = {"-y", "--yes"},
              description = "Replace a file without asking, if no rule keeps its versions.")
          boolean yes)
      throws StorageFailure, IOException {
    print(options, files(options, yes).restore(name, recursive));
  }

  @Command(name = "abort", description = "Drops a resumable upload and its parts.")
  void abort(
      @Mixin ClusterOptions options,
      @Parameters(paramLabel = "ID", description = "As 'list --uploads' shows it.") long id)
      throws StorageFailure, IOException {
    print(options, files(options, false).abort(id));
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
    var verified = files(options, false).verify(name);
    var printer = session.printer(options);
    printer.document(verified, () -> FileText.verified(verified, printer));
    if (verified.flaws().stream().anyMatch(Flaw::damaged)) {
      return ExitCode.DAMAGED.code();
    }
    return (verified.flaws().isEmpty() ? ExitCode.OK : ExitCode.UNREACHABLE).code();
  }

  @Command(
      name = "mount",
      description = {
        "Shows the files as a directory here (FUSE), until Ctrl-C or 'fusermount3 -u'.",
        "Files are read anywhere and written from start to end; there is no writing in place, no link and no owner."
      })
  void mount(
      @Mixin ClusterOptions options,
      @Parameters(index = "0", paramLabel = "DIR", description = "An empty directory here.")
          Path directory,
      @Parameters(
              index = "1",
              arity = "0..1",
              paramLabel = "DIRECTORY",
              defaultValue = "",
              description = "The directory of the cluster to show (default: all files).")
          String shown,
      @Option(names = "--read-only", description = "Let nothing be changed through it.")
          boolean readOnly)
      throws StorageFailure, IOException {
    files(options, false)
        .mount(
            directory,
            shown,
            readOnly,
            prefix -> {
              var sentence = "mounted /%s at %s; Ctrl-C unmounts it".formatted(prefix, directory);
              session.printer(options).done(sentence, new Mounted(prefix, directory.toString()));
            });
  }

  /// What `mount` prints for programs.
  record Mounted(String prefix, String mountPoint) {}

  @Command(name = "rules", description = "Lists how the files of each directory are kept.")
  void rules(@Mixin ClusterOptions options) throws StorageFailure, IOException {
    var rules = files(options, false).rules();
    session.printer(options).list(rules, FileText.RULES);
  }

  @Command(
      name = "rule",
      description = {
        "Says how the files of a directory are kept. What is not given stays as it is there.",
        "It asks before it shortens a time. Replicas and coding apply to what is uploaded from now on."
      })
  void rule(
      @Mixin RuleOptions options,
      @Option(
              names = {"-y", "--yes"},
              description = YES)
          boolean yes)
      throws StorageFailure, IOException {
    print(options, files(options, yes).rule(options.request()));
  }

  @Command(
      name = "gc",
      description = "Frees the space of deleted files now, as the cluster does by itself in time.")
  void gc(@Mixin ClusterOptions options) throws StorageFailure, IOException {
    var totals = files(options, false).collectGarbage();
    session.printer(options).done(FileText.segments(totals), totals);
  }

  /// The target of a download. A [Path] forgets the slash at its end, which says that a directory
  /// is meant.
  static final class LocalTarget implements ITypeConverter<Path> {
    @Override
    public Path convert(String text) {
      var target = Path.of(text);
      if (text.endsWith("/") && !Files.isDirectory(target)) {
        throw new TypeConversionException("there is no directory " + text + " here; make it first");
      }
      return target;
    }
  }

  private FileService files(ClusterOptions options, boolean yes)
      throws StorageFailure, IOException {
    return new FileService(options.cluster(session, yes));
  }

  private void print(ClusterOptions options, FileService.Outcome outcome) {
    session.printer(options).done(outcome.sentence(), outcome.result());
  }
}
