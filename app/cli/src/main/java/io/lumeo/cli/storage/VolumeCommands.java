package io.lumeo.cli.storage;

import io.lumeo.block.StorageException;
import io.lumeo.cli.ByteSize;
import io.lumeo.cli.CliChangeOptions;
import io.lumeo.cli.CliSession;
import io.lumeo.cli.DestructiveChangeOptions;
import io.lumeo.cli.StorageSystemOptions;
import io.lumeo.cli.TagOptions;
import io.lumeo.service.SizeChange;
import io.lumeo.service.inventory.InventoryService;
import io.lumeo.service.volume.ResizeSpec;
import io.lumeo.service.volume.TagEdit;
import io.lumeo.service.volume.VolumeLookup;
import io.lumeo.service.volume.VolumeService;
import io.lumeo.service.volume.VolumeSpec;
import io.lumeo.storage.StorageSystemException;
import io.lumeo.storage.naming.StorageAddress;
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

/// `lumeo volume`: creates, lists, changes and deletes volumes.

@Command(name = "volume", synopsisSubcommandLabel = "COMMAND")
final class VolumeCommands {
  private final CliSession session;

  VolumeCommands(CliSession session) {
    this.session = session;
  }

  @Command(
      name = "create",
      description = {
        "Create an empty volume.",
        "A name has up to 127 letters, digits and + _ . -, and cannot start with a hyphen."
      })
  int create(
      @Mixin CliChangeOptions options,
      @Parameters(
              paramLabel = "NAME",
              description =
                  "The new volume: [SYSTEM:][POOL/]NAME. POOL is optional if there is only"
                      + " one pool.")
          StorageAddress address,
      @Parameters(
              arity = "0..1",
              paramLabel = "SIZE",
              description = "Volume size, such as 10G, 512MiB or 4096s.")
          @Nullable ByteSize sizeArgument,
      @Option(
              names = "--size",
              paramLabel = "SIZE",
              description = "Volume size, as an alternative to the SIZE argument.")
          @Nullable ByteSize sizeOption,
      @Mixin TagOptions tags,
      @Mixin DriverOptions driverOptions,
      @Option(
              names = "--quota",
              paramLabel = "SIZE",
              description = "Maximum pool space that the volume may use.")
          @Nullable ByteSize quota,
      @Option(
              names = "--external-origin",
              paramLabel = "FILE",
              description =
                  "Read-only base image (file or device) from which unwritten blocks are read.")
          @Nullable Path externalOrigin,
      @ArgGroup(exclusive = false) @Nullable Encryption encryption)
      throws StorageSystemException, IOException {
    var size = oneSize(sizeArgument, sizeOption);
    if (size == null) {
      throw new StorageException.InvalidArgument(
          "the size is missing; give it as SIZE or with --size, for example 10G");
    }
    int slash = address.path().lastIndexOf('/');
    var pool = address.path().substring(0, Math.max(0, slash));
    var name = address.path().substring(slash + 1);
    var wanted =
        new VolumeSpec(
            new StorageAddress(address.system(), pool),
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

  /// Encryption options, which must be given together.
  static final class Encryption {
    @Option(names = "--encrypt", required = true, description = "Encrypt the volume with LUKS2.")
    boolean encrypt;

    @Option(
        names = "--key-file",
        required = true,
        paramLabel = "FILE",
        description = "Key file on the host.")
    String keyFile = "";
  }

  @Command(
      name = "list",
      description = {
        "List the volumes and clones of all systems.",
        "The FREES column shows the space that permanent deletion would free. The COUNTED"
            + " column shows when that value was calculated."
      })
  void list(
      @Mixin VolumeListOptions options,
      @Parameters(
              arity = "0..1",
              paramLabel = "ADDRESS",
              description = "Show only this pool or volume, or this system (written as 'SYSTEM:').")
          @Nullable StorageAddress address,
      @Option(
              names = {"-a", "--all"},
              description = "List the snapshots too.")
          boolean all)
      throws StorageSystemException, IOException {
    new VolumeListPrinter(session, options)
        .print(
            address,
            options.exact,
            volume -> all || !volume.isSnapshot() || volume.isIncompleteCopy());
  }

  @Command(
      name = "show",
      description = "Show the details of a volume, including the space that only it uses.")
  void show(
      @Mixin StorageSystemOptions options,
      @Parameters(paramLabel = "VOLUME", description = StorageCommandRegistry.VOLUME)
          StorageAddress address)
      throws StorageSystemException, IOException {
    new VolumeListPrinter(session, options).show(VolumeLookup.bySyntax(address));
  }

  @Command(
      name = "explain",
      description = {
        "Explain the space usage of a cluster volume or snapshot.",
        "Also shows what would happen after a snapshot, a clone, a deletion or a disk failure."
      })
  void explain(
      @Mixin StorageSystemOptions options,
      @Parameters(paramLabel = "VOLUME", description = StorageCommandRegistry.VOLUME)
          StorageAddress address)
      throws StorageSystemException, IOException {
    var explanation =
        new VolumeService(session.context(options)).explain(VolumeLookup.any(address));
    var printer = session.printer(options);
    printer.document(
        explanation, () -> new SpaceExplanationFormatter(explanation, printer).print());
  }

  @Command(
      name = "export",
      description = "Print a volume's address, with QEMU and libvirt settings.")
  void export(
      @Mixin StorageSystemOptions options,
      @Parameters(paramLabel = "VOLUME", description = StorageCommandRegistry.VOLUME)
          StorageAddress address)
      throws StorageSystemException, IOException {
    var export = new InventoryService(session.context(options)).export(address);
    var printer = session.printer(options);
    printer.document(export, () -> export.lines().forEach(printer::line));
  }

  @Command(name = "set", description = "Change the tags or quota of a volume or snapshot.")
  int set(
      @Mixin CliChangeOptions options,
      @Parameters(paramLabel = "VOLUME", description = StorageCommandRegistry.VOLUME)
          StorageAddress address,
      @Mixin TagChange tags,
      @Option(
              names = "--quota",
              paramLabel = "SIZE",
              description = "Maximum pool space that the volume may use; 0 for no limit.")
          @Nullable ByteSize quota)
      throws StorageSystemException, IOException {
    if (tags.isEmpty() && quota == null) {
      throw new StorageException.InvalidArgument(
          "specify --tag, --add-tag, --remove-tag or --quota");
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
        description = {"Replace all tags; repeatable.", "--tag '' removes all tags."})
    List<String> all = new ArrayList<>();

    @Option(names = "--add-tag", paramLabel = "TAG", description = "Add a tag; repeatable.")
    List<String> add = new ArrayList<>();

    @Option(names = "--remove-tag", paramLabel = "TAG", description = "Remove a tag; repeatable.")
    List<String> remove = new ArrayList<>();

    boolean isEmpty() {
      return all.isEmpty() && add.isEmpty() && remove.isEmpty();
    }

    @Nullable TagEdit edit() {
      var named = all.stream().filter(tag -> !tag.isEmpty()).toList();
      return isEmpty() ? null : new TagEdit(all.isEmpty() ? null : named, add, remove);
    }
  }

  @Command(name = "rename", description = "Rename a volume.")
  int rename(
      @Mixin CliChangeOptions options,
      @Parameters(paramLabel = "VOLUME", description = StorageCommandRegistry.VOLUME)
          StorageAddress address,
      @Parameters(paramLabel = "NEW", description = "New volume name, in the same pool.")
          String newName)
      throws StorageSystemException, IOException {
    return session.print(options, volumes(options).rename(VolumeLookup.bySyntax(address), newName));
  }

  @Command(
      name = "resize",
      description = {
        "Grow or shrink a volume.",
        "On LVM and Ceph, a detected ext4 or XFS file system grows with the volume. On other systems, unmount and"
            + " mount the volume, then run resize2fs or xfs_growfs.",
        "Shrinking discards data"
            + " and requires confirmation. The aliases grow and extend imply --no-shrink."
      })
  int resize(
      @Mixin DestructiveChangeOptions options,
      @Parameters(paramLabel = "VOLUME", description = StorageCommandRegistry.VOLUME)
          StorageAddress address,
      @Parameters(
              arity = "0..1",
              paramLabel = "SIZE",
              description = {
                "New size, or +SIZE to add.",
                "To shrink by an amount such as 1G, end the command with '-- -1G'.",
                "If no size is given, the volume keeps its size and the file system grows"
                    + " to fill it."
              })
          @Nullable SizeChange sizeArgument,
      @Option(
              names = "--size",
              paramLabel = "SIZE",
              description = "New size, as an alternative to the SIZE argument.")
          @Nullable SizeChange sizeOption,
      @Option(names = "--volume-only", description = "Do not resize the file system.")
          boolean volumeOnly,
      @Option(names = "--no-shrink", description = "Refuse to shrink the volume.") boolean noShrink)
      throws StorageSystemException, IOException {
    var wanted =
        new ResizeSpec(
            oneSize(sizeArgument, sizeOption),
            noShrink ? ResizeSpec.Direction.GROW : ResizeSpec.Direction.EITHER,
            volumeOnly ? false : null,
            false);
    return session.print(options, volumes(options).resize(VolumeLookup.any(address), wanted));
  }

  @Command(
      name = "delete",
      description = {
        "Move volumes to the trash, or delete them with --now.",
        "Their snapshots are kept. Volumes in the trash still use space. Alias: rm."
      })
  int delete(
      @Mixin DeleteOptions options,
      @Parameters(
              paramLabel = "VOLUME",
              arity = "1..*",
              description = StorageCommandRegistry.VOLUME)
          List<StorageAddress> addresses)
      throws StorageSystemException, IOException {
    return options.delete(session, addresses.stream().map(VolumeLookup::bySyntax).toList());
  }

  @Command(name = "trim", description = "Return a volume's unused or zeroed blocks to the pool.")
  int trim(
      @Mixin CliChangeOptions options,
      @Parameters(paramLabel = "VOLUME", description = StorageCommandRegistry.VOLUME)
          StorageAddress address)
      throws StorageSystemException, IOException {
    return session.print(options, volumes(options).trim(VolumeLookup.any(address)));
  }

  private VolumeService volumes(CliChangeOptions options) {
    return new VolumeService(session.context(options));
  }
}
