package io.lumeo.cli.storage;

import io.lumeo.block.StorageException;
import io.lumeo.cli.ChangeOptions;
import io.lumeo.cli.CliSession;
import io.lumeo.cli.DestroyOptions;
import io.lumeo.cli.Size;
import io.lumeo.cli.SystemOptions;
import io.lumeo.cli.Tags;
import io.lumeo.service.SizeChange;
import io.lumeo.service.inventory.InventoryService;
import io.lumeo.service.volume.NewVolume;
import io.lumeo.service.volume.Resize;
import io.lumeo.service.volume.TagEdit;
import io.lumeo.service.volume.VolumeLookup;
import io.lumeo.service.volume.VolumeService;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.naming.Address;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// `lumeo volume …`

@Command(name = "volume", synopsisSubcommandLabel = "COMMAND")
final class VolumeCommands {
  private final CliSession session;

  VolumeCommands(CliSession session) {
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
    var wanted =
        new NewVolume(
            new Address(address.system(), pool),
            name,
            size.bytes(),
            tags.list(),
            encryption == null ? null : encryption.keyFile,
            quota == null ? null : quota.bytes(),
            externalOrigin == null ? null : externalOrigin.toAbsolutePath().toString(),
            driverOptions.values());
    return session.print(options, volumes(options).create(wanted));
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
    new VolumeListing(session, options).show(VolumeLookup.bySyntax(address));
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
        new VolumeService(session.context(options)).explain(VolumeLookup.any(address));
    var printer = session.printer(options);
    printer.document(explanation, () -> new ExplanationText(explanation, printer).print());
  }

  @Command(
      name = "export",
      description =
          "Prints where a client reaches a volume or snapshot, and how to give it to qemu or libvirt.")
  void export(
      @Mixin SystemOptions options,
      @Parameters(paramLabel = "VOLUME", description = StorageCommands.VOLUME) Address address)
      throws StorageFailure, IOException {
    var export = new InventoryService(session.context(options)).export(address);
    var printer = session.printer(options);
    printer.document(export, () -> export.lines().forEach(printer::line));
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
    var quotaBytes = quota == null ? null : quota.bytes();
    return session.print(
        options, volumes(options).set(VolumeLookup.any(address), tags.edit(), quotaBytes));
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

    @Nullable TagEdit edit() {
      var named = all.stream().filter(tag -> !tag.isEmpty()).toList();
      return isEmpty() ? null : new TagEdit(all.isEmpty() ? null : named, add, remove);
    }
  }

  @Command(name = "rename", description = "Gives a volume another name.")
  int rename(
      @Mixin ChangeOptions options,
      @Parameters(paramLabel = "VOLUME", description = StorageCommands.VOLUME) Address address,
      @Parameters(paramLabel = "NEW", description = "Its new name, in the same pool.")
          String newName)
      throws StorageFailure, IOException {
    return session.print(options, volumes(options).rename(VolumeLookup.bySyntax(address), newName));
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
    var wanted =
        new Resize(
            oneSize(sizeArgument, sizeOption),
            noShrink ? Resize.Direction.GROW : Resize.Direction.EITHER,
            volumeOnly ? false : null,
            false);
    return session.print(options, volumes(options).resize(VolumeLookup.any(address), wanted));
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
    return options.delete(session, addresses.stream().map(VolumeLookup::bySyntax).toList());
  }

  @Command(
      name = "trim",
      description =
          "Gives unused blocks back to the pool: what its file system has freed, or blocks of zeroes.")
  int trim(
      @Mixin ChangeOptions options,
      @Parameters(paramLabel = "VOLUME", description = StorageCommands.VOLUME) Address address)
      throws StorageFailure, IOException {
    return session.print(options, volumes(options).trim(VolumeLookup.any(address)));
  }

  private VolumeService volumes(ChangeOptions options) {
    return new VolumeService(session.context(options));
  }
}
