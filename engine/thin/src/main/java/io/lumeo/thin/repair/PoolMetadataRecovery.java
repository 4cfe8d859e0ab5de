package io.lumeo.thin.repair;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.FileDevice;
import io.lumeo.block.StorageException;
import io.lumeo.block.TrustedDirectory;
import io.lumeo.problem.RemedyAction;
import io.lumeo.thin.PoolOptions;
import io.lumeo.thin.PoolProgressMonitor;
import io.lumeo.thin.ThinPool;
import io.lumeo.thin.metadata.PoolMetadata;
import io.lumeo.thin.metadata.Superblock;
import io.lumeo.thin.volume.PoolCreator;
import io.lumeo.thin.volume.PoolFiles;
import io.lumeo.thin.volume.ThinVolumeManager;
import io.lumeo.thin.volume.VolumeCatalog;
import java.io.Closeable;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFileAttributes;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Replaces a pool's metadata with a repaired version or one restored from a dump.
///
/// [#repair] or [#restore] builds the new metadata in a separate file, checks it and reports the
/// losses; only [#install] changes the pool. The old metadata and the data are never written. The
/// pool stays locked until [#close]. Single use; not thread-safe.
public final class PoolMetadataRecovery implements Closeable {
  private static final long COPY_BYTES = 1 << 20;
  private static final long MIN_BYTES = PoolMetadata.MIN_BLOCKS * Superblock.BLOCK_BYTES;

  private final PoolFiles files;
  private final @Nullable Path into;
  private final long requestedBytes;
  private final Deque<Closeable> resources = new ArrayDeque<>();
  private @Nullable InstallAction installAction;
  private boolean isDumpOutdated;

  private interface InstallAction {
    void run(PoolProgressMonitor progress) throws IOException;
  }

  private interface MetadataWriter {
    RepairLossCollector writeTo(BlockDevice target) throws IOException;
  }

  /// @param into a new file, or a blank file or block device, for the new metadata; null to replace
  ///   the old metadata, which must then be a regular file
  /// @param metadataBytes the size of the new metadata; 0 for the size of `into`, or else of the
  ///   old metadata
  public PoolMetadataRecovery(PoolFiles files, @Nullable Path into, long metadataBytes) {
    this.files = files;
    this.into = into;
    this.requestedBytes = metadataBytes;
  }

  /// Builds new metadata from the readable parts of the old.
  ///
  /// @param root the block of the [candidate][PoolMetadataRecoveryReport.RootCandidate] to use; 0
  ///   for the best
  /// @param dataBlockBytes required if neither the superblock nor the catalog has it; otherwise 0
  /// @throws StorageException.Busy if the pool is open
  /// @throws StorageException.AlreadyExists if the files saved by an earlier repair still exist
  /// @throws StorageException.Damaged if no root is found
  public PoolMetadataRecoveryReport repair(
      long root, long dataBlockBytes, PoolProgressMonitor progress) throws IOException {
    var source = lock(files.metadata(), FileDevice.AccessMode.READ_ONLY);
    var kept = backupPath(".damaged");
    var data = lock(files.data(), FileDevice.AccessMode.READ_ONLY);
    var catalog = register(VolumeCatalog.open(files.catalog()));
    var repair = new PoolMetadataRepairer(source, catalog, data, dataBlockBytes, progress);
    var candidates = repair.findDevices(root);
    long sizeBytes = defaultSize(repair.metadataBytes(), repair.dataBlockBytes(), data.sizeBytes());
    return build(repair::writeTo, sizeBytes, kept, candidates, repair.candidateCount(), progress);
  }

  /// Builds new metadata from the XML file `dump`. The old metadata may be missing.
  ///
  /// @throws StorageException.Busy if the pool is open
  /// @throws StorageException.AlreadyExists if the files saved by an earlier restore still exist
  /// @throws StorageException.InvalidArgument if the dump is incomplete or does not match the pool
  public PoolMetadataRecoveryReport restore(Path dump, PoolProgressMonitor progress)
      throws IOException {
    if (Files.isDirectory(dump)) {
      throw new StorageException.InvalidArgument(
          "%s is a directory".formatted(dump),
          RemedyAction.DUMP_POOL
              .of()
              .withInstruction(
                  "specify the file that '{command}' wrote, and pass the pool's directory"
                      + " as --dir"));
    }
    boolean hasOld = exists(files.metadata());
    var old = hasOld ? lock(files.metadata(), FileDevice.AccessMode.READ_ONLY) : null;
    long oldBytes = old == null ? 0 : old.sizeBytes();
    var kept = hasOld ? backupPath(".replaced") : null;
    long dataBytes = lock(files.data(), FileDevice.AccessMode.READ_ONLY).sizeBytes();
    var catalog = register(VolumeCatalog.open(files.catalog()));
    var scanner =
        new XmlDumpScanner(register(Files.newInputStream(dump)), Files.size(dump), progress);
    var restore = new PoolMetadataRestorer(scanner, dataBytes);
    long blockBytes = restore.dataBlockBytes();
    if (catalog.dataBlockBytes() != 0 && catalog.dataBlockBytes() != blockBytes) {
      throw scanner.parseError(
          "the dump's data block size is %d bytes, but the pool's is %d"
              .formatted(blockBytes, catalog.dataBlockBytes()));
    }
    MetadataWriter writer =
        target -> {
          var losses = new RepairLossCollector(catalog, blockBytes);
          var devices = restore.writeTo(target);
          losses.addMissingExcept(devices);
          isDumpOutdated =
              new OutdatedDumpDetector(old, catalog, progress).isOutdated(target, devices);
          return losses;
        };
    return build(
        writer, defaultSize(oldBytes, blockBytes, dataBytes), kept, List.of(), 0, progress);
  }

