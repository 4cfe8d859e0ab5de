package io.lumeo.cli.storage;

import io.lumeo.block.StorageException;
import io.lumeo.cli.CliChangeOptions;
import io.lumeo.cli.CliSession;
import io.lumeo.cli.DestructiveChangeOptions;
import io.lumeo.cli.StorageSystemOptions;
import io.lumeo.cli.TagOptions;
import io.lumeo.service.VolumeLookup;
import io.lumeo.service.snapshot.RollbackSpec;
import io.lumeo.service.snapshot.SnapshotService;
import io.lumeo.service.snapshot.SnapshotSpec;
import io.lumeo.service.volume.VolumeService;
import io.lumeo.storage.naming.StorageAddress;
import io.lumeo.storage.plan.Change;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// `lumeo snapshot`: creates, lists, rolls back and deletes snapshots.

@Command(name = "snapshot", synopsisSubcommandLabel = "COMMAND", addMethodSubcommands = false)
final class SnapshotCommands {

  private final CliSession session;

  SnapshotCommands(CliSession session) {
    this.session = session;
  }

  @Command(
      name = "create",
      description = {
        "Create snapshots of one or more volumes.",
        "Several snapshots are taken atomically if the system supports it.",
        "A thick LVM volume gets a classic snapshot, which becomes invalid when its"
            + " copy-on-write space (--store) is full."
      })
  int create(
      @Mixin CliChangeOptions options,
      @Parameters(
              paramLabel = "VOLUME@NAME",
              arity = "1..*",
              description = "Volume address and snapshot name. The default name is a timestamp.")
          List<StorageAddress> arguments,
      @Option(
              names = "--store",
              paramLabel = "SIZE|PERCENT",
              converter = SnapshotStoreSizeConverter.class,
              description =
                  "Copy-on-write store size of a classic snapshot: 5G, or 50%% of its origin (default: 100%%, or 20%% if space is short).")
          Change.@Nullable StoreSize store,
      @Option(names = "--inactive", description = "Do not activate a thin snapshot.")
          boolean inactive,
      @Option(
              names = "--writable",
              description = "Create a writable snapshot, if supported. It cannot be copied.")
          boolean writable,
      @Mixin TagOptions tags)
      throws IOException {
    var requested =
        parseSnapshots(arguments).stream()
            .map(one ->
                new SnapshotSpec(
                    one.origin().path(), one.name(), store, !inactive, !writable, tags.list()))
            .toList();
    var snapshots = new SnapshotService(session.context(options));
    return session.print(options, snapshots.create(arguments.getFirst().system(), requested));
  }

  /// @param name null to generate a name from the time
  private record SnapshotArgument(StorageAddress origin, @Nullable String name) {}

  private static List<SnapshotArgument> parseSnapshots(List<StorageAddress> arguments)
      throws StorageException {
    var requested = new ArrayList<SnapshotArgument>();
    for (var rest = arguments.iterator(); rest.hasNext(); ) {
      var word = rest.next();
      int at = word.path().lastIndexOf('@');
      if (!word.system().equals(arguments.getFirst().system())) {
        throw new StorageException.InvalidArgument(
            "'%s' and '%s' name different systems; take their snapshots one by one"
                .formatted(arguments.getFirst(), word));
      } else if (at >= 0) {
        var origin = new StorageAddress(word.system(), word.path().substring(0, at));
        requested.add(new SnapshotArgument(origin, word.path().substring(at + 1)));
      } else if (rest.hasNext() || arguments.size() == 1) {
        requested.add(new SnapshotArgument(word, rest.hasNext() ? rest.next().toString() : null));
      } else {
        throw new StorageException.InvalidArgument(
            "'%s' has no name for its snapshot; write VOLUME@NAME for each".formatted(word));
      }
    }
    return requested;
  }

