package io.lumeo.cli.cluster;

import io.lumeo.cli.CliSession;
import io.lumeo.cli.ExitCode;
import io.lumeo.cli.SubcommandDefinition;
import io.lumeo.cluster.files.DamagedFileRange;
import io.lumeo.service.cluster.ClusterFileService;
import io.lumeo.service.cluster.FileInfoFormatter;
import io.lumeo.storage.health.HealthStatus;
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
@Command(name = "client", synopsisSubcommandLabel = "COMMAND", addMethodSubcommands = false)
public final class ClusterFileCommands {
  private static final String FILE = "File ID or path. Start a numeric path with a slash: /2024.";
  private static final String YES = "Do not ask for confirmation.";

  private final CliSession session;

  private ClusterFileCommands(CliSession session) {
    this.session = session;
  }

  /// Returns the definition of this command group.
  public static List<SubcommandDefinition> entries(CliSession session) {
    return List.of(
        new SubcommandDefinition(
            "client",
            "Upload, download, list and mount a cluster's files.",
            () -> new ClusterFileCommands(session)));
  }

  @Command(
      name = "status",
      description = {
        "Show cluster health and file statistics.",
        "The exit code is 14 if the cluster is not healthy."
      })
  int status(@Mixin ClusterOptions options) throws IOException {
    var status = files(options, false).status();
    var printer = session.printer(options);
    printer.document(
        status, () -> FileCommandOutputFormatter.status(status, printer, options::command));
    return (status.health() == HealthStatus.State.OK ? ExitCode.OK : ExitCode.DAMAGED).code();
  }

  @Command(
      name = "upload",
      description = {
        "Upload a file and print its ID, or upload a directory tree.",
        "The upload of a file is atomic. An interrupted one is discarded unless it is resumable."
            + " In a directory, unchanged files and links are skipped."
      })
  void upload(
      @Mixin ClusterOptions options,
      @Parameters(index = "0", paramLabel = "FILE", description = "Local file, pipe or directory.")
          Path source,
      @Parameters(
              index = "1",
              arity = "0..1",
              paramLabel = "PATH",
              defaultValue = "",
              description =
                  "Destination path or directory; end a new directory with / (default: the"
                      + " file's name).")
          String target,
      @Option(
              names = "--meta",
              paramLabel = "KEY=VALUE",
              description = "Metadata to store with the file, such as content-type=text/plain.")
          @Nullable Map<String, String> metadata,
      @Option(
              names = "--resumable",
              description = "Keep uploaded parts for a week; repeat the command to resume.")
          boolean resumable,
      @Option(
              names = {"-y", "--yes"},
              description = "Do not ask before overwriting a file whose old versions are not kept.")
          boolean yes)
      throws IOException {
    var given = Objects.requireNonNullElse(metadata, Map.<String, String>of());
    if (Files.isDirectory(source)) {
      print(options, files(options, yes).uploadDirectory(source, target, given, resumable));
      return;
    }
    var file = files(options, yes).upload(source, target, given, resumable);
    session.printer(options).done(Long.toString(file.id()), file);
  }

  @Command(name = "download", description = "Download a file and verify its checksums.")
  void download(
      @Mixin ClusterOptions options,
      @Parameters(index = "0", paramLabel = "FILE", description = FILE) String name,
      @Parameters(
              index = "1",
              arity = "0..1",
              paramLabel = "TARGET",
              defaultValue = ".",
              converter = DownloadTargetConverter.class,
              description =
                  "Local file or directory, or - for standard output (default: current"
                      + " directory).")
          Path target,
      @Option(
              names = {"-y", "--yes"},
              description = "Overwrite the target without asking.")
          boolean yes)
      throws IOException {
    if (target.toString().equals("-")) {
      files(options, yes).download(name, session.console().bytes());
      return;
    }
    var file = files(options, yes).download(name, target);
    session.printer(options).done("downloaded " + FileInfoFormatter.of(file), file);
  }

  @Command(name = "list", description = "List files and directories by path prefix.")
  void list(@Mixin FileListOptions options) throws IOException {
    var rows = files(options, false).list(options.listing());
    session.printer(options).list(rows, FileCommandOutputFormatter.ROWS);
  }

  @Command(
      name = "delete",
      description = {
        "Move a file to the trash, or permanently delete an old version.",
        "Permanent deletion requires confirmation."
      })
  void delete(
      @Mixin ClusterOptions options,
      @Parameters(paramLabel = "FILE", description = FILE) String name,
      @Option(
              names = "--now",
              description =
                  "Delete permanently. An ID deletes one version; a path deletes all versions.")
          boolean now,
      @Option(
              names = {"-r", "--recursive"},
              description = "Delete all files in a directory.")
          boolean recursive,
      @Option(
              names = {"-y", "--yes"},
              description = YES)
          boolean yes)
      throws IOException {
    print(options, files(options, yes).delete(name, now, recursive));
  }

