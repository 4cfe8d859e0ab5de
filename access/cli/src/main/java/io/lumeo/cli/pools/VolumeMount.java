package io.lumeo.cli.pools;

import io.lumeo.cli.ExitCode;
import io.lumeo.cli.storage.StorageSession;
import io.lumeo.service.client.ServerClient;
import io.lumeo.service.mount.FileSystemType;
import io.lumeo.service.mount.GatewayFolder;
import io.lumeo.service.mount.Mounts;
import io.lumeo.service.mount.Tools;
import io.lumeo.storage.IncompleteCopies;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.Volume;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// `lumeo volume mount`: mounts a volume of a served pool, or of a cluster through a gateway.

@Command(
    name = "mount",
    description = {
      "A volume without a file system gets the one named by --fs. What holds anything else is never formatted. Snapshots are mounted read-only.",
      "It is mounted nosuid and nodev. If the pool is another user's, you are asked first."
    })
final class VolumeMount implements Callable<Integer> {
  private final PoolSession session;

  @Mixin private FileOptions.Asking change;

  @Mixin private MountAddress address;

  @Parameters(
      index = "1",
      paramLabel = "MOUNTPOINT",
      description = "A directory; it is created if it is missing.")
  private Path mountPoint = Path.of("");

  @Option(
      names = "--fs",
      paramLabel = "TYPE",
      description = "Make such a file system if the volume has none: ext4 or xfs.")
  private @Nullable FileSystemType fileSystem;

  @Option(
      names = {"-r", "--read-only"},
      description = "Mount without writing.")
  private boolean readOnly;

  @Option(
      names = "--suid",
      description = "Honour setuid and setgid bits: whoever can write the volume can become root.")
  private boolean suid;

  @Option(
      names = "--dev",
      description = "Honour device files: whoever can write the volume can open any disk.")
  private boolean dev;

  VolumeMount(PoolSession session, StorageSession storage) {
    this.session = session;
    this.change = new FileOptions.Asking(session.variables());
    this.address = new MountAddress(storage);
  }

  @Override
  public Integer call() throws StorageFailure, IOException {
    address.giveFolderTo(change);
    var gateway = GatewayFolder.at(change.directory());
    var request = gateway.isPresent() ? ofCluster(gateway.get()) : ofPool();
    var name = request.name();
    var mounts = new Mounts(change.directory(), new Tools());
    mounts.check(request);
    var owner = mounts.foreignOwner();
    if (change.dryRun) {
      var whose = owner.map(" of user %s"::formatted).orElse("");
      return session.printer(change).would("mount '%s'%s at %s".formatted(name, whose, mountPoint));
    }
    if (owner.isPresent()) {
      confirmForeign(name, owner.get());
    }
    var mounted = mounts.mount(request);
    session
        .printer(change)
        .done(
            "'%s' is mounted at %s; undo it with 'lumeo volume umount %s%s'"
                .formatted(name, mountPoint, name, change.directoryOption()),
            mounted);
    return ExitCode.OK.code();
  }

  private Mounts.Request ofPool() throws StorageFailure, IOException {
    var volume = IncompleteCopies.check(address.find(change.directory()));
    var data = volume.data();
    return request(
        volume.storedName(),
        exportName(volume),
        volume.isSnapshot(),
        data == null || data.usedBytes() > 0 || volume.attributes().externalOrigin() != null);
  }

  private Mounts.Request ofCluster(GatewayFolder gateway) throws StorageFailure, IOException {
    var volume = address.lookUp(gateway.folder());
    var name = volume.isPresent() ? volume.get().storedName() : address.ownName(gateway.folder());
    var exportName = volume.map(VolumeMount::exportName).orElse(name);
    var export = gateway.inspect(exportName);
    return request(name, exportName, export.readOnly(), export.written());
  }

  /// A snapshot's name alone may be ambiguous.
  private static String exportName(Volume volume) {
    return volume.isSnapshot() ? volume.uuid() : volume.name();
  }

  private Mounts.Request request(String name, String export, boolean isSnapshot, boolean written) {
    return new Mounts.Request(
        name,
        export,
        mountPoint.toAbsolutePath(),
        fileSystem,
        readOnly || isSnapshot,
        written,
        suid,
        dev);
  }

  /// The kernel trusts what a file system says, and the owner of a pool can make it say anything.
  private void confirmForeign(String name, String owner) throws IOException {
    var warning =
        "the pool in %s belongs to user %s, who controls what the kernel reads from '%s'"
            .formatted(change.directory(), owner, name);
    if (change.yes) {
      session.console().warn(warning);
    }
    session.console().requireConsent(change.yes, warning);
    var server = ServerClient.find(change.directory());
    if (server.isPresent() && GatewayFolder.at(change.directory()).isEmpty()) {
      server.get().open(name).close(); // refused if its socket leads to somebody else's volumes
    }
  }
}
