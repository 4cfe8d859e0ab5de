package io.lumeo.service.mount;

import io.lumeo.block.StorageException;
import io.lumeo.service.client.PoolServerClient;
import io.lumeo.service.local.LocalServiceContext;
import io.lumeo.service.local.PoolDirectoryLocator;
import io.lumeo.storage.StorageSystemException;
import io.lumeo.storage.Volume;
import io.lumeo.storage.naming.StorageAddress;
import io.lumeo.storage.plan.IncompleteCopyValidator;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// Mounts volumes of a served pool, or of a cluster through a gateway. Requires root.
public record MountService(LocalServiceContext context) {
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
  /// @param directory of its pool or gateway
  /// @param foreignOwner of that directory, if it is neither the caller nor root
  /// @param mount null in a dry run
  public record MountResult(
      String name, Path directory, Optional<String> foreignOwner, @Nullable MountRecord mount) {}

  /// Mounts a volume. One of another user's pool needs confirmation.
  ///
  /// @throws StorageSystemException if the volume does not exist
  /// @throws IOException if the caller is not root or declines, or a mount step fails
  public MountResult mount(StorageAddress address, MountOptions options)
      throws StorageSystemException, IOException {
    var directory = directory(address);
    var request = request(directory, address, options);
    var mounts = new VolumeMounter(directory, new ExternalToolRunner());
    mounts.check(request);
    var owner = mounts.foreignOwner();
    if (context.dryRun()) {
      return new MountResult(request.displayName(), directory, owner, null);
    }
    if (owner.isPresent()) {
      confirmForeign(directory, request, owner.get());
    }
    return new MountResult(request.displayName(), directory, owner, mounts.mount(request));
  }

  /// Unmounts a volume and detaches its device, also if its server has died.
  ///
  /// @throws StorageSystemException if the address cannot be resolved
  /// @throws IOException if the caller is not root, or the volume is busy or not mounted
  public MountRecord unmount(StorageAddress address) throws StorageSystemException, IOException {
    var directory = directory(address);
    var found = lookUp(directory, address);
    // A plain name is resolved among the mounts: a gateway directory has no credentials, and
    // unmounting must work after the server has died.
    var key =
        found.isPresent()
            ? found.get().volume().storedName()
            : MountRecordStore.of(directory).resolve(address.path());
    var mounts = new VolumeMounter(directory, new ExternalToolRunner());
    var mount =
        mounts.find(
            key, found.map(one -> MountRecord.displayName(key, one.snapshot())).orElse(key));
    return context.dryRun() ? mount : mounts.umount(mount);
  }

  private Path directory(StorageAddress address) throws StorageSystemException, IOException {
    if (context.selector().paths().isSpecified()) {
      throw noDirectory();
    }
    var system = address.system();
    var named =
        system.isEmpty() ? context.selector().directory() : StorageAddress.directoryOf(system);
    if (named.isPresent()) {
      return named.get();
    }
    return system.isEmpty()
        ? PoolDirectoryLocator.defaultDirectory(context.environment().variables())
        : context.locator().locate(system).directory().orElseThrow(MountService::noDirectory);
  }

  private VolumeMounter.MountRequest request(
      Path directory, StorageAddress address, MountOptions options)
      throws StorageSystemException, IOException {
    var gateway = GatewayDirectory.at(directory);
    String name;
    String snapshot;
    String exportName;
    GatewayDirectory.ExportState export;
    if (gateway.isPresent()) {
      var found = lookUp(directory, address);
      var volume = found.map(NamedVolume::volume);
      snapshot = found.map(NamedVolume::snapshot).orElse(null);
      name = volume.map(Volume::storedName).orElse(address.path());
      exportName = volume.map(MountService::exportName).orElse(name);
      export = gateway.get().inspect(exportName);
    } else {
      var found = find(directory, address);
      var volume = IncompleteCopyValidator.check(found.volume());
      snapshot = found.snapshot();
      var data = volume.data();
      name = volume.storedName();
      exportName = exportName(volume);
      export =
          new GatewayDirectory.ExportState(
              volume.isSnapshot(),
              data == null || data.usedBytes() > 0 || volume.attributes().externalOrigin() != null);
    }
    return new VolumeMounter.MountRequest(
        name,
        snapshot,
        exportName,
        options.mountPoint().toAbsolutePath(),
        options.fileSystem(),
        options.readOnly() || export.readOnly(),
        export.written(),
        options.suid(),
        options.dev());
  }

  /// A volume and, if it is a snapshot, its `VOLUME@SNAPSHOT`.
  private record NamedVolume(Volume volume, @Nullable String snapshot) {}

  private NamedVolume find(Path directory, StorageAddress address)
      throws StorageSystemException, IOException {
    return context.read(
        StorageAddress.systemOf(directory),
        (_, names) -> {
          var volume = names.volumeOrSnapshot(address.path());
          return new NamedVolume(
              volume,
              names.ownerName(volume).map(owner -> owner + "@" + volume.name()).orElse(null));
        });
  }

  private static StorageException noDirectory() {
    return new StorageException.Unsupported(
        "mounting requires a pool, cluster or gateway directory; specify it with --dir or"
            + " as the SYSTEM of the address");
  }

  /// The kernel trusts file system metadata, which the pool's owner controls.
  private void confirmForeign(Path directory, VolumeMounter.MountRequest request, String owner)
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
      server.get().open(request.export()).close(); // fails if another user serves the socket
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
    return Optional.of(find(dir, address));
  }

  /// A snapshot's name alone may be ambiguous.
  private static String exportName(Volume volume) {
    return volume.isSnapshot() ? volume.uuid() : volume.name();
  }
}
