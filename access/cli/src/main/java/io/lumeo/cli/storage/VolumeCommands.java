package io.lumeo.cli.storage;

import io.lumeo.block.StorageException;
import io.lumeo.cli.Size;
import io.lumeo.cli.SizeChange;
import io.lumeo.cli.SystemOptions;
import io.lumeo.cli.Tags;
import io.lumeo.storage.Address;
import io.lumeo.storage.Change;
import io.lumeo.storage.IncompleteCopies;
import io.lumeo.storage.NameResolver;
import io.lumeo.storage.OwnTags;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.Volume;
import io.lumeo.storage.Words;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// `lumeo volume …`

@Command(name = "volume", synopsisSubcommandLabel = "COMMAND")
final class VolumeCommands {
  private final StorageSession session;

  VolumeCommands(StorageSession session) {
    this.session = session;
  }

  @Command(
      name = "create",
      description = {
        "Makes an empty volume. In a thin pool it takes space when it is written.",
        "A name has letters, digits and + _ . -, 127 at most, and does not begin with a hyphen."
      })
  int create(
      @Mixin ChangeOptions options,
      @Parameters(
              paramLabel = "NAME",
              description =
                  "[SYSTEM:][POOL/]NAME; the pool can be left out where there is only one.")
          Address address,
      @Parameters(
              arity = "0..1",
              paramLabel = "SIZE",
              description = "Its size: 10G, 512MiB, 4096s, …")
          @Nullable Size sizeArgument,
      @Option(names = "--size", paramLabel = "SIZE", description = "The same as SIZE.")
          @Nullable Size sizeOption,
      @Mixin Tags tags,
      @Mixin DriverOptions driverOptions,
      @Option(
              names = "--quota",
              paramLabel = "SIZE",
              description = "The most of the pool it may take.")
          @Nullable Size quota,
      @Option(
              names = "--external-origin",
              paramLabel = "FILE",
              description =
                  "A file or device, never written, that shows through where the volume has not been written.")
          @Nullable Path externalOrigin,
      @ArgGroup(exclusive = false) @Nullable Encryption encryption)
      throws StorageFailure, IOException {
    var size = oneSize(sizeArgument, sizeOption);
    if (size == null) {
      throw new StorageException.InvalidArgument(
          "the size is missing; give it as SIZE or with --size, for example 10G");
    }
    int slash = address.path().lastIndexOf('/');
    var pool = address.path().substring(0, Math.max(0, slash));
    var name = address.path().substring(slash + 1);
    return session.request(
        options,
        address,
        names ->
            Request.of(
                    new Change.CreateVolume(
                        StorageCommands.pool(names, pool, _ -> true).uuid(),
                        name,
                        size.bytes(),
                        new TreeSet<>(tags.list()),
                        encryption == null ? null : encryption.keyFile,
                        quota == null ? null : quota.bytes(),
                        externalOrigin == null ? null : externalOrigin.toAbsolutePath().toString(),
                        driverOptions.values()))
                .saying("volume '%s' of %s created".formatted(name, Size.human(size.bytes()))));
  }

  private static <T> @Nullable T oneSize(@Nullable T argument, @Nullable T option)
      throws StorageException {
    if (argument != null && option != null) {
      throw new StorageException.InvalidArgument(
          "the size is given twice; give either SIZE or --size");
    }
    return argument == null ? option : argument;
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
      name = "list",
      description = {
        "Lists the volumes and clones of every system you have.",
        "FREES is what deleting one for good would give back, COUNTED how old that figure is."
      })
  void list(
      @Mixin ListOptions options,
      @Parameters(
              arity = "0..1",
              paramLabel = "ADDRESS",
              description = "Only this SYSTEM:, pool or volume.")
          @Nullable Address address,
      @Option(
              names = {"-a", "--all"},
              description = "List the snapshots too.")
          boolean all)
      throws StorageFailure, IOException {
    new VolumeListing(session, options)
        .print(
            address,
            options.exact,
            volume -> all || !volume.isSnapshot() || volume.isIncompleteCopy());
  }

  @Command(
      name = "show",
      description = "Shows a volume, with what deleting it would free (exclusive).")
  void show(
      @Mixin SystemOptions options,
      @Parameters(paramLabel = "VOLUME", description = StorageCommands.VOLUME) Address address)
      throws StorageFailure, IOException {
    new VolumeListing(session, options).show(address, names -> volume(names, address));
  }

