package io.lumeo.service.mount;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.lumeo.block.StorageException;
import io.lumeo.block.TrustedDirectory;
import io.lumeo.nbd.NbdExportPrefix;
import io.lumeo.problem.RemedyAction;
import io.lumeo.service.client.PoolServerClient;
import io.lumeo.service.client.RunningServerInfo;
import io.lumeo.service.local.LocalServiceContext;
import io.lumeo.service.local.PoolDirectoryLocator;
import io.lumeo.storage.StorageSystemException;
import io.lumeo.storage.Volume;
import io.lumeo.storage.naming.StorageAddress;
import io.lumeo.storage.plan.IncompleteCopyValidator;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/// Mounts volumes of any system on this host. Requires root.
public record MountService(LocalServiceContext context) {
  /// Holds the mount records of systems that have no directory.
  private static final Path RECORDS = Path.of("/run/lumeo-mounts");

  /// How to mount a volume. Snapshots are always mounted read-only.
  ///
  /// @param fileSystem created if the volume was never written; or null
  /// @param suid whether set-user-ID bits and file capabilities take effect
  /// @param dev whether device files can be opened
  public record MountOptions(
      Path mountPoint,
      @Nullable FileSystemType fileSystem,
      boolean readOnly,
      boolean suid,
      boolean dev) {}

  /// A mounted volume.
  ///
  /// @param directory of its pool or gateway; empty for other systems
  /// @param foreignOwner of that directory, if it is neither the caller nor root
  /// @param mount null in a dry run
  public record MountResult(
      String name,
      Optional<Path> directory,
      Optional<String> foreignOwner,
      @Nullable MountRecord mount) {}

  /// Mounts a volume. One of another user's pool needs confirmation.
  ///
  /// @throws StorageSystemException if the volume does not exist
  /// @throws IOException if the caller is not root or declines, or a mount step fails
  public MountResult mount(StorageAddress address, MountOptions options)
      throws StorageSystemException, IOException {
    var directory = directory(address);
    return directory.isPresent()
        ? mountServed(directory.get(), address, options)
        : mountByAddress(address, options);
  }

  /// Unmounts a volume and detaches its device.
  ///
  /// @param force whether to discard cached writes if the volume's server is not running
  /// @throws StorageSystemException if the address cannot be resolved
  /// @throws IOException if the caller is not root, or the volume is busy or not mounted
  public MountRecord unmount(StorageAddress address, boolean force)
      throws StorageSystemException, IOException {
    var directory = directory(address);
    var found =
        directory.isPresent()
            ? lookUp(directory.get(), address)
            : Optional.of(find(address.system(), address));
    var records = directory.orElseGet(() -> recordsOf(found.orElseThrow().volume()));
    // A plain name is resolved among the mounts: a gateway directory has no credentials, and
    // unmounting must work after the server has died.
    var key =
        found.isPresent()
            ? found.get().volume().storedName()
            : MountRecordStore.of(records).resolve(address.path());
    var mounts = new VolumeMounter(records);
    var mount =
        mounts.find(
            key, found.map(one -> MountRecord.displayName(key, one.snapshot())).orElse(key));
    return context.dryRun() ? mount : mounts.umount(mount, force);
  }

  /// The directory of the address's pool, cluster or gateway.
  private Optional<Path> directory(StorageAddress address)
      throws StorageSystemException, IOException {
    if (context.selector().paths().isSpecified()) {
      throw new StorageException.Unsupported(
          "mounting requires a pool, cluster or gateway directory; specify it with --dir or"
              + " as the SYSTEM of the address");
    }
    var system = address.system();
    var named =
        system.isEmpty() ? context.selector().directory() : StorageAddress.directoryOf(system);
    if (named.isPresent()) {
      return named;
    }
    return system.isEmpty()
        ? Optional.of(PoolDirectoryLocator.defaultDirectory(context.environment().variables()))
        : context.locator().locate(system).directory();
  }

  private MountResult mountByAddress(StorageAddress address, MountOptions options)
      throws StorageSystemException, IOException {
    var found = find(address.system(), address);
    var request = request(found, state(IncompleteCopyValidator.check(found.volume())), options);
    var records = recordsOf(found.volume());
    var mounts = new VolumeMounter(records);
    mounts.check(request);
    MountRecord mount = null;
    if (!context.dryRun()) {
      VolumeMounter.requireRoot();
      Files.createDirectories(records);
      var attachments = new AttachmentService(context, null);
      mount =
          mounts.mount(
              request, attachments.source(address.system(), found.volume(), request.readOnly()));
    }
    return new MountResult(request.displayName(), Optional.empty(), Optional.empty(), mount);
  }

