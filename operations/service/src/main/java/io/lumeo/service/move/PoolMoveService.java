package io.lumeo.service.move;

import io.lumeo.block.StorageException;
import io.lumeo.block.TrustedDirectory;
import io.lumeo.commands.LocalCommandRunner;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.common.RetryWindow;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.configuration.Configuration;
import io.lumeo.configuration.syntax.ConfigSourceFile;
import io.lumeo.copies.backup.ScrubMode;
import io.lumeo.copies.backup.ScrubReport;
import io.lumeo.host.PoolReference;
import io.lumeo.pools.PoolHandoverRequest;
import io.lumeo.pools.PoolLockWaiter;
import io.lumeo.problem.RemedyAction;
import io.lumeo.service.ObservedSystem;
import io.lumeo.service.ProgressActivity;
import io.lumeo.service.backup.ScrubService;
import io.lumeo.service.client.PoolLocationRecord;
import io.lumeo.service.client.PoolServerClient;
import io.lumeo.service.client.RunningServerInfo;
import io.lumeo.service.config.ConfigurationFile;
import io.lumeo.service.config.FileConfigurationStore;
import io.lumeo.service.config.PoolConfigFiles;
import io.lumeo.service.environment.PoolDirectoryLocator;
import io.lumeo.service.environment.StorageSystemSelector;
import io.lumeo.service.local.LocalServiceContext;
import io.lumeo.service.pool.LibvirtHostService;
import io.lumeo.service.pool.NewPoolValidator;
import io.lumeo.service.pool.OfflinePoolAuditor;
import io.lumeo.service.pool.PoolUnitService;
import io.lumeo.storage.StorageCapability;
import io.lumeo.storage.content.VolumeDamage;
import io.lumeo.storage.naming.StorageAddress;
import io.lumeo.storage.property.PropertyTable;
import io.lumeo.thin.volume.PoolFiles;
import io.lumeo.thin.volume.PoolMoveRecord;
import io.lumeo.thin.volume.ThinVolumeManager;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributeView;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Moves a Lumeo pool to another directory, through its server if one runs. It then updates what
/// names the old directory on this host, and repairs from backups what was unreadable.
///
/// Repeating it after an interruption starts the copy again or, after the commit, does the rest.
public record PoolMoveService(LocalServiceContext context) {
  /// The agent finishes its running operations first.
  private static final Duration SWITCH_TIMEOUT = Duration.ofMinutes(30);

  /// The result of a move.
  ///
  /// @param copiedBytes in a dry run, the space that it needs
  /// @param updated descriptions of the references to the pool
  /// @param repair null if the pool has no known damage
  public record PoolMoveReport(
      Path source,
      Path target,
      boolean dryRun,
      long copiedBytes,
      List<String> updated,
      @Nullable ScrubReport repair) {}

  /// Moves the selected pool.
  ///
  /// @param directory new or empty; its parent must exist
  /// @param bytesPerSecond null for no limit
  /// @throws IOException if it is no Lumeo pool, or the move fails or is canceled, or if the target
  ///   is unsuitable
  public PoolMoveReport move(Path directory, @Nullable Long bytesPerSecond)
      throws IOException, InterruptedException {
    var target = realPath(directory);
    var handle =
        context.locator().locate("").configured(); // without the state, whose disk may be read-only

    var selected =
        realPath(
            handle
                .setup()
                .settings()
                .location()
                .selectingDirectory()
                .orElseThrow(() ->
                    new StorageException.Unsupported(
                        "only a Lumeo pool in a directory can be moved; select one with --dir, or use pvmove for LVM")));
    PoolDirectoryLocator.rejectCluster(selected);
    var earlier = committedMove(selected, target);
    var source = earlier.map(PoolMoveRecord::source).orElse(selected);
    long bytes = earlier.isPresent() ? 0 : check(handle, source, target);
    var warnings = new HashSet<String>();
    Consumer<String> warnOnce =
        warning -> {
          if (warnings.add(warning)) {
            context.warn(warning);
          }
        };
    var references = references(source, target, warnOnce);
    if (earlier.isEmpty() && !Files.isWritable(source)) {
      var risk =
          "%s is not writable, so its pool cannot be marked as moved, and can still be opened with outdated data"
              .formatted(source);
      context.confirm(risk);
      if (context.dryRun()) {
        context.warn(risk);
      }
    }
    if (context.dryRun()) {
      return new PoolMoveReport(
          source,
          target,
          true,
          bytes,
          references.stream().map(PoolReference::description).toList(),
          null);
    }

    if (earlier.isEmpty()) {
      bytes = copy(source, target, bytesPerSecond);
      references = references(source, target, warnOnce); // the copy may have taken hours
    }
    if (Files.notExists(PoolFiles.in(target).metadata())) {
      PoolMoveRecord.settle(target);
    }
    if (Files.exists(PoolFiles.in(source).metadata())) {
      context.warn(
          "%s rejected writes, so its outdated pool can still be opened; never use it again"
              .formatted(source));
    }
    update(references, target);
    return new PoolMoveReport(
        source,
        target,
        false,
        bytes,
        references.stream().map(PoolReference::description).toList(),
        repair(target).orElse(null));
  }

