package io.lumeo.thin.repair;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.FileDevice;
import io.lumeo.block.StorageException;
import io.lumeo.block.TrustedDirectory;
import io.lumeo.problem.RemedyAction;
import io.lumeo.thin.Pool;
import io.lumeo.thin.PoolOptions;
import io.lumeo.thin.Progress;
import io.lumeo.thin.metadata.PoolMetadata;
import io.lumeo.thin.metadata.Superblock;
import io.lumeo.thin.volume.Catalog;
import io.lumeo.thin.volume.PoolFiles;
import io.lumeo.thin.volume.PoolMaker;
import io.lumeo.thin.volume.Volumes;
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

/// Gives a pool new metadata: repaired, or restored from a dump.
///
/// [#repair] or [#restore] builds it in a file of its own, checks it and reports what is lost; the
/// pool changes only with [#install]. Neither the old metadata nor the data is ever written to. The
/// pool is locked until [#close]. For one use, by one thread.
public final class Recovery implements Closeable {
  private static final long COPY_BYTES = 1 << 20;
  private static final long MIN_BYTES = PoolMetadata.MIN_BLOCKS * Superblock.BLOCK_BYTES;

  private final PoolFiles files;
  private final @Nullable Path into;
  private final long wantedBytes;
  private final Deque<Closeable> held = new ArrayDeque<>();
  private @Nullable Installation installation;

  private interface Installation {
    void run(Progress progress) throws IOException;
  }

  private interface Content {
    Losses writeTo(BlockDevice target) throws IOException;
  }

  /// @param into a new file, or a blank file or block device, for the new metadata; null to put it
  ///   in place of the old, which has to be a regular file then
  /// @param metadataBytes the size of the new metadata; 0 for that of `into`, or else of the old
  public Recovery(PoolFiles files, @Nullable Path into, long metadataBytes) {
    this.files = files;
    this.into = into;
    this.wantedBytes = metadataBytes;
  }

  /// Builds metadata from what can be read of the old.
  ///
  /// @param root the block of the [candidate][RecoveryReport.Candidate] to take; 0 for the best
  /// @param dataBlockBytes needed if neither superblock nor catalog tells it; else 0
  /// @throws StorageException.Busy if somebody has the pool open
  /// @throws StorageException.AlreadyExists if what an earlier repair kept is still there
  /// @throws StorageException.Damaged if no root is left
  public RecoveryReport repair(long root, long dataBlockBytes, Progress progress)
      throws IOException {
    var source = lock(files.metadata(), FileDevice.Access.READ_ONLY);
    var kept = placeToKeep(".damaged");
    var data = lock(files.data(), FileDevice.Access.READ_ONLY);
    var catalog = hold(Catalog.open(files.catalog()));
    var repair = new MetadataRepair(source, catalog, data, dataBlockBytes, progress);
    var candidates = repair.findDevices(root);
    long sizeBytes = sizeLike(repair.metadataBytes(), repair.dataBlockBytes(), data.sizeBytes());
    return build(repair::writeTo, sizeBytes, kept, candidates, repair.candidateCount(), progress);
  }