  @Command(
      name = "list",
      description = {
        "List the snapshots of all systems, or of one volume, oldest first.",
        "USED is the space that holds its data. EXCLUSIVE is the space that permanent deletion would free; an old count shows its age, and --exact counts again. Replicas are not counted."
      })
  void list(
      @Mixin VolumeListOptions options,
      @Parameters(
              arity = "0..1",
              paramLabel = "ADDRESS",
              description = "Show only this pool or volume, or this system (written as 'SYSTEM:').")
          @Nullable StorageAddress address)
      throws IOException {
    new VolumeListPrinter(session, options)
        .print(address, options.exact, volume -> volume.isSnapshot() || volume.isIncompleteCopy());
  }

  @Command(
      name = "show",
      description = "Show the details of a snapshot, including the space that only it uses.")
  void show(
      @Mixin StorageSystemOptions options,
      @Parameters(paramLabel = "SNAPSHOT", description = StorageCommandRegistry.SNAPSHOT)
          StorageAddress address)
      throws IOException {
    new VolumeListPrinter(session, options).show(VolumeLookup.snapshot(address));
  }

  @Command(name = "rename", description = "Rename a snapshot.")
  int rename(
      @Mixin CliChangeOptions options,
      @Parameters(paramLabel = "SNAPSHOT", description = StorageCommandRegistry.SNAPSHOT)
          StorageAddress address,
      @Parameters(paramLabel = "NEW", description = "New snapshot name.") String newName)
      throws IOException {
    var volumes = new VolumeService(session.context(options));
    return session.print(options, volumes.rename(VolumeLookup.snapshot(address), newName, false));
  }

  @Command(
      name = "rollback",
      description = {
        "Roll a volume back to a snapshot.",
        "A volume of a Lumeo pool also returns to the size of the snapshot.",
        "The current content is kept in a safety snapshot, unless you use --no-safety.",
        "A thin snapshot is kept; a classic snapshot is removed by the rollback. If the"
            + " volume is in use, the rollback is refused or deferred until the next activation."
      })
  int rollback(
      @Mixin DestructiveChangeOptions options,
      @Parameters(
              paramLabel = "VOLUME@SNAPSHOT",
              description = "The snapshot to roll back to. With --to: the volume to roll back.")
          StorageAddress address,
      @Option(
              names = "--to",
              paramLabel = "SNAPSHOT",
              description =
                  "Snapshot to roll back to. Some systems also accept a snapshot of a"
                      + " related volume.")
          @Nullable StorageAddress to,
      @Option(
              names = "--safety",
              paramLabel = "NAME",
              description =
                  "The name of the safety snapshot (default: VOLUME-before-restore-TIME).")
          @Nullable String safetyName,
      @Option(
              names = "--no-safety",
              description = "Skip the safety snapshot. The current content is lost.")
          boolean noSafety,
      @Option(
              names = "--consume",
              description = "Remove the snapshot as part of the rollback, as an LVM merge does.")
          boolean consume)
      throws IOException {
    if (to != null) {
      VolumeLookup.requireSameSystem(address, to);
    }
    if (noSafety && safetyName != null) {
      throw new StorageException.InvalidArgument("specify either --safety or --no-safety");
    }
    var requested =
        new RollbackSpec(
            to == null ? address : new StorageAddress(address.system(), to.path()),
            to == null ? null : address.path(),
            consume ? false : null,
            !noSafety,
            safetyName);
    try {
      return session.print(
          options, new SnapshotService(session.context(options)).rollBack(requested));
    } catch (StorageException.OutOfSpace full) {
      if (noSafety) {
        throw full;
      }
      throw new StorageException.OutOfSpace(
          "%s; or roll back with --no-safety, which discards the current content"
              .formatted(full.getMessage()),
          full.missingBytes());
    }
  }

  @Command(
      name = "delete",
      description = {
        "Move snapshots to the trash, or delete them with --now.",
        "Snapshots in the trash still use space; --dry-run shows how much. Alias: rm."
      })
  int delete(
      @Mixin DeleteOptions options,
      @Parameters(
              paramLabel = "SNAPSHOT",
              arity = "1..*",
              description = "The snapshot: [SYSTEM:][POOL/]VOLUME@NAME, or its name alone.")
          List<StorageAddress> addresses)
      throws IOException {
    return options.delete(session, addresses.stream().map(VolumeLookup::snapshot).toList());
  }
}
