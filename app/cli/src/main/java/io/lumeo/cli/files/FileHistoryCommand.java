package io.lumeo.cli.files;

import io.lumeo.block.StorageException;
import io.lumeo.cli.ByteSize;
import io.lumeo.cli.CliSession;
import io.lumeo.cli.ExitCode;
import io.lumeo.cli.PasswordOptions;
import io.lumeo.cli.ResultPrinter.Column;
import io.lumeo.cli.StorageSystemOptions;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.problem.RemedyAction;
import io.lumeo.service.files.FileBrowserService;
import io.lumeo.service.files.FileHistory;
import io.lumeo.service.files.FileHistory.FileVersion;
import io.lumeo.service.files.FileHistoryScope;
import io.lumeo.service.files.FileHistoryService;
import io.lumeo.storage.naming.StorageAddress;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// `lumeo snapshot history` and `lumeo snapshot find`: the versions of files.
@Command(
    footer = {
      "",
      "Searches the volume's snapshots, and its copies and backups in every place that this installation has used. Files are compared by their metadata, not their content. Requires root."
    })
public abstract class FileHistoryCommand implements Callable<Integer> {
  private static final List<Column<FileVersion>> COLUMNS =
      List.of(
          Column.text("PATH", FileHistoryCommand::path),
          Column.number("SIZE", version -> ByteSize.format(version.sizeBytes())),
          Column.text("MODIFIED", version -> time(version.modifiedAt())),
          Column.<FileVersion>text("FIRST IN", version -> version.first().address()).ifWide(),
          Column.<FileVersion>number("SNAPSHOTS", FileVersion::snapshots).ifWide(),
          Column.text("LAST IN", version -> version.last().address()),
          Column.text("TAKEN", version -> time(version.last().takenAt())),
          Column.text(
              "GONE AT",
              version -> version.deletedIn() == null ? null : time(version.deletedIn().takenAt())));

  private final CliSession session;

  @Parameters(
      index = "0",
      paramLabel = "VOLUME",
      description = "[SYSTEM:][POOL/]VOLUME, or REPOSITORY:VOLUME.")
  private StorageAddress volume = new StorageAddress("", "");

  @Option(
      names = "--since",
      paramLabel = "TIME",
      description = "Start with the snapshot that VOLUME@TIME selects, such as monday.")
  private @Nullable String since;

  @Option(names = "--only-here", description = "Leave out the copies and backups in other places.")
  private boolean onlyHere;

  @Option(
      names = "--also",
      paramLabel = "PLACE",
      description = "Also search this system, pool directory or repository. Repeatable.")
  private List<String> also = new ArrayList<>();

  @Option(
      names = "--key-file",
      paramLabel = "FILE",
      description = "Key of an encrypted volume (default: those used on this host before).")
  private @Nullable Path keyFile;

  @Mixin private PasswordOptions password = new PasswordOptions();
  @Mixin private StorageSystemOptions options = new StorageSystemOptions();

  private FileHistoryCommand(CliSession session) {
    this.session = session;
  }

  /// `lumeo snapshot history`.
  @Command(name = "history")
  public static final class OfPath extends FileHistoryCommand {
    @Parameters(
        index = "1",
        paramLabel = "PATH",
        description = "From the volume's root or under its mount point; 2:/PATH in partition 2.")
    private String path = "";

    public OfPath(CliSession session) {
      super(session);
    }

    @Override
    FileHistory search(FileHistoryService service, FileHistoryScope scope) throws IOException {
      return service.history(scope, path);
    }

    @Override
    String advice() {
      return "check the path, or search for its name with 'find' instead of 'history'";
    }
  }

  /// `lumeo snapshot find`.
  @Command(name = "find")
  public static final class OfPattern extends FileHistoryCommand {
    @Parameters(
        index = "1",
        paramLabel = "PATTERN",
        description = "Part of a name, or a name or path with * and ?. Case is ignored.")
    private String pattern = "";

    public OfPattern(CliSession session) {
      super(session);
    }

    @Override
    FileHistory search(FileHistoryService service, FileHistoryScope scope) throws IOException {
      return service.find(scope, pattern);
    }

    @Override
    String advice() {
      return "try a shorter pattern, and quote it for the shell";
    }
  }

  abstract FileHistory search(FileHistoryService service, FileHistoryScope scope)
      throws IOException;

  /// What to do if nothing was found.
  abstract String advice();

  @Override
  public Integer call() throws IOException {
    var context = session.context(options);
    var history =
        search(
            new FileHistoryService(context),
            new FileHistoryScope(
                volume, since, onlyHere, also, password.repository("", null), keyFile));
    history.skipped().forEach(reason -> session.console().warn("skipped " + reason));
    if (history.versions().isEmpty() && options.output().isHumanReadable()) {
      throw new StorageException.NotFound(
          "no such file in %s of %s; %s"
              .formatted(
                  HumanFormat.count(history.snapshots(), "snapshot"), volume.quoted(), advice()));
    }
    var printer = session.printer(options);
    printer.document(
        history,
        () -> {
          printer.table(history.versions(), COLUMNS);
          if (history.versions().stream().map(FileVersion::diskPath).distinct().count() == 1) {
            printer.steps(
                "Restore the last version:", List.of(restore(history.versions().getLast())));
          }
        });
    return ExitCode.OK.code();
  }

  private String restore(FileVersion version) {
    var place = version.last();
    return place.kind() == FileHistory.PlaceKind.BACKUP
        ? "%s --file %s"
            .formatted(
                options.command(RemedyAction.RESTORE_BACKUP.of(place.system(), place.id())),
                HumanFormat.shellQuote(version.diskPath()))
        : options.command(RemedyAction.RESTORE_FILES.of(place.address(), version.diskPath()));
  }

  private static String path(FileVersion version) {
    boolean isDirectory = version.type() == FileBrowserService.EntryType.DIRECTORY;
    return version.diskPath() + (isDirectory && !version.path().equals("/") ? "/" : "");
  }

  private static Instant time(Instant time) {
    return time.truncatedTo(ChronoUnit.SECONDS);
  }
}
