package io.lumeo.cluster.backup;

import io.lumeo.block.StorageException;
import io.lumeo.cluster.protocol.Geometry;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.common.json.Json;
import io.lumeo.common.json.JsonRecordMapper;
import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.NoSuchFileException;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Pattern;

/// Reads a completed data backup: a directory with the masters' state, one file per extent, a
/// manifest and `SHA256SUMS`. Not thread-safe.
public final class DataBackup {
  static final String MANIFEST = "manifest.json";
  static final String SUMS = "SHA256SUMS";

  private static final Pattern SUM = Pattern.compile("([0-9a-f]{64})  (.+)");

  /// Receives the blocks of an extent.
  public interface Blocks {
    /// Receives one block.
    ///
    /// @param bytes empty for a hole
    /// @throws IOException if the block cannot be processed
    void accept(int block, byte[] bytes) throws IOException;
  }

  private final String name;
  private final String place;
  private final BackupStore.Contents contents;
  private final Map<String, String> sums = new HashMap<>();
  private final TreeMap<Long, SavedExtent> extents = new TreeMap<>();

  DataBackup(BackupStore store, String name) throws IOException {
    this.name = name;
    place = store.placeOf(name);
    contents = store.contents(name);
    for (var line : new String(bytes(SUMS), StandardCharsets.ISO_8859_1).lines().toList()) {
      var sum = SUM.matcher(line);
      if (!sum.matches()) {
        throw damaged(SUMS);
      }
      sums.put(sum.group(2), sum.group(1));
    }
    prove(MANIFEST);
    var manifest = Json.read(MANIFEST, bytes(MANIFEST));
    for (var extent : JsonRecordMapper.listFromTree(manifest, SavedExtent.class)) {
      if (extent.parent() != 0 && !extents.containsKey(extent.parent())) {
        throw damaged(MANIFEST);
      }
      extents.put(extent.pid(), extent);
    }
  }

  /// Its directory or URL.
  public String place() {
    return place;
  }

  /// Reads the masters' state.
  ///
  /// @throws StorageException.Damaged if it is missing or damaged
  public SavedMetadata metadata() throws IOException {
    return SavedMetadata.of(this::bytes, place);
  }

  /// Ascending by pid, so a parent comes before its children.
  public List<SavedExtent> extents() {
    return List.copyOf(extents.values());
  }

  /// Returns the parent of an extent, if any.
  public Optional<SavedExtent> parent(SavedExtent extent) {
    return Optional.ofNullable(extents.get(extent.parent()));
  }

  /// Returns the total size of all extent files.
  ///
  /// @throws IOException if a file is missing or inaccessible
  public long sizeBytes() throws IOException {
    long bytes = 0;
    for (var extent : extents.values()) {
      bytes += contents.sizeBytes(extent.file());
    }
    return bytes;
  }

  /// Verifies the checksums of all extents. In S3 it only checks that they exist, since data is
  /// verified as it is read.
  ///
  /// @throws StorageException.Damaged for the first file that is missing or damaged
  public void prove(ProgressMonitor progress) throws IOException {
    int done = 0;
    for (var extent : extents.values()) {
      progress.report("verify the backup", done++, extents.size());
      prove(extent.file());
    }
  }

  /// Reads the blocks in which an extent differs from its parent, without verifying checksums.
  ///
  /// @throws StorageException.Damaged if the extent file is malformed
  public void readOwn(SavedExtent extent, Blocks blocks) throws IOException {
    read(extent, new BitSet(), blocks);
  }

  /// Reads each data block of an extent once, in any order, without verifying checksums.
  ///
  /// @throws StorageException.Damaged if an extent file is malformed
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

  String name() {
    return name;
  }

  /// Returns the UUID of the source cluster.
  String cluster() throws IOException {
    return SavedMetadata.describe(this::bytes, place).cluster();
  }

  /// Returns a file's checksum if the file exists and matches it.
  Optional<String> provenSum(String file) throws IOException {
    var sum = sums.get(file);
    return sum != null && contents.holds(file, sum) ? Optional.of(sum) : Optional.empty();
  }

  private byte[] bytes(String file) throws IOException {
    try (var in = contents.open(file)) {
      return in.readAllBytes();
    } catch (NoSuchFileException _) {
      throw damaged(file);
    }
  }

  private void prove(String file) throws IOException {
    if (provenSum(file).isEmpty()) {
      throw damaged(file);
    }
  }

  private void read(SavedExtent extent, BitSet seen, Blocks blocks) throws IOException {
    var geometry = Geometry.STANDARD;
    var file = extent.file();
    try (var in = new DataInputStream(new BufferedInputStream(contents.open(file)))) {
      for (long left = contents.sizeBytes(file); left > 0; ) {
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
        "%s/%s is missing or damaged; use another backup, and take a new one"
            .formatted(place, file));
  }
}