  @Command(
      name = "restore",
      description = "Restore a file from the trash, or restore an old version.")
  void restore(
      @Mixin ClusterOptions options,
      @Parameters(paramLabel = "FILE", description = FILE) String name,
      @Option(
              names = {"-r", "--recursive"},
              description = "Restore all deleted files of a directory.")
          boolean recursive,
      @Option(
              names = {"-y", "--yes"},
              description = "Do not ask before overwriting a file whose old versions are not kept.")
          boolean yes)
      throws IOException {
    print(options, files(options, yes).restore(name, recursive));
  }

  @Command(name = "abort", description = "Abort a resumable upload and delete its parts.")
  void abort(
      @Mixin ClusterOptions options,
      @Parameters(paramLabel = "ID", description = "Upload ID, from 'list --uploads'.") long id)
      throws IOException {
    print(options, files(options, false).abort(id));
  }

  @Command(
      name = "verify",
      description = {
        "Verify the checksums of every replica or fragment of a file.",
        "Damaged data is repaired. The exit code is 14 if data was damaged, and 15 if a"
            + " replica or fragment is missing or unreachable."
      })
  int verify(
      @Mixin ClusterOptions options,
      @Parameters(paramLabel = "FILE", description = FILE) String name)
      throws IOException {
    var verified = files(options, false).verify(name);
    var printer = session.printer(options);
    printer.document(
        verified, () -> FileCommandOutputFormatter.verified(verified, printer, options::command));
    if (verified.flaws().stream().anyMatch(DamagedFileRange::damaged)) {
      return ExitCode.DAMAGED.code();
    }
    return (verified.flaws().isEmpty() ? ExitCode.OK : ExitCode.UNREACHABLE).code();
  }

  @Command(
      name = "mount",
      description = {
        "Mount the cluster's files with FUSE until Ctrl-C (experimental).",
        "Reads can be random; writes must be sequential. Links are not supported."
      })
  void mount(
      @Mixin ClusterOptions options,
      @Parameters(
              index = "0",
              paramLabel = "DIR",
              description = "Mount point: an empty local directory.")
          Path directory,
      @Parameters(
              index = "1",
              arity = "0..1",
              paramLabel = "DIRECTORY",
              defaultValue = "",
              description = "Cluster directory to mount (default: the root).")
          String shown,
      @Option(names = "--read-only", description = "Mount read-only.") boolean readOnly,
      @Option(
              names = "--allow-other",
              description = "Let other users in, as the permissions of the files allow.")
          boolean allowOther)
      throws IOException {
    files(options, false)
        .mount(
            directory,
            shown,
            readOnly,
            allowOther,
            prefix -> {
              var sentence = "mounted /%s at %s; Ctrl-C unmounts it".formatted(prefix, directory);
              session
                  .printer(options)
                  .done(sentence, new MountResult(prefix, directory.toString()));
            });
  }

  /// The structured output of `mount`.
  record MountResult(String prefix, String mountPoint) {}

  @Command(name = "rules", description = "List the storage rules of all directories.")
  void rules(@Mixin ClusterOptions options) throws IOException {
    var rules = files(options, false).rules();
    session.printer(options).list(rules, FileCommandOutputFormatter.RULES);
  }

  @Command(
      name = "rule",
      description = {
        "Set a directory's redundancy, versioning and retention.",
        "Omitted settings are unchanged. Shorter retention requires confirmation."
            + " Redundancy settings apply to new uploads."
      })
  void rule(
      @Mixin DirectoryRuleOptions options,
      @Option(
              names = {"-y", "--yes"},
              description = YES)
          boolean yes)
      throws IOException {
    print(options, files(options, yes).rule(options.request()));
  }

  @Command(name = "gc", description = "Reclaim the space of deleted files now.")
  void gc(
      @Mixin ClusterOptions options,
      @Option(
              names = "--empty-trash",
              description = "First delete the files in the trash permanently.")
          boolean emptyTrash,
      @Option(
              names = {"-y", "--yes"},
              description = "Do not ask before emptying the trash.")
          boolean yes)
      throws IOException {
    var files = files(options, yes);
    var deleted = emptyTrash ? files.emptyTrash().message() + "; " : "";
    var totals = files.collectGarbage();
    var rest =
        totals.garbageBytes() < 1 << 20
            ? ""
            : "; a segment is compacted once it is idle and half garbage, or space is short";
    session
        .printer(options)
        .done(deleted + FileCommandOutputFormatter.segments(totals) + rest, totals);
  }

  /// Parses a download target. [Path] drops the trailing slash that marks a directory.
  static final class DownloadTargetConverter implements ITypeConverter<Path> {
    @Override
    public Path convert(String text) {
      var target = Path.of(text);
      if (text.endsWith("/") && !Files.isDirectory(target)) {
        throw new TypeConversionException("directory " + text + " does not exist; create it first");
      }
      return target;
    }
  }

  private ClusterFileService files(ClusterOptions options, boolean yes) throws IOException {
    return new ClusterFileService(options.cluster(session, yes));
  }

  private void print(ClusterOptions options, ClusterFileService.FileChangeResult outcome) {
    session.printer(options).done(outcome.message(), outcome.result());
  }
}