  /// The target's owner has written its record, and must not redirect what names another user's
  /// directory.
  private static Optional<PoolMoveRecord> committedMove(Path selected, Path target)
      throws IOException {
    var move = PoolMoveRecord.in(target).orElse(null);
    if (move == null
        || !move.target().equals(target)
        || !move.isCommitted()
        || !List.of(target, move.source()).contains(selected)) {
      return Optional.empty();
    }
    var owner = Files.getOwner(target);
    boolean isTrusted =
        TrustedDirectory.isOwnedByCallerOrRoot(target)
            || (Files.isDirectory(move.source())
                && move.source().toRealPath().equals(move.source())
                && Files.getOwner(move.source()).equals(owner));
    return isTrusted
            && (Files.notExists(PoolFiles.in(move.source()).metadata()) || move.hasOutdatedSource())
        ? Optional.of(move)
        : Optional.empty();
  }

  /// Returns the space that the move needs.
  private long check(ObservedSystem.ConfiguredSystem handle, Path source, Path target)
      throws IOException {
    if (target.toString().matches("(?s).*[\\p{Cntrl}\"'\\\\,:&<].*")) {
      throw new StorageException.InvalidArgument(
          "fstab, systemd and libvirt cannot all name %s; choose a path without quotes and \\,:&<"
              .formatted(target));
    }
    var inventory = handle.setup().system().inventory();
    PoolLocationRecord.requireMounted(target);
    boolean hasLeftover = PoolDirectoryMove.checkTarget(source, target);
    for (var volume : inventory.volumes()) {
      var mountPoint = volume.fileSystem() == null ? null : volume.fileSystem().mountPoint();
      if (mountPoint != null && target.startsWith(mountPoint)) {
        throw new StorageException.InvalidArgument(
            "%s is on the pool's own volume %s; choose another disk"
                .formatted(target, volume.name()));
      }
      var origin = volume.attributes().externalOrigin();
      if (origin != null && Path.of(origin).startsWith(source)) {
        throw new StorageException.Unsupported(
            "%s depends on %s, which would stay on the old disk; import that image as a volume instead"
                .formatted(volume.name(), origin));
      }
    }
    var configuration =
        handle
            .configuration()
            .filter(it -> it.state().startsWith(source) && Files.isWritable(it.state()));
    if (configuration.isPresent()
        && RunningServerInfo.find(source).isEmpty()
        && context.hasAgent(configuration.get())) {
      throw new StorageException.Busy(
          "an agent uses the state in %s; stop it first".formatted(source));
    }
    if (configuration
            .flatMap(Configuration::file)
            .filter(file -> !file.equals(source.resolve(PoolConfigFiles.FILE)))
            .isPresent()
        && context.hasAgent(configuration.orElseThrow())) {
      throw new StorageException.Busy(
          "the server's state is in %s, but its configuration is not; stop the server for this move"
              .formatted(source));
    }

    var pool = inventory.pools().getFirst();
    boolean isReserved = pool.properties().get(PropertyTable.RESERVE_SPACE);
    long bytes =
        (isReserved ? pool.data().sizeBytes() : pool.data().usedBytes())
            + Objects.requireNonNull(pool.metadata()).sizeBytes()
            + PoolDirectoryMove.otherFiles(source).stream()
                .mapToLong(file -> file.toFile().length())
                .sum();
    long freeBytes =
        NewPoolValidator.existingDirectory(PoolFiles.in(target).data()).toFile().getUsableSpace();
    if (bytes > freeBytes && !hasLeftover) {
      throw new StorageException.OutOfSpace(
          "the pool needs %s, but the disk of %s has only %s free; choose a larger disk"
              .formatted(HumanFormat.bytes(bytes), target, HumanFormat.bytes(freeBytes)));
    }
    return bytes;
  }

