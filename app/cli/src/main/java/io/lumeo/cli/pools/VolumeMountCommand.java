package io.lumeo.cli.pools;

import io.lumeo.block.StorageException;
import io.lumeo.cli.CliSession;
import io.lumeo.cli.DurationConverter;
import io.lumeo.cli.ExitCode;
import io.lumeo.filesystem.FileSystemType;
import io.lumeo.host.PersistentMounts;
import io.lumeo.problem.RemedyAction;
import io.lumeo.service.files.FileBrowserService;
import io.lumeo.service.local.LocalServiceContext;
import io.lumeo.service.mount.MountService;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// `lumeo volume mount`: mounts a volume on this host.
@Command(
    name = "mount",
    description = {
      "--fs formats the volume only if it is blank. Snapshots are mounted read-only.",
      "A writable file system is checked first, and grown to fill its volume. A failed mount is replaced.",
      "Mounts are nosuid and nodev. Mounting from another user's pool requires confirmation."
    })
final class VolumeMountCommand implements Callable<Integer> {
  private final CliSession session;

  @Mixin private PoolCommandOptions.WithConfirmation change;

  @Mixin private MountSourceOptions address;

  @Parameters(
      index = "1",
      paramLabel = "MOUNTPOINT",
      description = "A directory; it is created if it is missing.")
  private Path mountPoint = Path.of("");

  @Option(
      names = "--fs",
      paramLabel = "TYPE",
      description = "File system to create if the volume is blank: ext4 or xfs.")
  private @Nullable FileSystemType fileSystem;

  @Option(
      names = {"-r", "--read-only"},
      description = "Mount read-only.")
  private boolean readOnly;

  @Option(
      names = "--suid",
      description =
          "Honor setuid and setgid bits. Anyone who can write the volume can then become root.")
  private boolean suid;

  @Option(
      names = "--dev",
      description = "Honor device files. Anyone who can write the volume can then open any disk.")
  private boolean dev;

  @Option(
      names = "--options",
      paramLabel = "OPTION",
      split = ",",
      description = "Further mount options, such as noatime,discard.")
  private List<String> mountOptions = new ArrayList<>();

  @Option(
      names = "--persistent",
      description = "Also mount it at every boot, by a line in /etc/fstab.")
  private boolean persistent;

  @Option(
      names = "--wait",
      paramLabel = "DURATION",
      converter = DurationConverter.class,
      description = "Wait this long for the volume's server to start.")
  private Duration timeout = Duration.ZERO;

  @Option(
      names = "--partition",
      paramLabel = "N",
      description =
          "Mount this partition of a snapshot until Ctrl-C, also NTFS, Btrfs or LVM; 0 is a disk without partitions.")
  private @Nullable Integer partition;

  VolumeMountCommand(CliSession session) {
    this.session = session;
    this.change = new PoolCommandOptions.WithConfirmation(session.environment().variables());
    this.address = new MountSourceOptions();
  }

  @Override
  public Integer call() throws IOException {
    var context =
        session.context(
            change.selector(address.configuration), change.output, change.dryRun, change.yes);
    if (partition != null) {
      return mountPartition(context, partition);
    }
    var flags = new ArrayList<>(mountOptions);
    if (readOnly) {
      flags.add("ro");
    }
    if (address.keyFile != null) {
      flags.add(PersistentMounts.KEY_FILE_OPTION + address.keyFile);
    }
    if (suid) {
      flags.add("suid");
    }
    if (dev) {
      flags.add("dev");
    }
    var options = new MountService.MountOptions(mountPoint, fileSystem, flags, persistent, timeout);
    var mounted = address.service(context).mount(address.address, options);
    var name = mounted.name();
    var printer = change.output.to(session.console());
    if (mounted.mount() == null) {
      var whose = mounted.foreignOwner().map(" of user %s"::formatted).orElse("");
      return printer.dryRun("mount '%s'%s at %s".formatted(name, whose, mountPoint));
    }
    if (!address.address.system().isEmpty()) {
      mounted.directory().ifPresent(change::setDirectory);
    }
    var volume = mounted.directory().isPresent() ? name : address.address.toString();
    var undo =
        persistent
            ? RemedyAction.REMOVE_PERSISTENT_MOUNT.of(volume)
            : RemedyAction.UNMOUNT_VOLUME.of(volume);
    printer.done(
        "'%s' is mounted at %s%s; undo it with '%s'"
            .formatted(
                name,
                mountPoint,
                persistent ? ", also at boot" : "",
                undo.withOptions(change.selector(address.configuration).arguments()).command()),
        mounted.mount());

    return ExitCode.OK.code();
  }

  private int mountPartition(LocalServiceContext context, int number) throws IOException {
    if (fileSystem != null || suid || dev || persistent || !mountOptions.isEmpty()) {
      throw new StorageException.InvalidArgument(
          "--partition mounts read-only until Ctrl-C; omit --fs, --suid, --dev, --options and --persistent");
    }
    var ready =
        "%s is mounted at %s; press Ctrl-C to unmount it\n".formatted(address.address, mountPoint);
    new FileBrowserService(context, address.keyFile)
        .mount(address.address, number, mountPoint, () -> session.console().print(ready));
    return ExitCode.OK.code();
  }
}
