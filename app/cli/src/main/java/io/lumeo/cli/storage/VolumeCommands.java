package io.lumeo.cli.storage;

import io.lumeo.block.StorageException;
import io.lumeo.cli.ByteSize;
import io.lumeo.cli.CliChangeOptions;
import io.lumeo.cli.CliSession;
import io.lumeo.cli.DestructiveChangeOptions;
import io.lumeo.cli.ExitCode;
import io.lumeo.cli.RemoteAddressConverter;
import io.lumeo.cli.StorageSystemOptions;
import io.lumeo.cli.TagOptions;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.configuration.settings.DomainSettings;
import io.lumeo.host.RemoteVolume;
import io.lumeo.problem.RemedyAction;
import io.lumeo.service.SizeChange;
import io.lumeo.service.VolumeLookup;
import io.lumeo.service.inventory.VolumeExportService;
import io.lumeo.service.mount.KeyChangeService;
import io.lumeo.service.policy.GrowthRuleService;
import io.lumeo.service.policy.MaintenanceService;
import io.lumeo.service.pool.PropertyService;
import io.lumeo.service.vm.ClientGrantService;
import io.lumeo.service.vm.ClientGrantSpec;
import io.lumeo.service.vm.DiskImageService;
import io.lumeo.service.vm.GuestDiskService;
import io.lumeo.service.vm.ImageFormat;
import io.lumeo.service.vm.ImportOptions;
import io.lumeo.service.vm.RemoteVolumeExport;
import io.lumeo.service.vm.VolumeAccessService;
import io.lumeo.service.volume.ImportFormat;
import io.lumeo.service.volume.ResizeSpec;
import io.lumeo.service.volume.TagEdit;
import io.lumeo.service.volume.VolumeService;
import io.lumeo.service.volume.VolumeSpec;
import io.lumeo.storage.naming.StorageAddress;
import io.lumeo.storage.naming.VolumeGrant;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// `lumeo volume`: creates, lists, changes and deletes volumes.
@Command(name = "volume", synopsisSubcommandLabel = "COMMAND", addMethodSubcommands = false)
final class VolumeCommands {
  private static final String FORMAT = "Image format: raw or qcow2. Default: the file's extension.";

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
      @Mixin VolumePropertyOptions properties,
      @Option(
              names = "--external-origin",
              paramLabel = "FILE",
              description =
                  "Read-only base image (file or device) from which unwritten blocks are read.")
          @Nullable Path externalOrigin,
      @ArgGroup(exclusive = false) @Nullable Encryption encryption)
      throws IOException {
    var size = oneSize(sizeArgument, sizeOption);
    if (size == null) {
      throw new StorageException.InvalidArgument(
          "the size is missing; give it as SIZE or with --size, for example 10G");
    }
    var wanted =
        new VolumeSpec(
            poolOf(address),
            nameOf(address),
            size.bytes(),
            tags.list(),
            encryption == null ? null : encryption.keyFile,
            externalOrigin == null ? null : externalOrigin.toAbsolutePath().toString(),
            properties.values(List.of()));
    return session.print(options, volumes(options).create(wanted));
  }

  private static StorageAddress poolOf(StorageAddress newVolume) {
    var path = newVolume.path();
    return new StorageAddress(
        newVolume.system(), path.substring(0, Math.max(0, path.lastIndexOf('/'))));
  }

  private static String nameOf(StorageAddress newVolume) {
    return newVolume.path().substring(newVolume.path().lastIndexOf('/') + 1);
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
    @Option(names = "--encrypt", required = true, description = "Encrypt the volume with LUKS.")
    boolean encrypt;

    @Option(
        names = "--key-file",
        required = true,
        paramLabel = "FILE",
        description = {
          "File with the key. On LVM, an absolute path on the volume's host.",
          "Generate one with 'head -c 32 /dev/urandom | base64'."
        })
    String keyFile = "";
  }

  @Command(
      name = "list",
      description = {
        "List the volumes and clones of all systems.",
        "USED is the space that holds its data. EXCLUSIVE is the space that permanent deletion would free; an old count shows its age, and --exact counts again. Replicas are not counted.",
        "RESERVED is set aside for a thick volume, and still empty. SNAPSHOT SPACE is the space that deleting all snapshots of the volume would free."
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
      throws IOException {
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
      throws IOException {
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
      throws IOException {
    var explanation =
        new VolumeService(session.context(options)).explain(VolumeLookup.any(address));
    var printer = session.printer(options);
    printer.document(
        explanation, () -> new SpaceExplanationFormatter(explanation, printer).print());
  }

  @Command(
      name = "export",
      description = {
        "Print a volume's QEMU and libvirt settings, or write it to an image file.",
        "An image is written from a temporary snapshot, by qemu-img, and keeps the holes."
      })
  void export(
      @Mixin StorageSystemOptions options,
      @Parameters(paramLabel = "VOLUME", description = StorageCommandRegistry.VOLUME)
          StorageAddress address,
      @Parameters(arity = "0..1", paramLabel = "FILE", description = "The image file to create.")
          @Nullable Path file,
      @Option(names = "--format", paramLabel = "FORMAT", description = FORMAT)
          @Nullable ImageFormat format,
      @Option(
              names = "--client",
              paramLabel = "NAME",
              description = "Print the settings for this client on another machine.")
          @Nullable String client,
      @Option(
              names = "--credentials",
              paramLabel = "DIR",
              description = "The client's credentials directory (default: /etc/pki/libvirt-nbd).")
          @Nullable Path credentials)
      throws IOException {
    var printer = session.printer(options);
    if (client != null && file == null && format == null) {
      var export =
          new ClientGrantService(session.context(options)).export(address, client, credentials);
      printer.document(export, () -> export.lines().forEach(printer::line));
    } else if (client != null || credentials != null) {
      throw new StorageException.InvalidArgument(
          "--credentials needs --client, which cannot be combined with an image file");
    } else if (Path.of("-").equals(file)) {
      throw new StorageException.InvalidArgument(
          "an image cannot be written to standard output; specify a file, or pipe the volume's NBD address with 'nbdcopy ADDRESS -'");
    } else if (file != null) {
      var image = new DiskImageService(session.context(options)).exportImage(address, file, format);
      var sizes =
          "%s, with %s of data"
              .formatted(
                  HumanFormat.bytes(image.sizeBytes()), HumanFormat.bytes(image.dataBytes()));
      printer.document(image, () -> printer.line("wrote %s: %s".formatted(file, sizes)));
    } else if (format != null) {
      throw new StorageException.InvalidArgument("--format needs a FILE to write the image to");
    } else {
      var export = new VolumeExportService(session.context(options)).export(address);
      printer.document(export, () -> export.lines().forEach(printer::line));
    }
  }

  @Command(
      name = "import",
      description = {
        "Create a volume from a disk image, a block device or a pipe.",
        "Reads raw, qcow2, VMDK, VDI, VHD and VHDX with qemu-img. Holes and zeroes take no space. An image with a backing file is refused."
      })
  int importImage(
      @Mixin CliChangeOptions options,
      @Parameters(paramLabel = "NAME", description = "The new volume: [SYSTEM:][POOL/]NAME.")
          StorageAddress address,
      @Parameters(
              paramLabel = "FILE",
              description = "The image file, block device or pipe; - for standard input.")
          Path file,
      @Option(
              names = "--format",
              paramLabel = "FORMAT",
              description =
                  "Image format: raw, qcow2, vmdk, vdi, vhd or vhdx. Default: the file's extension or header.")
          @Nullable ImportFormat format,
      @Option(
              names = "--verbatim",
              description =
                  "Import the file's bytes as the disk, even if they start like an image or archive.")
          boolean verbatim,
      @Option(
              names = "--discard-snapshots",
              description = "Import only the current content of an image with internal snapshots.")
          boolean discardSnapshots,
      @Option(
              names = "--size",
              paramLabel = "SIZE",
              description =
                  "Exact length of a raw disk in a pipe. Detects a truncated stream, and needs no temporary file.")
          @Nullable ByteSize size)
      throws IOException {
    var images = new DiskImageService(session.context(options));
    var reading =
        new ImportOptions(format, verbatim, discardSnapshots, size == null ? null : size.bytes());
    return session.print(
        options, images.importImage(file, reading, poolOf(address), nameOf(address)));
  }

  @Command(
      name = "grant",
      description = {
        "Let another machine, user or group use one volume over NBD.",
        "A client on another machine connects over TLS, with a credentials directory that QEMU, libvirt and libnbd accept. A user or group, such as QEMU's under libvirt, connects to the Unix socket of a pool's server or of any gateway."
      })
  int grant(
      @Mixin CliChangeOptions options,
      @Parameters(paramLabel = "VOLUME", description = StorageCommandRegistry.VOLUME)
          StorageAddress address,
      @ArgGroup(multiplicity = "1") GranteeOption grantee,
      @Option(
              names = "--credentials",
              paramLabel = "DIR",
              description = "The client's credentials directory; created if it does not exist.")
          @Nullable Path credentials,
      @Option(names = "--read-only", description = "Do not let the client write.") boolean readOnly,
      @Option(
              names = "--renew",
              description = "Renew the certificate in DIR, for all of the client's volumes.")
          boolean renew,
      @Option(
              names = "--valid-for",
              paramLabel = "TIME",
              description = "Lifetime of a new or renewed certificate (default: 365d).")
          @Nullable Duration validFor)
      throws IOException {
    var context = session.context(options);
    if (grantee.client.isEmpty()) {
      if (credentials != null || readOnly || renew || validFor != null) {
        throw new StorageException.InvalidArgument(
            "--credentials, --read-only, --renew and --valid-for apply only to --client");
      }
      return session.print(
          options, new VolumeAccessService(context).grant(address, grantee.value()));
    }

    var spec = new ClientGrantSpec(grantee.client, readOnly, renew, validFor, null);
    var result = new ClientGrantService(context).grant(address, spec, credentials);
    if (options.isDryRun()) {
      return session.print(options, result.change());
    }
    var printer = session.printer(options);
    var export = result.export();
    var written = List.copyOf(result.files().keySet());
    printer.document(
        new GrantOutput(result.grant(), written, export),
        () -> {
          printer.line(String.valueOf(result.change().summary()));
          if (!written.isEmpty()) {
            printer.line(
                "wrote %s to %s; copy them to the client"
                    .formatted(String.join(", ", written), credentials));
          }
          if (export != null && !renew) {
            printer.line("");
            export.lines().forEach(printer::line);
          }
        });
    return ExitCode.OK.code();
  }

  /// The result of a grant to a client, without its private key.
  public record GrantOutput(
      VolumeGrant grant, List<String> writtenFiles, @Nullable RemoteVolumeExport export) {}

  @Command(name = "revoke", description = "Remove a grant and end its open connections.")
  int revoke(
      @Mixin CliChangeOptions options,
      @Parameters(paramLabel = "VOLUME", description = StorageCommandRegistry.VOLUME)
          StorageAddress address,
      @ArgGroup(multiplicity = "1") GranteeOption grantee,
      @Option(
              names = "--all-volumes",
              description = "Also remove its grants of all other volumes in the pool or cluster.")
          boolean allVolumes)
      throws IOException {
    var access = new VolumeAccessService(session.context(options));
    return session.print(options, access.revoke(address, grantee.value(), allVolumes));
  }

  /// A client, a user or a group.
  static final class GranteeOption {
    @Option(
        names = "--client",
        required = true,
        paramLabel = "NAME",
        description = "A name of your choice for a client on another machine.")
    String client = "";

    @Option(names = "--user", required = true, paramLabel = "NAME", description = "A local user.")
    String user = "";

    @Option(
        names = "--group",
        required = true,
        paramLabel = "NAME",
        description = "The primary group of the client's process.")
    String group = "";

    VolumeAccessService.Grantee value() {
      if (!client.isEmpty()) {
        return new VolumeAccessService.Grantee(VolumeGrant.GranteeKind.CLIENT, client);
      }
      return user.isEmpty()
          ? new VolumeAccessService.Grantee(VolumeGrant.GranteeKind.GROUP, group)
          : new VolumeAccessService.Grantee(VolumeGrant.GranteeKind.USER, user);
    }
  }

  @Command(
      name = "get",
      description = "Show the properties of a volume, and the source of each value.")
  void get(
      @Mixin StorageSystemOptions options,
      @Parameters(paramLabel = "VOLUME", description = StorageCommandRegistry.VOLUME)
          StorageAddress address,
      @Parameters(
              arity = "0..1",
              paramLabel = "PROPERTY",
              completionCandidates = PropertyArguments.VolumeNames.class,
              description = "Show only one of: ${COMPLETION-CANDIDATES}.")
          @Nullable String property)
      throws IOException {
    PropertyArguments.print(
        session.printer(options),
        new PropertyService(session.context(options))
            .ofVolume(VolumeLookup.any(address), property));
  }

  @Command(
      name = "set",
      description = {
        "Change the properties, tags or auto-extend of a volume.",
        "'lumeo volume get VOLUME -o wide' describes its properties. If one value is invalid, nothing changes.",
        "Auto-extend grows a mounted volume and its file system. Its rule is written to conf.d/growth.yaml."
      })
  int set(
      @Mixin CliChangeOptions options,
      @Parameters(paramLabel = "VOLUME", description = StorageCommandRegistry.VOLUME)
          StorageAddress address,
      @Parameters(
              arity = "0..*",
              paramLabel = "PROPERTY=VALUE",
              completionCandidates = PropertyArguments.VolumeAssignments.class,
              description = "Such as quota=10G or max-iops=500; the value 'default' resets one.")
          @Nullable List<String> assignments,
      @Mixin TagChange tags,
      @Mixin VolumePropertyOptions properties,
      @Mixin AutoExtendOptions autoExtend,
      @Option(
              names = "--reason",
              paramLabel = "TEXT",
              defaultValue = "",
              description = "Reason for an auto-extend change, for the configuration history.")
          String reason)
      throws IOException {
    if (PropertyArguments.isAssignment(address.toString())) {
      throw new StorageException.InvalidArgument(
          "the volume is missing",
          RemedyAction.SET_VOLUME_PROPERTY
              .of("", HumanFormat.sanitize(address.toString()))
              .withInstruction("write '{command}'"));
    }
    var values = properties.values(Objects.requireNonNullElse(assignments, List.of()));
    boolean changesVolume = !tags.isEmpty() || !values.isEmpty();
    if (!autoExtend.isEmpty()) {
      if (changesVolume) {
        throw new StorageException.InvalidArgument(
            "auto-extend cannot be changed together with other settings; set them separately");
      }
      return setAutoExtend(options, address, autoExtend, reason);
    }
    if (!changesVolume) {
      throw new StorageException.InvalidArgument(
          "nothing to set; specify PROPERTY=VALUE, --tag, --add-tag, --remove-tag or --auto-extend");
    }
    return session.print(
        options, volumes(options).set(VolumeLookup.any(address), values, tags.edit()));
  }

  private int setAutoExtend(
      CliChangeOptions options, StorageAddress volume, AutoExtendOptions wanted, String reason)
      throws IOException {
    var rules = new GrowthRuleService(session.context(options));
    if (wanted.disables()) {
      var rule = rules.remove(volume, reason);
      var what = "growth rule '%s' of '%s'".formatted(rule.name(), rule.volume());
      return session.finish(options, "remove " + what, what + " removed", rule);
    }
    if (Objects.equals(wanted.thresholdPercent, 0)) {
      throw new StorageException.InvalidArgument(
          "--auto-extend-at must be from 1 to 99; use --no-auto-extend to turn it off");
    }
    var step = wanted.step == null ? null : GrowthRuleService.format(wanted.step);
    var rule = rules.set(volume, wanted.thresholdPercent, step, wanted.maximumBytes(), reason);
    var limit = rule.maximumBytes();
    return session.finish(
        options,
        "set growth rule '%s'".formatted(rule.name()),
        "'%s' grows by %s when its file system is %d %% full, %s"
            .formatted(
                rule.volume(),
                rule.step(),
                rule.threshold(),
                limit == null ? "without a limit" : "up to " + ByteSize.format(limit)),
        rule);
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

  @Command(
      name = "change-key",
      description = {
        "Change the key of an encrypted volume; requires root.",
        "Existing snapshots, clones and backups keep the old key. Repeat the command if it is interrupted."
      })
  int changeKey(
      @Mixin CliChangeOptions options,
      @Parameters(
              paramLabel = "VOLUME",
              converter = RemoteAddressConverter.class,
              description = "The volume: [SYSTEM:][POOL/]NAME, or nbds://HOST[:PORT]/NAME.")
          StorageAddress address,
      @Option(
              names = "--credentials",
              paramLabel = "DIR",
              description = "The certificates for an nbds:// address.")
          @Nullable Path credentials,
      @Option(
              names = "--key-file",
              paramLabel = "FILE",
              description = "The old key. Omit it if the volume has no key yet.")
          @Nullable Path oldKey,
      @Option(
              names = "--new-key-file",
              required = true,
              paramLabel = "FILE",
              description = "The new key.")
          Path newKey)
      throws IOException {
    var context = session.context(options);
    if (RemoteVolume.isAddress(address.path()) == (credentials == null)) {
      throw new StorageException.InvalidArgument(
          "specify --credentials with an nbds:// address, and only then");
    }
    if (credentials == null) {
      new KeyChangeService(context).change(address, oldKey, newKey);
    } else {
      new KeyChangeService(context).changeRemote(address.path(), credentials, oldKey, newKey);
    }
    var printer = session.printer(options);
    if (options.isDryRun()) {
      return printer.dryRun("change the key of '%s'".formatted(address.path()));
    }
    printer.done(
        "'%s' now has the key in %s%s"
            .formatted(
                address.path(),
                newKey,
                oldKey == null
                    ? ""
                    : "; its existing snapshots, clones and backups keep the old key"),
        new ChangedKey(address.path(), newKey.toString()));
    return ExitCode.OK.code();
  }

  /// The result of `change-key`.
  record ChangedKey(String volume, String keyFile) {}

  @Command(name = "rename", description = "Rename a volume.")
  int rename(
      @Mixin CliChangeOptions options,
      @Parameters(paramLabel = "VOLUME", description = StorageCommandRegistry.VOLUME)
          StorageAddress address,
      @Parameters(paramLabel = "NEW", description = "New volume name, in the same pool.")
          String newName,
      @Option(
              names = "--keep-references",
              description =
                  "Leave the old name in policies and fstab, for a volume that will replace this one.")
          boolean keepReferences)
      throws IOException {
    return session.print(
        options, volumes(options).rename(VolumeLookup.bySyntax(address), newName, !keepReferences));
  }

  @Command(
      name = "resize",
      description = {
        "Grow or shrink a volume.",
        "A mounted ext4 or XFS file system grows with the volume, and an unmounted one at its next mount.",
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
      @Option(names = "--no-shrink", description = "Refuse to shrink the volume.") boolean noShrink,
      @ArgGroup(exclusive = false) @Nullable DomainOptions domain)
      throws IOException {
    if (domain != null) {
      var disks = new GuestDiskService(session.context(options));
      return session.print(
          options, disks.grow(address, oneSize(sizeArgument, sizeOption), domain.uri, domain.name));
    }
    var wanted =
        new ResizeSpec(
            oneSize(sizeArgument, sizeOption),
            noShrink ? ResizeSpec.Direction.GROW : ResizeSpec.Direction.EITHER,
            volumeOnly ? false : null,
            false);
    return session.print(options, volumes(options).resize(VolumeLookup.any(address), wanted));
  }

  /// The options that name a libvirt domain.
  static final class DomainOptions {
    @Option(
        names = "--domain",
        required = true,
        paramLabel = "NAME",
        description = "Also grow the disk of this running libvirt domain.")
    String name = "";

    @Option(
        names = "--connect",
        paramLabel = "URI",
        description =
            "The domain's libvirt connection. Default: " + DomainSettings.DEFAULT_URI + ".")
    String uri = DomainSettings.DEFAULT_URI;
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
      throws IOException {
    return options.delete(session, addresses.stream().map(VolumeLookup::bySyntax).toList());
  }

  @Command(name = "trim", description = "Return a volume's unused or zeroed blocks to the pool.")
  int trim(
      @Mixin CliChangeOptions options,
      @Parameters(
              arity = "0..1",
              paramLabel = "VOLUME",
              description = StorageCommandRegistry.VOLUME)
          @Nullable StorageAddress address,
      @Option(
              names = "--schedule",
              description =
                  "Trim the volumes of the configured trim schedule of that name, or of all schedules.")
          boolean schedule)
      throws IOException, InterruptedException {
    if (schedule) {
      return session.print(
          options,
          new MaintenanceService(session.context(options))
              .trim(address == null ? null : address.toString()));
    }
    if (address == null) {
      throw new StorageException.InvalidArgument("specify a volume, or --schedule");
    }
    return session.print(options, volumes(options).trim(VolumeLookup.any(address)));
  }

  private VolumeService volumes(CliChangeOptions options) {
    return new VolumeService(session.context(options));
  }
}