  private MountResult mountServed(Path directory, StorageAddress address, MountOptions options)
      throws StorageSystemException, IOException {
    var gateway = GatewayDirectory.at(directory);
    var found =
        gateway.isPresent() && !gateway.get().hasCredentials()
            ? lookUp(directory, address)
            : Optional.of(find(StorageAddress.systemOf(directory), address));
    var export = found.map(one -> one.volume().uuid()).orElse(address.path());
    var state =
        gateway.isPresent()
            ? gateway.get().inspect(export)
            : state(IncompleteCopyValidator.check(found.orElseThrow().volume()));
    var socket = gateway.isPresent() ? gateway.get().socket().toString() : serverSocket(directory);
    var request =
        found.isPresent()
            ? request(found.get(), state, options)
            : request(export, null, socket + ":" + export, state, options);
    var mounts = new VolumeMounter(directory);
    mounts.check(request);
    Optional<String> owner;
    try (var trusted = TrustedDirectory.open(directory)) {
      owner = trusted.foreignOwner();
    }
    MountRecord mount = null;
    if (!context.dryRun()) {
      if (owner.isPresent()) {
        confirmForeign(directory, request, export, owner.get());
      }
      VolumeMounter.requireRoot();
      // At a gateway, the prefix would let this mount take over a volume that is in use.
      var name = gateway.isPresent() ? export : NbdExportPrefix.RECONNECT + export;
      mount = mounts.mount(request, VolumeSource.nbd(socket, name, request.readOnly()));
    }
    return new MountResult(request.displayName(), Optional.of(directory), owner, mount);
  }

  private static GatewayDirectory.ExportState state(Volume volume) {
    var data = volume.data();
    return new GatewayDirectory.ExportState(
        volume.isSnapshot() || volume.readOnly(),
        data == null || data.usedBytes() > 0 || volume.attributes().externalOrigin() != null);
  }

  private static VolumeMounter.MountRequest request(
      NamedVolume found, GatewayDirectory.ExportState state, MountOptions options) {
    return request(
        found.volume().storedName(), found.snapshot(), found.volume().uuid(), state, options);
  }

  private static VolumeMounter.MountRequest request(
      String name,
      @Nullable String snapshot,
      String attachment,
      GatewayDirectory.ExportState state,
      MountOptions options) {
    return new VolumeMounter.MountRequest(
        name,
        snapshot,
        attachment,
        options.mountPoint().toAbsolutePath(),
        options.fileSystem(),
        options.readOnly() || state.readOnly(),
        state.written(),
        options.suid(),
        options.dev());
  }

  private static Path recordsOf(Volume volume) {
    return RECORDS.resolve(UUID.nameUUIDFromBytes(volume.pool().getBytes(UTF_8)).toString());
  }

  private static String serverSocket(Path directory) throws IOException {
    var server =
        RunningServerInfo.find(directory)
            .orElseThrow(() ->
                new StorageException.Failed(
                    "no server is running for %s".formatted(directory),
                    RemedyAction.SERVE_POOL
                        .of(directory)
                        .withInstruction("start one with '{command}'")));
    if (server.nbdSocket() == null) {
      throw new StorageException.Unsupported(
          "the server of %s has no Unix socket; start it with --nbd unix".formatted(directory));
    }
    return server.nbdSocket();
  }

  /// A volume and, if it is a snapshot, its `VOLUME@SNAPSHOT`.
  private record NamedVolume(Volume volume, @Nullable String snapshot) {}

  private NamedVolume find(String system, StorageAddress address)
      throws StorageSystemException, IOException {
    return context.read(
        system,
        (_, names) -> {
          var volume = names.volumeOrSnapshot(address.path());
          return new NamedVolume(
              volume,
              names.ownerName(volume).map(owner -> owner + "@" + volume.name()).orElse(null));
        });
  }

  /// The kernel trusts file system metadata, which the pool's owner controls.
  private void confirmForeign(
      Path directory, VolumeMounter.MountRequest request, String export, String owner)
      throws IOException {
    var warning =
        ("the pool in %s belongs to user %s, who could feed malicious data to the kernel"
                + " while '%s' is mounted")
            .formatted(directory, owner, request.displayName());
    if (!context.requester().prompts()) {
      context.warn(warning);
    }
    context.confirm(warning);
    var server = PoolServerClient.find(directory);
    if (server.isPresent() && GatewayDirectory.at(directory).isEmpty()) {
      server.get().open(export).close(); // fails if another user serves the socket
    }
  }

  /// Empty for a plain name, and for `VOLUME@SNAPSHOT` without credentials: the gateway resolves
  /// these as export names.
  private Optional<NamedVolume> lookUp(Path dir, StorageAddress address)
      throws StorageSystemException, IOException {
    var path = address.path();
    if (!path.contains("@") && !path.contains("/")) {
      return Optional.empty();
    }
    var gateway = GatewayDirectory.at(dir);
    if (gateway.isPresent() && !gateway.get().hasCredentials()) {
      if (!path.contains("/")) {
        return Optional.empty();
      }
      throw new StorageException.InvalidArgument(
          ("cannot resolve '%s' because you have no administrator credentials in %s; use"
                  + " VOLUME or VOLUME@SNAPSHOT without a pool")
              .formatted(path, dir));
    }
    return Optional.of(find(StorageAddress.systemOf(dir), address));
  }
}
