package io.lumeo.service.mount;

import io.lumeo.block.StorageException;
import io.lumeo.block.TrustedDirectory;
import io.lumeo.filesystem.FileSystemType;
import io.lumeo.host.HostDaemon;
import io.lumeo.host.LocalAttachmentController;
import io.lumeo.host.share.MountRequest;
import io.lumeo.host.share.SharePathValidator;
import io.lumeo.service.ServiceContext;
import io.lumeo.service.UserInteraction;
import io.lumeo.service.environment.ProcessEnvironment;
import io.lumeo.service.environment.StorageSystemSelector;
import io.lumeo.service.local.LocalServiceContext;
import io.lumeo.storage.naming.StorageAddress;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Mounts volumes on a server's host for its remote administrators, itself or through the root
/// helper. They cannot choose the mount point, because a volume over `/etc` would give them the
/// host.
public record ServerMountService(ServiceContext context) {
  /// The result of a mount or an unmount.
  public record MountPointView(String mountPoint) {}

  /// Mounts a volume in [MountRequest#PARENT].
  ///
  /// @param fileSystem created if the volume is blank; or null
  /// @param persistent whether to mount it at every boot too
  public MountPointView mount(
      StorageAddress volume, @Nullable FileSystemType fileSystem, boolean persistent)
      throws IOException {
    return submit(MountRequest.Action.MOUNT, volume, fileSystem, persistent);
  }

  /// Undoes [#mount], also for the next boot.
  public MountPointView unmount(StorageAddress volume) throws IOException {
    return submit(MountRequest.Action.UNMOUNT, volume, null, false);
  }

  /// Executes a request in this process, which must be root.
  public static void execute(ProcessEnvironment environment, MountRequest request)
      throws IOException {
    var service =
        new MountService(
            new LocalServiceContext(
                environment, StorageSystemSelector.DEFAULT, new UserInteraction() {}));
    var mountPoint = request.mountPoint();
    SharePathValidator.requireProtected(mountPoint);
    switch (request.action()) {
      case MOUNT -> {
        createParent();
        var _ =
            service.mount(
                new StorageAddress(request.directory(), request.volume()),
                new MountService.MountOptions(
                    mountPoint,
                    request.fileSystem(),
                    List.of(),
                    request.persistent(),
                    Duration.ZERO));
      }
      case UNMOUNT -> {
        requireMounted(request, mountPoint);
        var _ = service.unmount(mountPoint.toString(), false, true);
      }
    }
  }

  private MountPointView submit(
      MountRequest.Action action,
      StorageAddress address,
      @Nullable FileSystemType fileSystem,
      boolean persistent)
      throws IOException {
    var name = context.read(address, (_, names) -> names.volume(address.path()).name());
    var directory =
        context
            .open(address.system())
            .host()
            .settings()
            .location()
            .mountDirectory()
            .orElseThrow(() ->
                new StorageException.Unsupported(
                    "the server mounts only volumes of pools and clusters; mount this one on its host"));
    var request =
        new MountRequest(action, directory.toRealPath().toString(), name, fileSystem, persistent);
    var view = new MountPointView(request.mountPoint().toString());
    if (context.dryRun()) {
      return view;
    }
    if (TrustedDirectory.callerIsRoot()) {
      execute(ProcessEnvironment.real(), request);
    } else {
      HostDaemon.request(request);
    }
    context.refresh(address.system());
    return view;
  }

  /// The umask of a service would keep the users of a share out.
  private static void createParent() throws IOException {
    if (Files.notExists(MountRequest.PARENT)) {
      Files.setPosixFilePermissions(
          Files.createDirectories(MountRequest.PARENT),
          PosixFilePermissions.fromString("rwxr-xr-x"));
    }
  }

  private static void requireMounted(MountRequest request, Path mountPoint) throws IOException {
    if (LocalAttachmentController.SYSTEM
        .list(it -> it.isFrom(Path.of(request.directory())))
        .stream()
        .noneMatch(it -> it.mountPoints().contains(mountPoint.toString()))) {
      throw new StorageException.NotFound(
          "'%s' is not mounted at %s; only root can undo other mounts"
              .formatted(request.volume(), mountPoint));
    }
  }
}
