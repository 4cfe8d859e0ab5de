package io.lumeo.cli.lvm;

import io.lumeo.cli.DurationOption;
import io.lumeo.cli.Size;
import io.lumeo.cli.SizeChange;
import io.lumeo.cli.Tags;
import io.lumeo.storage.Change;
import io.lumeo.storage.Change.WithFileSystem;
import io.lumeo.storage.StorageFailure;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// `lumeo lvm volume …`
@Command(
    name = "volume",
    addMethodSubcommands = false,
    description = "Make, extend, trim, rename, tag and remove volumes and snapshots.",
    synopsisSubcommandLabel = "COMMAND")
final class VolumeVerbs {
  private final HostSession session;

  VolumeVerbs(HostSession session) {
    this.session = session;
  }

  @Command(
      name = "create",
      description = "Makes an empty volume: a thin one in a thin pool, any other in a group.")
  int create(
      @Mixin HostChange options,
      @Parameters(paramLabel = "POOL", description = "GROUP, or GROUP/POOL for a thin volume.")
          String pool,
      @Parameters(paramLabel = "NAME", description = "Its name.") String name,
      @Parameters(
              paramLabel = "SIZE",
              converter = Size.Converter.class,
              description = "Its size; rounded up to whole extents.")
          Size size,
      @ArgGroup(exclusive = false) @Nullable Encryption encryption,
      @Mixin Tags tags)
      throws StorageFailure, IOException {
    return session.change(
        options,
        found ->
            new Change.CreateVolume(
                found.pool(pool).uuid(),
                name,
                size.bytes(),
                new TreeSet<>(tags.list()),
                encryption == null ? null : encryption.keyFile));
  }

  /// Both or none.
  static final class Encryption {
    @Option(names = "--encrypt", required = true, description = "Encrypt it, with LUKS2.")
    boolean encrypt;

    @Option(
        names = "--key-file",
        required = true,
        paramLabel = "FILE",
        description = "The file on the host that its key is in.")
    String keyFile = "";
  }

  @Command(
      name = "extend",
      description = {
        "Makes a volume larger, and the ext4 or XFS on it with it.",
        "Without SIZE, only lets the file system fill the volume: the second half of an extension"
            + " that was cut."
      })
  int extend(
      @Mixin HostChange options,
      @Parameters(paramLabel = "VOLUME", description = "GROUP/NAME.") String name,
      @Parameters(
              arity = "0..1",
              paramLabel = "SIZE",
              converter = SizeChange.Converter.class,
              description = "The new size, or with a plus how much is added.")
          @Nullable SizeChange size,
      @Option(names = "--volume-only", description = "Leave what lies on the volume as it is.")
          boolean volumeOnly)
      throws StorageFailure, IOException {
    return session.change(
        options,
        found -> {
          var volume = found.volumeOrSnapshot(name);
          return size == null
              ? new Change.GrowFileSystem(volume.uuid())
              : new Change.ExtendVolume(
                  volume.uuid(),
                  size.applyTo(volume.sizeBytes()),
                  volumeOnly ? WithFileSystem.LEAVE : WithFileSystem.GROW);
        });
  }

  @Command(
      name = "trim",
      description = "Returns what the mounted file system has freed to the thin pool below.")
  int trim(
      @Mixin HostChange options,
      @Parameters(paramLabel = "VOLUME", description = "GROUP/NAME.") String name)
      throws StorageFailure, IOException {
    return session.change(options, found -> new Change.Trim(found.volumeOrSnapshot(name).uuid()));
  }

  @Command(name = "rename", description = "Gives a volume or snapshot another name.")
  int rename(
      @Mixin HostChange options,
      @Parameters(paramLabel = "VOLUME", description = "GROUP/NAME.") String name,
      @Parameters(paramLabel = "NEW", description = "The new name, in the same group.")
          String newName)
      throws StorageFailure, IOException {
    return session.change(
        options, found -> new Change.Rename(found.volumeOrSnapshot(name).uuid(), newName));
  }

  @Command(name = "tag", description = "Puts tags on a volume or snapshot, or takes them away.")
  int tag(
      @Mixin HostChange options,
      @Parameters(paramLabel = "VOLUME", description = "GROUP/NAME.") String name,
      @Option(
              names = "--add",
              paramLabel = "TAG",
              description = "A tag to put on it; may be repeated.")
          @Nullable List<String> add,
      @Option(
              names = "--remove",
              paramLabel = "TAG",
              description = "A tag to take away; may be repeated.")
          @Nullable List<String> remove)
      throws StorageFailure, IOException {
    return session.change(
        options,
        found ->
            new Change.SetTags(found.volumeOrSnapshot(name).uuid(), sorted(add), sorted(remove)));
  }

  private static SortedSet<String> sorted(@Nullable List<String> tags) {
    return tags == null ? new TreeSet<>() : new TreeSet<>(tags);
  }

  @Command(
      name = "activate",
      description = "Gives a volume or snapshot its device, also one that LVM skips by itself.")
  int activate(
      @Mixin HostChange options,
      @Parameters(paramLabel = "VOLUME", description = "GROUP/NAME.") String name)
      throws StorageFailure, IOException {
    return session.change(
        options, found -> new Change.Activate(found.volumeOrSnapshot(name).uuid(), true));
  }

  @Command(name = "deactivate", description = "Takes the device of an unused volume away.")
  int deactivate(
      @Mixin HostChange options,
      @Parameters(paramLabel = "VOLUME", description = "GROUP/NAME.") String name)
      throws StorageFailure, IOException {
    return session.change(
        options, found -> new Change.Activate(found.volumeOrSnapshot(name).uuid(), false));
  }

  @Command(
      name = "unlock",
      description = {
        "Lets what is on an encrypted volume be read and written, as /dev/mapper/GROUP-NAME-crypt.",
        "A tag of the volume says where its key is from then on."
      })
  int unlock(
      @Mixin HostChange options,
      @Parameters(paramLabel = "VOLUME", description = "GROUP/NAME.") String name,
      @Option(
              names = "--key-file",
              paramLabel = "FILE",
              description = "The file on the host that its key is in; without it, that of before.")
          @Nullable String keyFile)
      throws StorageFailure, IOException {
    return session.change(
        options, found -> new Change.Unlock(found.volumeOrSnapshot(name).uuid(), keyFile));
  }

  @Command(name = "lock", description = "Ends that what is on an encrypted volume can be read.")
  int lock(
      @Mixin HostChange options,
      @Parameters(paramLabel = "VOLUME", description = "GROUP/NAME.") String name)
      throws StorageFailure, IOException {
    return session.change(options, found -> new Change.Lock(found.volumeOrSnapshot(name).uuid()));
  }

  @Command(
      name = "remove",
      description = {
        "Puts a volume or snapshot that Lumeo made into the trash.",
        "It comes back by 'lumeo lvm trash restore', until it is purged after its time."
      })
  int remove(
      @Mixin HostDestroy options,
      @Parameters(paramLabel = "VOLUME", description = "GROUP/NAME.") String name,
      @Option(
              names = "--keep-for",
              paramLabel = "TIME",
              converter = DurationOption.class,
              defaultValue = "7d",
              description = "How long it can come back: 12h, 30d (default: 7d).")
          Duration keepFor,
      @Option(names = "--now", description = "Remove it for good, and free its space at once.")
          boolean now)
      throws StorageFailure, IOException {
    return session.destroy(
        options,
        found -> {
          var uuid = found.volumeOrSnapshot(name).uuid();
          return now ? new Change.Delete(uuid) : new Change.Trash(uuid, keepFor);
        });
  }
}
