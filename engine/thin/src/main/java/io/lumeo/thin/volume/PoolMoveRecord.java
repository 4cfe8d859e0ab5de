package io.lumeo.thin.volume;

import io.lumeo.block.StorageException;
import io.lumeo.block.TrustedDirectory;
import io.lumeo.problem.RemedyAction;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;

/// The record of a move, in both of its directories. It ensures that exactly one of them has a pool
/// that can be opened.
///
/// A directory has a pool if it has `pool.meta`. The copy's metadata has another name until the
/// original's has been renamed, which commits the move. Whoever opens the copy next renames it.
///
/// @param id distinguishes the move from abandoned ones
/// @param source the real path of the old directory
/// @param target the real path of the new directory
public record PoolMoveRecord(String id, Path source, Path target) {
  /// The name of the record.
  public static final String FILE = "pool.move";

  private static final int MAX_BYTES = 1 << 16;

  /// The last move from or to a directory, whether or not it was committed.
  public static Optional<PoolMoveRecord> in(Path directory) throws IOException {
    try (var trusted = TrustedDirectory.open(directory)) {
      var fields = new Properties();
      fields.load(new ByteArrayInputStream(trusted.read(FILE, MAX_BYTES)));
      return Optional.of(
          new PoolMoveRecord(
              fields.getProperty("id", ""),
              Path.of(fields.getProperty("source", "")),
              Path.of(fields.getProperty("target", ""))));
    } catch (NoSuchFileException _) {
      return Optional.empty();
    }
  }

  /// Whether the pool is in the target.
  public boolean isCommitted() {
    return isSourceRetired() || Files.exists(PoolFiles.in(target).metadata());
  }

  /// Whether the old pool can no longer be opened. A disk that rejects writes prevents that.
  private boolean isSourceRetired() {
    return Files.exists(retiredMetadata());
  }

  /// Whether the move is committed, but its source still has the same pool, because its disk
  /// rejected writes.
  public boolean hasOutdatedSource() throws IOException {
    try (var old = VolumeCatalog.open(PoolFiles.in(source).catalog());
        var moved = VolumeCatalog.open(PoolFiles.in(target).catalog())) {
      return Files.exists(PoolFiles.in(source).metadata())
          && isCommitted()
          && old.uuid().equals(moved.uuid());
    }
  }

  /// Completes a committed move into a directory without metadata.
  ///
  /// @return whether it now has metadata
  /// @throws StorageException.NotFound if the pool is in the other directory of a move
  public static boolean settle(Path directory) throws IOException {
    var move = in(directory).orElse(null);
    if (move == null) {
      return false;
    }
    var repeat =
        RemedyAction.MOVE_POOL
            .of(move.target)
            .withOptions(List.of("--dir", move.source.toString()));
    if (Files.exists(directory.resolve(move.retiredMetadata().getFileName()))) {
      throw new StorageException.NotFound(
          "the pool in %s has moved to %s".formatted(directory, move.target),
          repeat.withInstruction(
              "use that directory; if mounts or services still name this one, run '{command}'"));
    }
    if (!directory.toRealPath().equals(move.target) || Files.notExists(move.stagedMetadata())) {
      return false;
    }
    if (!move.isSourceRetired()
        && !Files.exists(PoolFiles.in(move.source).data())
        && Files.exists(PoolFiles.in(directory).catalog())) {
      throw new StorageException.NotFound(
          "%s has a complete copy of the pool in %s, but only that directory shows whether it is current; mount its disk, or, if that is lost, rename %s to pool.meta"
              .formatted(directory, move.source, move.stagedMetadata()));
    }
    if (!move.isSourceRetired()) {
      throw new StorageException.NotFound(
          "%s has an unfinished copy of the pool in %s".formatted(directory, move.source),
          repeat.withInstruction("use that pool, or move it again with '{command}'"));
    }
    move.installMetadata();
    return true;
  }

  Path stagedMetadata() {
    return target.resolve("pool.meta.incoming");
  }

  Path retiredMetadata() {
    return source.resolve("pool.meta.moved-" + id);
  }

  void installMetadata() throws IOException {
    rename(stagedMetadata(), PoolFiles.in(target).metadata());
  }

  /// Needs no free space.
  void retireSource() throws IOException {
    rename(PoolFiles.in(source).metadata(), retiredMetadata());
  }

  void writeTo(Path directory) throws IOException {
    var fields = new Properties();
    fields.putAll(Map.of("id", id, "source", source.toString(), "target", target.toString()));
    var bytes = new ByteArrayOutputStream();
    fields.store(bytes, "The last move of a Lumeo pool");
    try (var trusted = TrustedDirectory.open(directory)) {
      trusted.write(FILE, bytes.toByteArray(), TrustedDirectory.READABLE);
      trusted.flush();
    }
  }

  private static void rename(Path from, Path to) throws IOException {
    try (var directory = TrustedDirectory.openParentOf(from)) {
      directory.rename(String.valueOf(from.getFileName()), String.valueOf(to.getFileName()));
      directory.flush();
    }
  }
}
