package io.lumeo.cluster.backup;

import io.lumeo.block.StorageException;
import io.lumeo.cluster.protocol.ExtentGeometry;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.common.json.Json;
import io.lumeo.common.json.JsonRecordMapper;
import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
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
public final class DataBackupReader {
  static final String MANIFEST = "manifest.json";
  static final String CHECKSUM_FILE = "SHA256SUMS";

  private static final Pattern CHECKSUM_LINE = Pattern.compile("([0-9a-f]{64})  (.+)");

  /// Receives the blocks of an extent.
  public interface BlockConsumer {
    /// Receives one block.
    ///
    /// @param bytes empty for a hole
    void accept(int block, byte[] bytes) throws IOException;
  }

  private final String name;
  private final String location;
  private final ClusterBackupStore.BackupContents contents;
  private final Map<String, String> checksums = new HashMap<>();
  private final TreeMap<Long, BackupExtent> extents = new TreeMap<>();

  DataBackupReader(ClusterBackupStore store, String name) throws IOException {
    this.name = name;
    location = store.locationOf(name);
    contents = store.contents(name);
    for (var line :
        new String(bytes(CHECKSUM_FILE), StandardCharsets.ISO_8859_1).lines().toList()) {
      var checksum = CHECKSUM_LINE.matcher(line);
      if (!checksum.matches()) {
        throw damaged(CHECKSUM_FILE);
      }
      checksums.put(checksum.group(2), checksum.group(1));
    }
    verify(MANIFEST);
    var manifest = Json.read(MANIFEST, bytes(MANIFEST));
    for (var extent : JsonRecordMapper.listFromTree(manifest, BackupExtent.class)) {
      if (extent.parent() != 0 && !extents.containsKey(extent.parent())) {
        throw damaged(MANIFEST);
      }
      extents.put(extent.pid(), extent);
    }
  }

  /// Its directory or URL.
  public String location() {
    return location;
  }

  /// Opens the masters' state.
  ///
  /// @throws StorageException.Damaged if its description is missing or damaged
  public MasterBackupContents metadata() throws IOException {
    return new MasterBackupContents(
        MasterBackupContents.describe(bytes(MasterBackupContents.DESCRIPTION_PATH), location),
        () -> open(MasterBackupContents.STATE_PATH),
        location);
  }

  /// Returns the extents in ascending order of pid, so a parent comes before its children.
  public List<BackupExtent> extents() {
    return List.copyOf(extents.values());
  }

  /// Returns the parent of an extent, if any.
  public Optional<BackupExtent> parent(BackupExtent extent) {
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

  /// Verifies the checksums of all extents. In a repository it only checks that they exist, since
  /// data is verified as it is read.
  ///
  /// @throws StorageException.Damaged for the first file that is missing or damaged
  public void verify(ProgressMonitor progress) throws IOException {
    int done = 0;
    for (var extent : extents.values()) {
      progress.report("verify the backup", done++, extents.size());
      verify(extent.file());
    }
  }

  /// Like [#verify(ProgressMonitor)], for one extent.
  ///
  /// @throws StorageException.Damaged if a file is missing or damaged
  public void verify(BackupExtent extent, boolean withAncestors) throws IOException {
    for (var next = extent;
        next != null;
        next = withAncestors ? extents.get(next.parent()) : null) {
      verify(next.file());
    }
  }

  /// Reads the blocks in which an extent differs from its parent, without verifying checksums.
  ///
  /// @throws StorageException.Damaged if the extent file is malformed
  public void readDelta(BackupExtent extent, BlockConsumer blocks) throws IOException {
    read(extent, new BitSet(), blocks);
  }

  /// Reads each data block of an extent once, in any order, without verifying checksums.
  ///
  /// @throws StorageException.Damaged if an extent file is malformed
  public void readAll(BackupExtent extent, BlockConsumer blocks) throws IOException {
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

  public Optional<BackupExtent> extent(long pid) {
    return Optional.ofNullable(extents.get(pid));
  }

  String name() {
    return name;
  }

  /// Returns the UUID of the source cluster.
  String cluster() throws IOException {
    return metadata().description().cluster();
  }

  /// Returns a file's checksum if the file exists and matches it.
  Optional<String> verifiedChecksum(String file) throws IOException {
    var checksum = checksums.get(file);
    return checksum != null && contents.matchesChecksum(file, checksum)
        ? Optional.of(checksum)
        : Optional.empty();
  }

  private byte[] bytes(String file) throws IOException {
    try (var in = open(file)) {
      return in.readAllBytes();
    }
  }

  private InputStream open(String file) throws IOException {
    try {
      return contents.open(file);
    } catch (NoSuchFileException _) {
      throw damaged(file);
    }
  }

  private void verify(String file) throws IOException {
    if (verifiedChecksum(file).isEmpty()) {
      throw damaged(file);
    }
  }

  private void read(BackupExtent extent, BitSet seen, BlockConsumer blocks) throws IOException {
    var geometry = ExtentGeometry.STANDARD;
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
            .formatted(location, file));
  }
}
