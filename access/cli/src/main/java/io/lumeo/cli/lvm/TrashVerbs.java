package io.lumeo.cli.lvm;

import io.lumeo.cli.Printer.Column;
import io.lumeo.cli.Size;
import io.lumeo.storage.Change;
import io.lumeo.storage.NameResolver;
import io.lumeo.storage.OwnTags;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.Volume;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// `lumeo lvm trash …`
@Command(
    name = "trash",
    addMethodSubcommands = false,
    description = "See, restore and purge what was removed.",
    synopsisSubcommandLabel = "COMMAND")
final class TrashVerbs {
  private static final List<Column<Trashed>> COLUMNS =
      List.of(
          Column.text("VOLUME", Trashed::volume),
          Column.text("WAS", Trashed::was),
          Column.number("SIZE", item -> Size.human(item.sizeBytes())),
          Column.text("UNTIL", Trashed::until),
          Column.text("UUID", Trashed::uuid).ifWide());

  private final HostSession session;

  TrashVerbs(HostSession session) {
    this.session = session;
  }

  /// Something in the trash.
  ///
  /// @param was what it was called before
  /// @param until when it may be purged, or null when nobody can tell
  public record Trashed(
      String volume, String uuid, String was, long sizeBytes, @Nullable Instant until) {}

  @Command(name = "list", description = "Lists what is in the trash and until when.")
  void list(@Mixin HostOptions options) throws StorageFailure, IOException {
    var found = session.look(options);
    var items =
        found.inventory().volumes().stream()
            .flatMap(volume -> trashed(found, volume).stream())
            .toList();
    session.printer(options).list(items, COLUMNS);
  }

  private static Optional<Trashed> trashed(NameResolver found, Volume volume) {
    return OwnTags.trashedNameIn(volume.tags())
        .map(was ->
            new Trashed(
                found.inventory().nameOf(volume),
                volume.uuid(),
                was,
                volume.sizeBytes(),
                OwnTags.trashedUntilIn(volume.tags()).orElse(null)));
  }

  @Command(name = "restore", description = "Gives something its name and its device back.")
  int restore(
      @Mixin HostChange options,
      @Parameters(paramLabel = "VOLUME", description = NAMES) String name)
      throws StorageFailure, IOException {
    return session.change(
        options, found -> new Change.RestoreFromTrash(found.trashed(name).uuid()));
  }

  @Command(
      name = "purge",
      description = "Removes something for good that has been in the trash for its time.")
  int purge(
      @Mixin HostDestroy options,
      @Parameters(paramLabel = "VOLUME", description = NAMES) String name,
      @Option(names = "--now", description = "Also before its time.") boolean now)
      throws StorageFailure, IOException {
    return session.destroy(
        options,
        found -> {
          var uuid = found.trashed(name).uuid();
          return now ? new Change.Delete(uuid) : new Change.Purge(uuid);
        });
  }

  private static final String NAMES =
      "GROUP/NAME, as it was called or as it is called in the trash.";
}
