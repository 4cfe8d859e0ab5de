package io.lumeo.service.backup;

import io.lumeo.agent.ManagedHost;
import io.lumeo.agent.runs.SnapshotCopyRun;
import io.lumeo.agent.runs.SnapshotCopyTarget;
import io.lumeo.block.StorageException;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.configuration.settings.HostSettings;
import io.lumeo.copies.backup.BackupCatalog;
import io.lumeo.copies.objects.ObjectStores;
import io.lumeo.host.StorageDirectories;
import io.lumeo.problem.Remedy;
import io.lumeo.problem.RemedyAction;
import io.lumeo.service.OperationResult;
import io.lumeo.service.ServiceContext;
import io.lumeo.service.local.LocalServiceContext;
import io.lumeo.service.local.StorageSystemLocator;
import io.lumeo.service.pool.NewPoolValidator;
import io.lumeo.service.pool.PoolSpec;
import io.lumeo.service.remote.RemotePoolConnector;
import io.lumeo.storage.naming.RemoteDirectory;
import io.lumeo.storage.naming.StorageAddress;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// The TARGET of `lumeo snapshot copy` and `lumeo migration start`: a directory, a configured name,
/// `HOST:/DIRECTORY`, or `HOST:[POOL]`.
///
/// @param system the SYSTEM of its addresses
/// @param pool empty for the only thin pool there
public record SnapshotCopyDestination(String system, Optional<String> pool) {
  /// The only thin pool of the default system.
  public static final SnapshotCopyDestination DEFAULT =
      new SnapshotCopyDestination("", Optional.empty());

  /// Parses a target.
  ///
  /// @param retry the caller's command without its target, for suggestions
  /// @throws IOException if the target is unknown or cannot store snapshots
  public static SnapshotCopyDestination parse(
      String text, Remedy retry, StorageSystemLocator locator) throws IOException {

    if (text.startsWith("/dev/") && !text.startsWith("/dev/shm/")) {
      throw new StorageException.InvalidArgument(
          ("%1$s is a device, but the target must be a directory; if the device is blank,"
                  + " run: mkfs.ext4 %1$s && mkdir -p /mnt/backup && mount %1$s /mnt/backup && %2$s")
              .formatted(HumanFormat.shellQuote(text), command(retry, "/mnt/backup", locator)));
    }
    if (ObjectStores.isRemote(text)) {
      throw new StorageException.InvalidArgument(
          "the target must be a pool, not a backup repository",
          RemedyAction.CREATE_BACKUP.of().withInstruction("back up to a bucket with '{command}'"));
    }
    if (StorageAddress.isUnsupportedUrl(text)) {
      throw new StorageException.InvalidArgument(
          "unsupported URL '%s': expected a directory, HOST:/DIRECTORY or HOST:GROUP/POOL"
              .formatted(text));
    }
    int colon = text.lastIndexOf(':');
    var remote = RemoteDirectory.parse(text).filter(_ -> colon < text.lastIndexOf('/'));
    if (remote.isPresent()) {
      return new SnapshotCopyDestination(remote.get().toString(), Optional.empty());
    }
    if (colon < 0 && text.matches("\\.\\.?|\\.{0,2}/.*|.*/")) {
      return new SnapshotCopyDestination(StorageAddress.systemOf(Path.of(text)), Optional.empty());
    }
    if (colon < 0) {
      return configured(text, locator);
    }
    var system = text.substring(0, colon);
    var pool = text.substring(colon + 1);
    if (pool.matches("[/~].*|\\.\\.?(/.*)?")) {
      throw new StorageException.InvalidArgument(
          "invalid target '%s': a directory on another machine needs its absolute path, as in %s:/srv/pool"
              .formatted(text, system));
    }
    if (system.isEmpty() || system.startsWith("-")) {
      throw new StorageException.InvalidArgument(
          "invalid target '%s': expected HOST:GROUP/POOL".formatted(text));
    }
    return new SnapshotCopyDestination(system, Optional.of(pool).filter(name -> !name.isEmpty()));
  }

  /// Like [#parse], with [#DEFAULT] for null.
  ///
  /// @throws IOException if the target is unknown or cannot store snapshots
  public static SnapshotCopyDestination parseOrDefault(
      @Nullable String text, Remedy retry, LocalServiceContext context) throws IOException {
    return text == null ? DEFAULT : parse(text, retry, context.locator());
  }