  /// Returns whether the old metadata or the catalog shows that the pool has changed since the dump
  /// that [#restore] has read.
  public boolean isDumpOutdated() {
    return isDumpOutdated;
  }

  /// Installs the new metadata at the path in its report. A crash leaves either the old content or
  /// the complete new metadata.
  ///
  /// @throws IllegalStateException if nothing was built
  /// @throws IOException if an I/O error occurs or the copy is canceled
  public void install(PoolProgressMonitor progress) throws IOException {
    if (installAction == null) {
      throw new IllegalStateException("no metadata was built");
    }
    installAction.run(progress);
  }

  /// Deletes metadata that was built but not installed, and unlocks the pool.
  @Override
  public void close() throws IOException {
    if (!resources.isEmpty()) {
      try (var _ = resources.removeFirst()) {
        close(); // closes in reverse order, even if some throw
      }
    }
  }

  /// Returns the path at which the old metadata will be kept.
  private Path backupPath(String suffix) throws IOException {
    if (into != null) {
      return files.metadata();
    }
    if (!Files.isRegularFile(files.metadata(), LinkOption.NOFOLLOW_LINKS)) {
      throw new StorageException.InvalidArgument(
          ("cannot replace %s: it is not a regular file; specify a new file or a blank"
                  + " device with --into")
              .formatted(files.metadata()));
    }
    var kept = withSuffix(files.metadata(), suffix);
    // A crash just before the rename leaves two links to the same file.
    if (exists(kept) && (Files.isSymbolicLink(kept) || !Files.isSameFile(kept, files.metadata()))) {
      throw new StorageException.AlreadyExists(
          ("%s and %s are left from an earlier repair or restore; move them away to"
                  + " continue with the current pool. To start over, rename them to %s and %s, but"
                  + " only if nothing was written since")
              .formatted(
                  kept,
                  PoolFiles.of(kept, files.data()).catalog(),
                  files.metadata(),
                  files.catalog()));
    }
    return kept;
  }

  /// Returns the old size, or the default for a new pool if the old file is too small to be valid.
  private static long defaultSize(long oldBytes, long dataBlockBytes, long dataBytes) {
    return oldBytes >= MIN_BYTES
        ? oldBytes
        : PoolCreator.metadataBytes(
            new ThinVolumeManager.FormatOptions(dataBlockBytes, 0, 0, PoolOptions.DEFAULT),
            dataBytes);
  }

  private PoolMetadataRecoveryReport build(
      MetadataWriter writer,
      long defaultBytes,
      @Nullable Path kept,
      List<PoolMetadataRecoveryReport.RootCandidate> candidates,
      int candidateCount,
      PoolProgressMonitor progress)
      throws IOException {
    var target = into == null ? files.metadata() : into;
    var blank = into != null && exists(into) ? lockBlank(into) : null;
    long sizeBytes =
        blank == null
            ? size(defaultBytes, Long.MAX_VALUE)
            : size(blank.sizeBytes(), blank.sizeBytes());
    var staging =
        createStagingFile(
            withSuffix(blank == null ? target : files.catalog(), ".rebuilding"), sizeBytes);
    RepairLossCollector losses;
    try {
      losses = writer.writeTo(staging);
    } catch (StorageException.OutOfSpace e) {
      var full =
          new StorageException.OutOfSpace(
              "the new metadata does not fit in %d bytes; specify a larger --meta-size"
                  .formatted(sizeBytes));
      full.initCause(e);
      throw full;
    }
    var check = new PoolMetadataChecker(staging, progress).run();
    if (!check.isClean()) {
      throw new StorageException.Damaged(
          ("the new metadata failed its check (%s), so nothing was changed; try --into with"
                  + " a file on another disk")
              .formatted(check.problems().getFirst()));
    }
    installAction =
        blank == null
            ? _ -> rename(staging.path(), target, kept, losses)
            : monitor -> {
              losses.record();
              copy(staging, blank, monitor);
            };
    return new PoolMetadataRecoveryReport(
        check.deviceCount(),
        check.dataBlocksUsed(),
        candidates,
        candidateCount,
        losses.list(),
        target.toString(),
        kept == null ? null : kept.toString());
  }