  /// Builds metadata from the XML in the file `dump`. The old metadata may be missing.
  ///
  /// @throws StorageException.Busy if somebody has the pool open
  /// @throws StorageException.AlreadyExists if what an earlier restore kept is still there
  /// @throws StorageException.InvalidArgument if the dump is not whole or does not fit the pool
  public RecoveryReport restore(Path dump, Progress progress) throws IOException {
    if (Files.isDirectory(dump)) {
      throw new StorageException.InvalidArgument(
          "%s is a directory".formatted(dump),
          RemedyAction.DUMP_POOL
              .of()
              .withInstruction(
                  "name the file that '{command}' wrote, and the pool's directory with --dir"));
    }
    boolean hasOld = exists(files.metadata());
    long oldBytes = hasOld ? lock(files.metadata(), FileDevice.Access.READ_ONLY).sizeBytes() : 0;
    var kept = hasOld ? placeToKeep(".replaced") : null;
    long dataBytes = lock(files.data(), FileDevice.Access.READ_ONLY).sizeBytes();
    var catalog = hold(Catalog.open(files.catalog()));
    var scanner = new DumpScanner(hold(Files.newInputStream(dump)), Files.size(dump), progress);
    var restore = new MetadataRestore(scanner, dataBytes);
    long blockBytes = restore.dataBlockBytes();
    if (catalog.dataBlockBytes() != 0 && catalog.dataBlockBytes() != blockBytes) {
      throw scanner.mistake(
          "it has data blocks of %d bytes, and the pool of %d"
              .formatted(blockBytes, catalog.dataBlockBytes()));
    }
    Content content =
        target -> {
          var losses = new Losses(catalog, blockBytes);
          losses.goneExcept(restore.writeTo(target));
          return losses;
        };
    return build(content, sizeLike(oldBytes, blockBytes, dataBytes), kept, List.of(), 0, progress);
  }

  /// Puts what was built where its report says. A crash leaves there what was there, or all of it.
  ///
  /// @throws IllegalStateException if nothing was built
  public void install(Progress progress) throws IOException {
    if (installation == null) {
      throw new IllegalStateException("no metadata was built");
    }
    installation.run(progress);
  }

  /// Deletes what was built and not installed, and unlocks the pool.
  @Override
  public void close() throws IOException {
    if (!held.isEmpty()) {
      try (var _ = held.removeFirst()) {
        close(); // the later ones first, and each whatever the others throw
      }
    }
  }

  /// Where the old metadata will be.
  private Path placeToKeep(String suffix) throws IOException {
    if (into != null) {
      return files.metadata();
    }
    if (!Files.isRegularFile(files.metadata(), LinkOption.NOFOLLOW_LINKS)) {
      throw new StorageException.InvalidArgument(
          "%s is not a regular file, so no other can take its place; name a new file or a blank device with --into"
              .formatted(files.metadata()));
    }
    var kept = beside(files.metadata(), suffix);
    // Two names of one file are left by a crash just before the new one took its place.
    if (exists(kept) && (Files.isSymbolicLink(kept) || !Files.isSameFile(kept, files.metadata()))) {
      throw new StorageException.AlreadyExists(
          "this was done before, and %s and %s are from then; move them away to go on from the pool as it is now. Only if nothing was written since, you can put them back as %s and %s and begin again"
              .formatted(
                  kept,
                  PoolFiles.of(kept, files.data()).catalog(),
                  files.metadata(),
                  files.catalog()));
    }
    return kept;
  }

  /// The old size, or that of a new pool if too little is left to tell.
  private static long sizeLike(long oldBytes, long dataBlockBytes, long dataBytes) {
    return oldBytes >= MIN_BYTES
        ? oldBytes
        : PoolMaker.metadataBytes(
            new Volumes.Format(dataBlockBytes, 0, 0, PoolOptions.DEFAULT), dataBytes);
  }

  private RecoveryReport build(
      Content content,
      long usualBytes,
      @Nullable Path kept,
      List<RecoveryReport.Candidate> candidates,
      int candidateCount,
      Progress progress)
      throws IOException {
    var target = into == null ? files.metadata() : into;
    var blank = into != null && exists(into) ? lockBlank(into) : null;
    long sizeBytes =
        blank == null
            ? size(usualBytes, Long.MAX_VALUE)
            : size(blank.sizeBytes(), blank.sizeBytes());
    var draft = draft(beside(blank == null ? target : files.catalog(), ".rebuilding"), sizeBytes);
    Losses losses;
    try {
      losses = content.writeTo(draft);
    } catch (StorageException.OutOfSpace e) {
      var full =
          new StorageException.OutOfSpace(
              "the new metadata does not fit in %d bytes; give a larger --meta-size"
                  .formatted(sizeBytes));
      full.initCause(e);
      throw full;
    }
    var check = new MetadataCheck(draft, progress).run();
    if (!check.isSound()) {
      throw new StorageException.Damaged(
          "the new metadata fails its check (%s), so nothing was changed; try --into a file on another disk"
              .formatted(check.problems().getFirst()));
    }
    installation =
        blank == null
            ? _ -> rename(draft.path(), target, kept)
            : watcher -> copy(draft, blank, watcher);
    return new RecoveryReport(
        check.deviceCount(),
        check.dataBlocksUsed(),
        candidates,
        candidateCount,
        losses.list(),
        target.toString(),
        kept == null ? null : kept.toString());
  }

