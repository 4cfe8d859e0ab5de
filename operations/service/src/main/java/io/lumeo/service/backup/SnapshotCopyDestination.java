package io.lumeo.service.backup;

import io.lumeo.agent.ManagedHost;
import io.lumeo.agent.runs.SnapshotCopyRun;
import io.lumeo.agent.runs.SnapshotCopyTarget;
import io.lumeo.block.StorageException;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.configuration.settings.HostSettings;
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
import io.lumeo.storage.naming.StorageAddress;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// The TARGET of `lumeo snapshot copy` and `lumeo migration start`: a directory, a configured name,
/// or `HOST:[POOL]`.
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
    if (ObjectStores.isBucket(text)) {
      throw new StorageException.InvalidArgument(
          "the target must be a pool, not a bucket",
          RemedyAction.CREATE_BACKUP.of().withInstruction("back up to a bucket with '{command}'"));
    }
    if (StorageAddress.isUnsupportedUrl(text)) {
      throw new StorageException.InvalidArgument(
          "unsupported URL '%s': expected a directory or HOST:GROUP/POOL".formatted(text));
    }
    int colon = text.lastIndexOf(':');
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
          ("cannot copy directly to a remote directory; specify a thin pool on that host"
                  + " (%s:GROUP/POOL), or mount the directory: mkdir -p remote && sshfs %s remote &&"
                  + " %s")
              .formatted(
                  system, HumanFormat.shellQuote(text), command(retry, "./remote", locator)));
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

  /// Whether the target is a directory that needs a new pool.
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

  /// Creates the pool.
  OperationResult createPool() throws IOException {
    return createPool(PoolSpec.DEFAULT);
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
  SnapshotCopyTarget open(ServiceContext context) throws IOException {
    var host = context.open(system).host();
    var named =
        new HostSettings(system.isEmpty() ? host.name() : system, host.settings().location());
    return SnapshotCopyTarget.on(
        new ManagedHost(
            named, host.system(), host.commands(), host.throughHelper(), host.blockDevices()),
        pool);
  }

  /// The name of the hold on the last copied snapshot. Disks that rotate at one mount point each
  /// need their own, so a directory's ends with its pool's id.
  String holder(SnapshotCopyTarget target) {
    return SnapshotCopyRun.holder(
        StorageAddress.directoryOf(system).isPresent()
            ? "pool-" + target.pool().uuid().substring(0, 8)
            : system);
  }
}