  private List<PoolReference> references(Path source, Path target, Consumer<String> warnings)
      throws IOException, InterruptedException {
    var references = new ArrayList<PoolReference>();
    var file = ConfigurationFile.of(context.selector().configuration(), context.environment());
    var sources =
        Files.exists(file.path()) && file.path().toRealPath().startsWith(source)
            ? Optional.<List<ConfigSourceFile>>empty()
            : PoolConfigFiles.afterMove(file, source, target);
    if (sources.isPresent()) {
      var store = new FileConfigurationStore(context.environment(), file);
      var before = store.sources();
      store.checkWritable(sources.get());
      references.add(
          new PoolReference(
              "the configuration " + file.path(),
              false,
              () -> store.replace(before, sources.get(), "move the pool to " + target)));
    }
    PoolUnitService.SYSTEM.referenceTo(source, target).ifPresent(references::add);
    LibvirtHostService.SYSTEM.referenceTo(source, target).ifPresent(references::add);
    references.addAll(PoolReference.ofMounts(source, target));
    references.addAll(
        new LibvirtPoolReferences(LocalCommandRunner.direct(), warnings).find(source, target));
    for (var reference : references) {
      if (reference.needsRoot() && !TrustedDirectory.callerIsRoot()) {
        throw new StorageException.Denied(
            "only root can update %s; run the command again with sudo"
                .formatted(reference.description()));
      }
    }
    return references;
  }

  private long copy(Path source, Path target, @Nullable Long bytesPerSecond) throws IOException {
    var server = PoolServerClient.find(source);
    if (server.isPresent()) {
      giveToOwnerOf(source, target);
    }
    context.requester().stop().arm();
    PoolDirectoryMove.CopiedPool copied;
    try (var progress = context.progress(ProgressActivity.TRANSFER)) {
      if (server.isPresent()) {
        var before = RunningServerInfo.find(source).orElseThrow();
        copied =
            server
                .get()
                .post(
                    "move",
                    new PoolDirectoryMove.PoolMoveRequest(target.toString(), bytesPerSecond),
                    PoolDirectoryMove.CopiedPool.class,
                    progress);
        awaitSwitch(before, source, target);
      } else {
        copied = moveUnserved(source, target, bytesPerSecond, progress);
      }
    } catch (StorageException.Cancelled | InterruptedIOException stop) {
      context.warn(
          "the pool stays in %s unless the copy was complete; to move it, run the command again"
              .formatted(source));
      throw stop;
    }

    if (copied.needsCheck()) {
      context.warn(
          "parts of the metadata were unreadable; stop the server and run '%s'"
              .formatted(
                  RemedyAction.CHECK_POOL
                      .of()
                      .withOptions(List.of("--dir", target.toString()))
                      .command()));
    }
    return copied.copiedBytes();
  }

  /// It is audited afterwards, because the old disk may reject writes.
  private PoolDirectoryMove.CopiedPool moveUnserved(
      Path source, Path target, @Nullable Long bytesPerSecond, ProgressMonitor progress)
      throws IOException {
    try {
      ThinVolumeManager.replayLog(PoolFiles.in(source));
    } catch (IOException e) {
      context.warn(
          "the killed server's unflushed writes are not moved, so its mounts and guests will get errors: "
              + e.getMessage());
    }
    PoolDirectoryMove.CopiedPool copied;
    try (var pool =
            PoolLockWaiter.await(() -> ThinVolumeManager.openReadOnly(PoolFiles.in(source)));
        var move = new PoolDirectoryMove(pool, source, target)) {
      copied = move.copy(bytesPerSecond, untilServerStarts(source, progress));
      move.copyFiles();
      move.commit();
    }
    PoolDirectoryMove.redirectSocket(
        source.resolve(RunningServerInfo.SOCKET), target.resolve(RunningServerInfo.SOCKET));
    new OfflinePoolAuditor(context.environment(), context::warn)
        .begin(target, "pool.move")
        .end(PoolMoveRecord.in(target).orElseThrow(), null);
    return copied;
  }