  /// A bare word could also be a directory or an SSH host, so only a configured name is accepted.
  private static String command(Remedy retry, String target, StorageSystemLocator locator) {
    return retry
        .withArgument("target", target)
        .withDefaultOptions(locator.options().arguments())
        .command();
  }

  private static SnapshotCopyDestination configured(String name, StorageSystemLocator locator)
      throws IOException {
    if (name.matches("[^-/][^/]*") && locator.locate(name).configured().isListed()) {
      return new SnapshotCopyDestination(name, Optional.empty());
    }
    throw new StorageException.NotFound(
        "system '%1$s' is not configured; if you meant a directory, write ./%1$s; %2$s"
            .formatted(
                name,
                name.contains("/")
                    ? "if you meant a local thin pool, write local:%s".formatted(name)
                    : "if you meant an SSH host, write '%s:'".formatted(name)));
  }

  /// Whether the target is a directory of any machine that needs a new pool.
  ///
  /// @throws StorageException if its machine is unreachable, or its parent directory is missing
  public boolean needsPool(ServiceContext context) throws IOException {
    var remote = remote(context);
    return remote.isPresent() ? !remote.get().hasPool() : needsPool();
  }

  /// Whether the target is a directory of this machine that needs a new pool.
  ///
  /// @throws StorageException if its parent directory does not exist
  boolean needsPool() throws StorageException {
    var directory = StorageAddress.directoryOf(system).orElse(null);
    if (directory == null
        || StorageDirectories.containsPool(directory)
        || StorageDirectories.containsCluster(directory)) {
      return false;
    }
    var parent = directory.toAbsolutePath().normalize().getParent();
    if (parent != null && !Files.isDirectory(parent)) {
      throw new StorageException.NotFound(
          "directory %s does not exist; create it or mount its disk".formatted(parent));
    }
    return true;
  }

  /// Creates the pool that the target [needs][#needsPool(ServiceContext)].
  public OperationResult createPool(ServiceContext context) throws IOException {
    var remote = remote(context);
    if (remote.isEmpty()) {
      return createPool(PoolSpec.DEFAULT);
    }
    remote.get().createPool();
    return OperationResult.done(system, "", "created a pool; it uses disk space only as it fills");
  }

  /// Whether an installation has copied snapshots to the target's directory before.
  boolean isKnownTo(BackupCatalog.Contents catalog) {
    return StorageAddress.directoryOf(system)
        .map(directory -> catalog.destinations().containsKey(BackupCatalog.poolAddress(directory)))
        .orElseGet(() ->
            catalog.destinations().keySet().stream()
                .anyMatch(address -> address.startsWith(BackupCatalog.systemAddress(system, ""))));
  }

  /// A configured pool must exist: its disk may merely not be mounted.
  private Optional<RemotePoolConnector> remote(ServiceContext context) throws IOException {
    return RemoteDirectory.parse(system).isEmpty()
        ? Optional.empty()
        : context.open(system).host().system().extension(RemotePoolConnector.class);
  }

  OperationResult createPool(PoolSpec spec) throws IOException {
    var size =
        HumanFormat.bytes(
            NewPoolValidator.createIn(StorageAddress.directoryOf(system).orElseThrow(), spec));
    return OperationResult.done(
        system, "", "created a pool of %s; it uses disk space only as it fills".formatted(size));
  }

  /// Reads the pool. Messages use the system name that the user typed, since every directory's own
  /// name is `local`.
  public SnapshotCopyTarget open(ServiceContext context) throws IOException {
    var host = context.open(system).host();
    var named =
        new HostSettings(system.isEmpty() ? host.name() : system, host.settings().location());
    return SnapshotCopyTarget.on(
        new ManagedHost(
            named, host.system(), host.commands(), host.throughHelper(), host.blockDevices()),
        pool);
  }

  /// Whether a SYSTEM is a directory of any machine, which has exactly one pool.
  static boolean isDirectory(String system) {
    return StorageAddress.directoryOf(system).isPresent()
        || RemoteDirectory.parse(system).isPresent();
  }

  /// The name of the hold on the last copied snapshot. Disks that rotate at one mount point each
  /// need their own, so a directory's ends with its pool's id.
  public String holder(SnapshotCopyTarget target) {
    return SnapshotCopyRun.holder(
        isDirectory(system) ? "pool-" + target.pool().uuid().substring(0, 8) : system);
  }
}
