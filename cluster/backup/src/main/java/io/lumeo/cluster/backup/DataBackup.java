package io.lumeo.cluster.backup;

import io.lumeo.block.StorageException;
import io.lumeo.cluster.protocol.Geometry;
import io.lumeo.common.Progress;
import io.lumeo.common.json.Json;
import io.lumeo.common.json.Records;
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

/// A finished backup of the data: a directory with the masters' state, a file for each extent that
/// it names, a manifest of those, and `SHA256SUMS` over all of it. For use by one thread.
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
    for (var extent : Records.listFromTree(manifest, SavedExtent.class)) {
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
  public SavedMetadata metadata() throws IOException {
    return SavedMetadata.of(this::bytes, place);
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
      bytes += contents.sizeBytes(extent.file());
    }
    return bytes;
  }

  /// Proves the checksums of all extents; in a bucket only that they are there, since what is read
  /// from one is proved then.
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

  String name() {
    return name;
  }

  /// The uuid of the cluster that it is of.
  String cluster() throws IOException {
    return SavedMetadata.describe(this::bytes, place).cluster();
  }

  /// The checksum of a file, if it is there and has it.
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