  /// Cancels the copy for a server, whose volumes would otherwise wait for hours.
  private ProgressMonitor untilServerStarts(Path source, ProgressMonitor progress) {
    return new ProgressMonitor() {
      @Override
      public void report(String activity, long done, long total) {
        progress.report(activity, done, total);
      }

      @Override
      public boolean isCancelled() {
        if (PoolHandoverRequest.isPending(PoolFiles.in(source))) {
          context.warn("a starting server needs the pool, and can move it while it serves it");
          return true;
        }
        return progress.isCancelled();
      }
    };
  }

  private static void awaitSwitch(RunningServerInfo before, Path source, Path target)
      throws IOException {
    var retries = new RetryWindow(SWITCH_TIMEOUT, Duration.ofMillis(50));
    boolean isSwitching;
    do {
      isSwitching =
          ProcessHandle.of(before.pid()).isPresent()
              && RunningServerInfo.recorded(target).isEmpty()
              && RunningServerInfo.recorded(source).stream().allMatch(before::equals);
    } while (isSwitching && retries.awaitNextAttempt());
    if (PoolMoveRecord.in(target).filter(PoolMoveRecord::isCommitted).isEmpty()) {
      throw new StorageException.Unavailable(
          "the server has not switched to %s, so the pool is still in %s; see the server's log, and move it again"
              .formatted(target, source));
    }
  }

  private static void update(List<PoolReference> references, Path target)
      throws StorageException, InterruptedException {
    var failures = new LinkedHashMap<String, Exception>();
    for (var reference : references) {
      try {
        reference.update().apply();
      } catch (IOException failure) {
        failures.put("%s (%s)".formatted(reference.description(), failure.getMessage()), failure);
      }
    }
    if (!failures.isEmpty()) {
      throw new StorageException.PartiallyApplied(
          "the pool has moved to %s, but these were not updated: %s; run the command again"
              .formatted(target, String.join(", ", failures.keySet())),
          failures.firstEntry().getValue());
    }
  }

  private Optional<ScrubReport> repair(Path target) throws IOException {
    var moved =
        new LocalServiceContext(
            context.environment(), StorageSystemSelector.DEFAULT, context.requester());
    var system = StorageAddress.systemOf(target);
    var inventory = moved.open(system).host().system().basicInventory();
    var pool = inventory.pools().getFirst();
    if (!pool.supports(StorageCapability.REPAIR_DATA)) {
      context.warn(pool.health().message());
      return Optional.empty();
    }
    return inventory.volumes().stream().allMatch(volume -> VolumeDamage.rangesOf(volume).isEmpty())
        ? Optional.empty()
        : Optional.of(
            new ScrubService(moved)
                .scrub(
                    new StorageAddress(system, ""),
                    new ScrubService.ScrubSpec(ScrubMode.REPAIR, null, List.of(), null, null)));
  }

  /// Creates the target for a server that runs as another user, unless it can do that itself.
  /// Nobody else may be able to redirect that path.
  private static void giveToOwnerOf(Path source, Path target) throws IOException {
    var owner = Files.getOwner(source);
    var existing = Files.exists(target) ? target : target.resolveSibling("");
    if (TrustedDirectory.isOwnedByCallerOrRoot(source) || Files.getOwner(existing).equals(owner)) {
      return;
    }
    for (var path = existing; path != null; path = path.getParent()) {
      try (var directory = TrustedDirectory.open(path)) {
        directory.requireOwnedByCaller();
      }
    }
    Files.getFileAttributeView(
            existing.equals(target) ? target : Files.createDirectory(target),
            PosixFileAttributeView.class,
            LinkOption.NOFOLLOW_LINKS)
        .setOwner(owner);
  }

  private static Path realPath(Path directory) throws IOException {
    var path = directory.toAbsolutePath().normalize();
    if (!Files.isDirectory(Files.exists(path) ? path : path.resolveSibling(""))) {
      throw new StorageException.NotFound(
          "neither %s nor its parent is a usable directory; mount its disk, and check the path"
              .formatted(path));
    }
    var existing = Files.exists(path) ? path : path.resolveSibling("");
    var real = existing.toRealPath();
    try (var named = TrustedDirectory.open(existing)) { // rejects another user's symbolic links
      if (!named.owner().equals(Files.getOwner(real))) {
        throw new StorageException.Denied(
            "%s was replaced while it was being opened; check who can write its parent"
                .formatted(existing));
      }
    }
    return real.resolve(existing.relativize(path));
  }
}