  @Command(
      name = "explain",
      description = {
        "Says what a volume or snapshot costs and why, and what a snapshot, a clone, its deletion or a lost disk would change.",
        "Nothing is changed. Only some systems can tell, such as a cluster."
      })
  void explain(
      @Mixin SystemOptions options,
      @Parameters(paramLabel = "VOLUME", description = StorageCommands.VOLUME) Address address)
      throws StorageFailure, IOException {
    var explanation =
        session.read(
            options,
            address,
            (target, names) ->
                target.reader().explain(names.volumeOrSnapshot(address.path()).uuid()));
    var printer = session.printer(options);
    printer.document(explanation, () -> new ExplanationText(explanation, printer).print());
  }

  /// A snapshot is accepted only where the address says that one is meant.
  private static Volume volume(NameResolver names, Address address) throws StorageFailure {
    var path = address.path();
    return path.contains("@") ? names.snapshot(path) : names.volume(path);
  }

  @Command(
      name = "export",
      description =
          "Prints where a client reaches a volume or snapshot, and how to give it to qemu or libvirt.")
  void export(
      @Mixin SystemOptions options,
      @Parameters(paramLabel = "VOLUME", description = StorageCommands.VOLUME) Address address)
      throws StorageFailure, IOException {
    var export =
        session.read(
            options,
            address,
            (target, names) ->
                Export.of(
                    target,
                    names,
                    IncompleteCopies.check(names.volumeOrSnapshot(address.path())),
                    place(target, options)));
    var printer = session.printer(options);
    printer.document(export, () -> export.lines().forEach(printer::line));
  }

  /// Where a system is, for a command that may be pasted in another folder.
  private static String place(StorageSystems.Target target, SystemOptions options)
      throws StorageFailure, IOException {
    var folder = target.folder();
    if (folder.isPresent()) {
      return Words.quoted(folder.get().toAbsolutePath().normalize().toString());
    }
    return String.join(" ", options.words().stream().map(Words::quoted).toList());
  }

  @Command(
      name = "set",
      description =
          "Changes the tags of a volume or snapshot, or the limit of what it may take of the pool.")
  int set(
      @Mixin ChangeOptions options,
      @Parameters(paramLabel = "VOLUME", description = StorageCommands.VOLUME) Address address,
      @Mixin TagChange tags,
      @Option(
              names = "--quota",
              paramLabel = "SIZE",
              description = "The most of the pool it may take; 0 for no limit.")
          @Nullable Size quota)
      throws StorageFailure, IOException {
    if (tags.isEmpty() && quota == null) {
      throw new StorageException.InvalidArgument(
          "say what to set: --tag, --add-tag, --remove-tag or --quota");
    }
    return session.request(
        options, address, names -> setting(names.volumeOrSnapshot(address.path()), tags, quota));
  }

  /// The options that change tags.
  static final class TagChange {
    @Option(
        names = "--tag",
        paramLabel = "TAG",
        description = {
          "All the tags it is to have; may be repeated.",
          "An empty one, --tag '', leaves it none."
        })
    List<String> all = new ArrayList<>();

    @Option(names = "--add-tag", paramLabel = "TAG", description = "A tag to add; may be repeated.")
    List<String> add = new ArrayList<>();

    @Option(
        names = "--remove-tag",
        paramLabel = "TAG",
        description = "A tag to take away; may be repeated.")
    List<String> remove = new ArrayList<>();

    boolean isEmpty() {
      return all.isEmpty() && add.isEmpty() && remove.isEmpty();
    }

    /// `--tag` leaves Lumeo's own records alone: a hold must not end by it.
    Change.SetTags of(Volume volume) {
      var added = new TreeSet<>(add);
      all.stream().filter(tag -> !tag.isEmpty()).forEach(added::add);
      var removed = new TreeSet<>(remove);
      if (!all.isEmpty()) {
        volume.tags().stream()
            .filter(tag -> !OwnTags.isRecord(tag) && !added.contains(tag))
            .forEach(removed::add);
      }
      return new Change.SetTags(volume.uuid(), added, removed);
    }
  }

  private static Request setting(Volume volume, TagChange tags, @Nullable Size quota) {
    var tagging = tags.of(volume);
    var changes = new ArrayList<Change>();
    if (quota != null) {
      changes.add(new Change.SetQuota(volume.uuid(), quota.bytes()));
    }
    if (!tags.isEmpty()) {
      changes.add(tagging);
    }
    var after = new TreeSet<>(volume.tags());
    after.removeAll(tagging.remove());
    after.addAll(tagging.add());

    long limit =
        quota == null
            ? Objects.requireNonNullElse(volume.attributes().quotaBytes(), 0L)
            : quota.bytes();
    return Request.of(changes)
        .saying(
            "volume '%s' has %s and %s"
                .formatted(
                    volume.name(),
                    OwnTags.inWords(after),
                    limit == 0 ? "no quota" : "a quota of " + Size.human(limit)));
  }

