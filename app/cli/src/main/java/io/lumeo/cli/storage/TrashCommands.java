package io.lumeo.cli.storage;

import io.lumeo.block.StorageException;
import io.lumeo.cli.CliChangeOptions;
import io.lumeo.cli.CliSession;
import io.lumeo.cli.DestructiveChangeOptions;
import io.lumeo.cli.ExitCode;
import io.lumeo.service.volume.TrashService;
import io.lumeo.storage.naming.StorageAddress;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// `lumeo trash`: lists, restores and purges deleted volumes.

@Command(name = "trash", synopsisSubcommandLabel = "COMMAND")
final class TrashCommands {
  private static final String NAME =
      "Volume or snapshot, by its original name or its name in the trash.";

  private final CliSession session;

  TrashCommands(CliSession session) {
    this.session = session;
  }

  @Command(name = "list", description = "List the trash of all systems, with expiry times.")
  void list(
      @Mixin VolumeListOptions options,
      @Parameters(
              arity = "0..1",
              paramLabel = "ADDRESS",
              description = "Show only this pool, or this system (written as 'SYSTEM:').")
          @Nullable StorageAddress address)
      throws IOException {
    new VolumeListPrinter(session, options).printTrash(address, options.exact);
  }

  @Command(name = "restore", description = "Restore a volume or snapshot under its original name.")
  int restore(
      @Mixin CliChangeOptions options,
      @Parameters(paramLabel = "NAME", description = NAME) StorageAddress address)
      throws IOException {
    return session.print(options, new TrashService(session.context(options)).restore(address));
  }

  @Command(name = "purge", description = "Permanently delete a volume or snapshot from the trash.")
  int purge(
      @Mixin DestructiveChangeOptions options,
      @Parameters(arity = "0..1", paramLabel = "NAME", description = NAME)
          @Nullable StorageAddress address,
      @Option(
              names = "--all",
              description =
                  "Empty the trash of the default system, or of the system given as 'SYSTEM:'.")
          boolean all)
      throws IOException {
    var path = address == null ? "" : address.path();
    if (all != path.isEmpty()) {
      throw new StorageException.InvalidArgument("specify either a name or --all");
    }
    var trash = new TrashService(session.context(options));
    var named = StorageCommandRegistry.orDefault(address);
    var report = all ? trash.purgeAll(named.system()) : trash.purge(named, true);
    if (report.results().isEmpty()) {
      session.printer(options).done("nothing to do: the trash is empty", List.of());
      return ExitCode.OK.code();
    }
    return session.print(options, report);
  }
}