  private FileDevice lockBlank(Path path) throws IOException {
    var device = lock(path, FileDevice.AccessMode.READ_WRITE);
    if (PoolMetadata.isFormatted(device)) {
      throw new StorageException.AlreadyExists(
          "%s is not empty; specify another target, or zero its first 4 KiB".formatted(path));
    }
    return device;
  }

  private long size(long defaultBytes, long capacityBytes) throws StorageException {
    long sizeBytes =
        Math.min(requestedBytes == 0 ? defaultBytes : requestedBytes, PoolMetadata.maxBytes());
    if (sizeBytes < MIN_BYTES || sizeBytes > capacityBytes) {
      throw new StorageException.InvalidArgument(
          "invalid metadata size of %d bytes: it must be at least %d and fit on its device"
              .formatted(sizeBytes, MIN_BYTES));
    }
    return sizeBytes;
  }

  private FileDevice createStagingFile(Path path, long sizeBytes) throws IOException {
    try (var directory = TrustedDirectory.openParentOf(path)) {
      directory.requireOwnedByCaller(); // files are created, linked and renamed there by path
    }
    Files.deleteIfExists(path); // left by a killed recovery
    var staging = register(FileDevice.create(path, sizeBytes));
    resources.add(() -> Files.deleteIfExists(path));
    staging.lockExclusively();
    staging.allocate(0, sizeBytes);
    return staging;
  }

  /// Also saves the catalog, because opening the pool removes lost volumes from it.
  private void rename(Path staging, Path target, @Nullable Path kept, RepairLossCollector losses)
      throws IOException {
    if (into == null) {
      copyPermissions(kept == null ? files.data() : target, staging);
    }
    if (into == null && kept != null) {
      if (exists(files.catalog())) {
        var copy =
            Files.copy(
                files.catalog(),
                PoolFiles.of(kept, files.data()).catalog(),
                StandardCopyOption.REPLACE_EXISTING,
                LinkOption.NOFOLLOW_LINKS);
        try (var file = FileChannel.open(copy, LinkOption.NOFOLLOW_LINKS)) {
          file.force(true);
        }
      }
      Files.deleteIfExists(kept);
      Files.createLink(kept, target);
      VolumeCatalog.syncDirectory(kept);
    }
    losses.record();
    Files.move(staging, target, StandardCopyOption.ATOMIC_MOVE);
    VolumeCatalog.syncDirectory(target);
  }

  /// Gives the new file the owner, group and permissions of the old one.
  private static void copyPermissions(Path from, Path to) throws IOException {
    var old = Files.readAttributes(from, PosixFileAttributes.class, LinkOption.NOFOLLOW_LINKS);
    if (old.isRegularFile()) {
      var view =
          Files.getFileAttributeView(to, PosixFileAttributeView.class, LinkOption.NOFOLLOW_LINKS);
      view.setPermissions(old.permissions());
      view.setGroup(old.group());
      view.setOwner(old.owner());
    }
  }

  /// Writes the superblock last, so the target looks blank until it is complete.
  private static void copy(BlockDevice from, BlockDevice to, PoolProgressMonitor progress)
      throws IOException {
    try (var arena = Arena.ofConfined()) {
      var buffer = arena.allocate(COPY_BYTES);
      for (long offset = Superblock.BLOCK_BYTES; offset < from.sizeBytes(); offset += COPY_BYTES) {
        ThinPool.reportProgress(progress, offset, from.sizeBytes(), "copying the metadata");
        var piece = buffer.asSlice(0, Math.min(COPY_BYTES, from.sizeBytes() - offset));
        from.read(offset, piece);
        to.write(offset, piece);
      }
      to.flush();
      var superblock = buffer.asSlice(0, Superblock.BLOCK_BYTES);
      from.read(0, superblock);
      to.writeThrough(0, superblock);
    }
  }

  private FileDevice lock(Path path, FileDevice.AccessMode access) throws IOException {
    var device =
        register(path.equals(into) ? FileDevice.open(path, access) : files.open(path, access));
    device.lockExclusively();
    return device;
  }

  private <T extends Closeable> T register(T closeable) {
    resources.add(closeable);
    return closeable;
  }

  private static boolean exists(Path path) {
    return Files.exists(path, LinkOption.NOFOLLOW_LINKS);
  }

  private static Path withSuffix(Path path, String suffix) {
    return path.resolveSibling(path.getFileName() + suffix);
  }
}
