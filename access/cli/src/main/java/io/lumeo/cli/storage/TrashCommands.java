package io.lumeo.cli.storage;

import io.lumeo.block.StorageException;
import io.lumeo.cli.ExitCode;
import io.lumeo.storage.Address;
import io.lumeo.storage.Change;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.NameResolver;
import io.lumeo.storage.OwnTags;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.Volume;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// `lumeo trash …`

@Command(name = "trash", synopsisSubcommandLabel = "COMMAND")
final class TrashCommands {
  private static final String NAME =
      "Its address, with the name it had or the one it has in the trash.";

  private final StorageSession session;

  TrashCommands(StorageSession session) {
    this.session = session;
  }

  @Command(
      name = "list",
      description = "Lists what is in the trash of every system you have, and until when.")
  void list(
      @Mixin ListOptions options,
      @Parameters(
              arity = "0..1",
              paramLabel = "ADDRESS",
              description = "Only this SYSTEM: or pool.")
          @Nullable Address address)
      throws StorageFailure, IOException {
    new VolumeListing(session, options).printTrash(address, options.exact);
  }

  @Command(
      name = "restore",
      description = "Takes a volume or snapshot out of the trash, under its old name.")
  int restore(
      @Mixin ChangeOptions options,
      @Parameters(paramLabel = "NAME", description = NAME) Address address)
      throws StorageFailure, IOException {
    return session.request(
        options,
        address,
        names -> {
          var volume = names.trashed(address.path());
          return Request.of(new Change.RestoreFromTrash(volume.uuid()))
              .saying("'%s' is back".formatted(formerName(volume)));
        });
  }

  @Command(
      name = "purge",
      description =
          "Deletes something in the trash for good and frees its space, also before its time. Asks first.")
  int purge(
      @Mixin DestroyOptions options,
      @Parameters(arity = "0..1", paramLabel = "NAME", description = NAME)
          @Nullable Address address,
      @Option(
              names = "--all",
              description =
                  "Empty the trash of one system: the default one, or the SYSTEM: that is named.")
          boolean all)
      throws StorageFailure, IOException {
    var path = address == null ? "" : address.path();
    if (all != path.isEmpty()) {
      throw new StorageException.InvalidArgument("say either what to purge, or --all");
    }
    return all
        ? purgeAll(options, address)
        : session.request(
            options, address, names -> purging(names.inventory(), List.of(names.trashed(path))));
  }

  private int purgeAll(DestroyOptions options, @Nullable Address system)
      throws StorageFailure, IOException {
    var inventory = session.read(options, system, (_, names) -> names.inventory());
    var trash = inventory.volumes().stream().filter(NameResolver::isTrashed).toList();
    if (trash.isEmpty()) {
      session.printer(options).done("nothing to do: the trash is empty", List.of());
      return ExitCode.OK.code();
    }
    var loss = "all in the trash is lost for good: " + listed(trash);
    return session.request(options, system, _ -> purging(inventory, trash).losing(loss));
  }

  private static Request purging(Inventory inventory, List<Volume> volumes) {
    var changes = new ArrayList<Change>();
    for (var volume : volumes) {
      boolean isEarly =
          OwnTags.trashedUntilIn(volume.tags()).filter(inventory.takenAt()::isBefore).isPresent();
      changes.add(
          isEarly ? new Change.Delete(volume.uuid(), true) : new Change.Purge(volume.uuid()));
    }
    return Request.of(changes).saying(listed(volumes) + " purged");
  }

  private static String listed(List<Volume> volumes) {
    return volumes.stream()
        .map(TrashCommands::formerName)
        .collect(Collectors.joining("', '", "'", "'"));
  }

  private static String formerName(Volume volume) {
    return OwnTags.trashedNameIn(volume.tags()).orElseThrow();
  }
}
