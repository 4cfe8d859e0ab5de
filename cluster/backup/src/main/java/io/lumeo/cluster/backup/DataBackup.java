package io.lumeo.cluster.backup;

import io.lumeo.block.StorageException;
import io.lumeo.cluster.protocol.Geometry;
import io.lumeo.storage.Json;
import io.lumeo.storage.Progress;
import io.lumeo.storage.Records;
import io.lumeo.storage.Sha256;
import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.DigestInputStream;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Pattern;

/// A finished backup of the data: a folder with the masters' state, a file for each extent that it
/// names, a manifest of those, and `SHA256SUMS` over all of it. For use by one thread.
public final class DataBackup {
  static final String MANIFEST = "manifest.json";
  static final String SUMS = "SHA256SUMS";

  private static final Pattern SUM = Pattern.compile("([0-9a-f]{64})  (.+)");

  /// Takes the blocks of an extent.
  public interface Blocks {
    /// Takes one.
    ///
    /// @param bytes empty for a hole
    void accept(int block, byte[] bytes) throws IOException;
  }

  private final Path folder;
  private final Map<String, String> sums = new HashMap<>();
  private final TreeMap<Long, SavedExtent> extents = new TreeMap<>();

  private DataBackup(Path folder) throws IOException {
    this.folder = folder;
    for (var line : Files.readAllLines(folder.resolve(SUMS), StandardCharsets.ISO_8859_1)) {
      var sum = SUM.matcher(line);
      if (!sum.matches()) {
        throw damaged(SUMS);
      }
      sums.put(sum.group(2), sum.group(1));
    }
    prove(MANIFEST);
    var manifest = Json.read(MANIFEST, Files.readAllBytes(folder.resolve(MANIFEST)));
    for (var extent : Records.listFromTree(manifest, SavedExtent.class)) {
      if (extent.parent() != 0 && !extents.containsKey(extent.parent())) {
        throw damaged(MANIFEST);
      }
      extents.put(extent.pid(), extent);
    }
  }

  /// Opens the backup at `path`, or the latest of those in it.
  ///
  /// @throws StorageException.NotFound if there is none
  /// @throws StorageException.Damaged if its manifest is
  public static DataBackup open(Path path) throws IOException {
    if (Files.exists(path.resolve(SUMS))) {
      return new DataBackup(path);
    }
    var all = Files.isDirectory(path) ? BackupNames.ofData(path).latestFirst() : List.<Path>of();
    if (all.isEmpty()) {
      throw new StorageException.NotFound(
          "%s has no backup of the data; take one with 'lumeo cluster backup --data'"
              .formatted(path));
    }
    return new DataBackup(all.getFirst());
  }

  public Path folder() {
    return folder;
  }

  /// Reads the masters' state.
  public SavedMetadata metadata() throws IOException {
    return SavedMetadata.read(folder.resolve(SavedMetadata.FOLDER), SavedMetadata.STATE);
  }

  /// Ascending by pid, so a parent comes before its children.
  public List<SavedExtent> extents() {
    return List.copyOf(extents.values());
  }

  /// The one that an extent has as its parent, if any.
  public Optional<SavedExtent> parent(SavedExtent extent) {
    return Optional.ofNullable(extents.get(extent.parent()));
  }

  /// Of the files of all extents.
  public long sizeBytes() throws IOException {
    long bytes = 0;
    for (var extent : extents.values()) {
      bytes += Files.size(folder.resolve(extent.file()));
    }
    return bytes;
  }

  /// Proves the checksums of all extents.
  ///
  /// @throws StorageException.Damaged naming the first file that is missing or differs
  public void prove(Progress progress) throws IOException {
    int done = 0;
    for (var extent : extents.values()) {
      progress.report("prove the backup", done++, extents.size());
      prove(extent.file());
    }
  }

  /// Gives the blocks in which an extent differs from its parent. Proves no checksum.
  public void readOwn(SavedExtent extent, Blocks blocks) throws IOException {
    read(extent, new BitSet(), blocks);
  }

  /// Gives each block of an extent that holds data, once and in any order. Proves no checksum.
  public void readAll(SavedExtent extent, Blocks blocks) throws IOException {
    var seen = new BitSet();
    for (var next = extent; next != null; next = extents.get(next.parent())) {
      read(
          next,
          seen,
          (block, bytes) -> {
            if (bytes.length > 0) {
              blocks.accept(block, bytes);
            }
          });
    }
  }

  public Optional<SavedExtent> extent(long pid) {
    return Optional.ofNullable(extents.get(pid));
  }

  /// The checksum of a file, if it is there and has it.
  Optional<String> provenSum(String file) throws IOException {
    var digest = Sha256.newDigest();
    try (var in = new DigestInputStream(Files.newInputStream(folder.resolve(file)), digest)) {
      in.transferTo(OutputStream.nullOutputStream());
    } catch (NoSuchFileException _) {
      return Optional.empty();
    }
    return Optional.of(HexFormat.of().formatHex(digest.digest()))
        .filter(it -> it.equals(sums.get(file)));
  }

  private void prove(String file) throws IOException {
    if (provenSum(file).isEmpty()) {
      throw damaged(file);
    }
  }

  private void read(SavedExtent extent, BitSet seen, Blocks blocks) throws IOException {
    var geometry = Geometry.STANDARD;
    var file = folder.resolve(extent.file());
    try (var in = new DataInputStream(new BufferedInputStream(Files.newInputStream(file)))) {
      for (long left = Files.size(file); left > 0; ) {
        int block = in.readInt();
        int length = in.readInt();
        left -= 2L * Integer.BYTES + length;
        if (block < 0
            || block >= geometry.extentBlocks()
            || (length != 0 && length != geometry.blockBytes())
            || left < 0) {
          throw damaged(extent.file());
        }
        if (seen.get(block)) {
          in.skipNBytes(length);
        } else {
          seen.set(block);
          blocks.accept(block, in.readNBytes(length));
        }
      }
    }
  }

  private StorageException damaged(String file) {
    return new StorageException.Damaged(
        "%s is missing or damaged; use another backup, and take a new one"
            .formatted(folder.resolve(file)));
  }
}