  private FileDevice lockBlank(Path path) throws IOException {
    var device = lock(path, FileDevice.Access.READ_WRITE);
    if (PoolMetadata.isFormatted(device)) {
      throw new StorageException.AlreadyExists(
          "%s has something in it already; name another, or zero its first 4 KiB".formatted(path));
    }
    return device;
  }

  private long size(long usualBytes, long roomBytes) throws StorageException {
    long sizeBytes = Math.min(wantedBytes == 0 ? usualBytes : wantedBytes, PoolMetadata.maxBytes());
    if (sizeBytes < MIN_BYTES || sizeBytes > roomBytes) {
      throw new StorageException.InvalidArgument(
          "metadata of %d bytes is not possible; give it at least %d, and no more than its device has"
              .formatted(sizeBytes, MIN_BYTES));
    }
    return sizeBytes;
  }

  private FileDevice draft(Path path, long sizeBytes) throws IOException {
    try (var directory = TrustedDirectory.around(path)) {
      directory.requireOwn(); // files are made, linked and renamed there by their paths
    }
    Files.deleteIfExists(path); // of a recovery that was killed
    var draft = hold(FileDevice.create(path, sizeBytes));
    held.add(() -> Files.deleteIfExists(path));
    draft.lockExclusively();
    draft.allocate(0, sizeBytes);
    return draft;
  }

  /// The catalog is kept too, because it forgets lost volumes when the pool is opened.
  private void rename(Path draft, Path target, @Nullable Path kept) throws IOException {
    if (into == null) {
      copyAccess(kept == null ? files.data() : target, draft);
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
      Catalog.syncDirectory(kept);
    }
    Files.move(draft, target, StandardCopyOption.ATOMIC_MOVE);
    Catalog.syncDirectory(target);
  }

  /// Who could use the old file can use the new one.
  private static void copyAccess(Path from, Path to) throws IOException {
    var old = Files.readAttributes(from, PosixFileAttributes.class, LinkOption.NOFOLLOW_LINKS);
    if (old.isRegularFile()) {
      var view =
          Files.getFileAttributeView(to, PosixFileAttributeView.class, LinkOption.NOFOLLOW_LINKS);
      view.setPermissions(old.permissions());
      view.setGroup(old.group());
      view.setOwner(old.owner());
    }
  }

  /// The superblock comes last, so the target is blank until it is whole.
  private static void copy(BlockDevice from, BlockDevice to, Progress progress) throws IOException {
    try (var arena = Arena.ofConfined()) {
      var buffer = arena.allocate(COPY_BYTES);
      for (long offset = Superblock.BLOCK_BYTES; offset < from.sizeBytes(); offset += COPY_BYTES) {
        Pool.stopIfAsked(progress, offset, from.sizeBytes(), "copying the metadata");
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

  private FileDevice lock(Path path, FileDevice.Access access) throws IOException {
    var device = hold(path.equals(into) ? FileDevice.open(path, access) : files.open(path, access));
    device.lockExclusively();
    return device;
  }

  private <T extends Closeable> T hold(T closeable) {
    held.add(closeable);
    return closeable;
  }

  private static boolean exists(Path path) {
    return Files.exists(path, LinkOption.NOFOLLOW_LINKS);
  }

  private static Path beside(Path path, String suffix) {
    return path.resolveSibling(path.getFileName() + suffix);
  }
}
