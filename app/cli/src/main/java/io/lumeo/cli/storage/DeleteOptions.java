package io.lumeo.cli.storage;

import io.lumeo.block.StorageException;
import io.lumeo.cli.CliSession;
import io.lumeo.cli.DestructiveChangeOptions;
import io.lumeo.cli.DurationConverter;
import io.lumeo.service.VolumeLookup;
import io.lumeo.service.volume.TrashService;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/// The options of `volume delete` and `snapshot delete`.

final class DeleteOptions extends DestructiveChangeOptions {

  @Option(names = "--now", description = "Delete permanently, bypassing the trash.")
  private boolean now;

  @Option(
      names = "--keep-for",
      paramLabel = "TIME",
      converter = DurationConverter.Retention.class,
      description = "Time to keep in the trash, such as 12h, 30d or 6mo (default: 7d).")
  private @Nullable Duration keepFor;

  /// Deletes the volumes, provided that all of them exist. Returns the exit code.
  int delete(CliSession session, List<VolumeLookup> refs) throws IOException {
    if (now && keepFor != null) {
      throw new StorageException.InvalidArgument("specify either --now or --keep-for");
    }
    var trash = new TrashService(session.context(this));
    var report = now ? trash.delete(refs) : trash.trash(refs, keepFor);
    int code = session.print(this, report);
    if (isDryRun() && output().isHumanReadable()) {
      var printer = session.printer(this);
      trash
          .describeFreedSpace(refs.getFirst().system(), report)
          .ifPresent(line -> printer.document(line, () -> printer.line(line)));
    }
    return code;
  }
}