  @Command(name = "rename", description = "Gives a volume another name.")
  int rename(
      @Mixin ChangeOptions options,
      @Parameters(paramLabel = "VOLUME", description = StorageCommands.VOLUME) Address address,
      @Parameters(paramLabel = "NEW", description = "Its new name, in the same pool.")
          String newName)
      throws StorageFailure, IOException {
    return session.request(
        options,
        address,
        names -> {
          var volume = volume(names, address);
          StorageCommands.requireShown(names, address, volume, false);
          return StorageCommands.renaming(volume, newName);
        });
  }

  @Command(
      name = "resize",
      description = {
        "Gives a volume another size; its data stays. With --no-shrink also called grow and extend.",
        "An ext4 or XFS that the system can see grows with it. What lies beyond a smaller end is lost, so that is asked about."
      })
  int resize(
      @Mixin DestroyOptions options,
      @Parameters(paramLabel = "VOLUME", description = StorageCommands.VOLUME) Address address,
      @Parameters(
              arity = "0..1",
              paramLabel = "SIZE",
              description = {
                "The new size, or with a plus how much is added.",
                "How much less is written last, after two dashes: -- -1G.",
                "Without it, only the file system grows to fill the volume."
              })
          @Nullable SizeChange sizeArgument,
      @Option(names = "--size", paramLabel = "SIZE", description = "The same as SIZE.")
          @Nullable SizeChange sizeOption,
      @Option(names = "--volume-only", description = "Leave what lies on the volume as it is.")
          boolean volumeOnly,
      @Option(names = "--no-shrink", description = "Refuse a size that is less than it has.")
          boolean noShrink)
      throws StorageFailure, IOException {
    var size = oneSize(sizeArgument, sizeOption);
    return session.request(
        options,
        address,
        names -> {
          var volume = IncompleteCopies.check(names.volumeOrSnapshot(address.path()));
          return size == null
              ? Request.of(new Change.GrowFileSystem(volume.uuid()))
              : resizing(volume, size.applyTo(volume.sizeBytes()), volumeOnly, noShrink);
        });
  }

  private static Request resizing(Volume volume, long bytes, boolean volumeOnly, boolean noShrink) {
    var fileSystem = volumeOnly ? Change.WithFileSystem.LEAVE : Change.WithFileSystem.GROW_IF_SEEN;
    var later = volume.open() ? "; who has it open sees that when it is opened anew" : "";
    var request =
        Request.of(
                bytes < volume.sizeBytes() && !noShrink
                    ? new Change.ShrinkVolume(volume.uuid(), bytes)
                    : new Change.ExtendVolume(volume.uuid(), bytes, fileSystem))
            .saying("volume '%s' has %s now%s".formatted(volume.name(), Size.human(bytes), later));
    var data = volume.data();
    boolean mayHideFileSystem = volume.fileSystem() == null && data != null && data.usedBytes() > 0;
    return bytes > volume.sizeBytes() && !volumeOnly && mayHideFileSystem
        ? request.hinting(
            "a file system on it keeps its size; grow that too, with resize2fs or xfs_growfs")
        : request;
  }

  @Command(
      name = "delete",
      description = {
        "Moves volumes to the trash, or with --now deletes them for good. Also called rm.",
        "Their snapshots stay. In the trash they keep their space."
      })
  int delete(
      @Mixin DeleteOptions options,
      @Parameters(paramLabel = "VOLUME", arity = "1..*", description = StorageCommands.VOLUME)
          List<Address> addresses)
      throws StorageFailure, IOException {
    return options.delete(
        session, addresses, (names, address) -> toDelete(names, address, options));
  }

  private static Volume toDelete(NameResolver names, Address address, DeleteOptions options)
      throws StorageFailure, IOException {
    try {
      return volume(names, address);
    } catch (StorageFailure.NotFound failure) {
      if (!names.isVolumeOrSnapshot(address.path())) {
        throw failure;
      }
      var words = new ArrayList<>(List.of("lumeo", "snapshot", "delete", address.toString()));
      words.addAll(options.words());
      throw new StorageFailure.NotFound(
          "%s; delete it with: %s".formatted(failure.getMessage(), PlanText.command(words)));
    }
  }

  @Command(
      name = "trim",
      description =
          "Gives unused blocks back to the pool: what its file system has freed, or blocks of zeroes.")
  int trim(
      @Mixin ChangeOptions options,
      @Parameters(paramLabel = "VOLUME", description = StorageCommands.VOLUME) Address address)
      throws StorageFailure, IOException {
    return session.change(
        options, address, names -> new Change.Trim(names.volumeOrSnapshot(address.path()).uuid()));
  }
}
