package io.lumeo.copies;

import static io.lumeo.storage.content.MappedRange.UNIT_BYTES;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.DELETE_ON_CLOSE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import io.lumeo.block.StorageException;
import io.lumeo.common.Sha256;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.Volume;
import io.lumeo.storage.content.MappedRange;
import io.lumeo.storage.content.VolumeRange;
import io.lumeo.storage.plan.StateFileWriter;
import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.zip.CRC32C;

/// The checksums of the blocks that were read from a pool without checksums of its own, as seen
/// through one snapshot. Not thread-safe, but several may use the same pool at once.
///
/// A sparse file in the state directory has 8 bytes for each [unit][MappedRange#UNIT_BYTES] of the
/// pool's data: the unit's CRC-32C, and a second one over that, the unit's offset in its volume and
/// its [generation][MappedRange#generation]. An entry that fails the second one belongs to an
/// earlier use of the block or is itself damaged, and is replaced. So the file needs no cleanup,
/// covers every snapshot and clone that shares a block, and can be lost.
public final class BlockChecksums implements Closeable {
  private static final String DIRECTORY = "block-checksums";

  /// A unit's position in the pool's data, and its generation plus one; zeroes if it has none.
  private static final int MAPPING_BYTES = 2 * Long.BYTES;

  private final FileChannel checksums;

  /// The snapshot's mappings by unit. Those of a large one would not fit on the heap.
  private final FileChannel mappings;

  private BlockChecksums(FileChannel checksums, FileChannel mappings) {
    this.checksums = checksums;
    this.mappings = mappings;
  }

  /// Forgets the checksums of some ranges of a volume, whose present content has been accepted.
  ///
  /// @param state the state directory
  public static void forget(
      Path state, StorageSystem system, Volume volume, List<VolumeRange> ranges)
      throws IOException {
    if (ranges.isEmpty() || !exist(state, volume)) {
      return;
    }
    try (var open = open(state, system, volume)) {
      for (var range : ranges) {
        for (long unit = range.offset() / UNIT_BYTES; unit * UNIT_BYTES < range.end(); unit++) {
          var mapping = read(open.mappings, unit, MAPPING_BYTES);
          if (mapping.getLong(Long.BYTES) != 0) {
            write(open.checksums, mapping.getLong(0), ByteBuffer.allocate(Long.BYTES));
          }
        }
      }
    }
  }

  /// Whether any checksums have been recorded for a volume's pool.
  static boolean exist(Path state, Volume volume) {
    return Files.exists(fileOf(state, volume));
  }

  /// Opens the checksums of a volume's pool, and reads the volume's mappings.
  static BlockChecksums open(Path state, StorageSystem system, Volume volume) throws IOException {
    var file = fileOf(state, volume);
    StateFileWriter.createDirectory(state.resolve(DIRECTORY));
    var checksums =
        FileChannel.open(
            file,
            Set.of(CREATE, READ, WRITE, LinkOption.NOFOLLOW_LINKS),
            PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
    try {
      return new BlockChecksums(checksums, readMappings(state.resolve(DIRECTORY), system, volume));
    } catch (IOException | RuntimeException failure) {
      try (checksums) {
        throw failure;
      }
    }
  }

  /// The units within some ranges that have data and no checksum.
  List<VolumeRange> unrecorded(List<VolumeRange> ranges) throws IOException {
    return units(ranges, false);
  }

  /// The parts of some ranges that have a checksum.
  List<VolumeRange> recorded(List<VolumeRange> ranges) throws IOException {
    return VolumeRange.intersect(ranges, units(ranges, true));
  }

  private List<VolumeRange> units(List<VolumeRange> ranges, boolean haveChecksum)
      throws IOException {
    var found = new ArrayList<VolumeRange>();
    for (var range : ranges) {
      for (long at = range.offset() / UNIT_BYTES * UNIT_BYTES; at < range.end(); at += UNIT_BYTES) {
        var mapping = read(mappings, at / UNIT_BYTES, MAPPING_BYTES);
        long dataUnit = mapping.getLong();
        long generation = mapping.getLong();
        var entry = read(checksums, dataUnit, Long.BYTES);
        if (generation != 0
            && (seal(entry.getInt(), at, generation) == entry.getInt()) == haveChecksum) {
          found.add(new VolumeRange(at, UNIT_BYTES));
        }
      }
    }
    return VolumeRange.normalize(found, Long.MAX_VALUE);
  }

  /// Compares a unit with its earlier checksum, or records the first one.
  ///
  /// @param offset of the unit in the volume
  boolean matches(long offset, ByteBuffer content) throws IOException {
    var mapping = read(mappings, offset / UNIT_BYTES, MAPPING_BYTES);
    long dataUnit = mapping.getLong();
    long generation = mapping.getLong();
    if (generation == 0) {
      return true;
    }
    int actual = crc(content);
    var entry = read(checksums, dataUnit, Long.BYTES);
    int expected = entry.getInt();
    if (entry.getInt() == seal(expected, offset, generation)) {
      return actual == expected;
    }
    entry.clear().putInt(actual).putInt(seal(actual, offset, generation));
    write(checksums, dataUnit, entry.flip());
    return true;
  }

  @Override
  public void close() throws IOException {
    try (checksums;
        mappings) {
      checksums.force(false);
    }
  }

  private static Path fileOf(Path state, Volume volume) {
    return state.resolve(DIRECTORY).resolve(Sha256.hex(volume.pool()).substring(0, 32));
  }

  private static FileChannel readMappings(Path directory, StorageSystem system, Volume volume)
      throws IOException {
    var file =
        FileChannel.open(
            Files.createTempFile(directory, "mappings", null), READ, WRITE, DELETE_ON_CLOSE);
    try {
      try {
        system
            .scrub()
            .mappings(
                volume.uuid(), new VolumeRange(0, volume.sizeBytes()), range -> add(file, range));
      } catch (UncheckedIOException e) {
        throw StorageException.withContext(
            "write to " + directory, Objects.requireNonNull(e.getCause()));
      }
      return file;
    } catch (IOException | RuntimeException failure) {
      try (file) {
        throw failure;
      }
    }
  }

  private static void add(FileChannel file, MappedRange range) {
    var generation = range.generation();
    if (generation == null) {
      return;
    }
    try {
      for (long at = 0; at < range.lengthBytes(); at += UNIT_BYTES) {
        write(
            file,
            (range.offset() + at) / UNIT_BYTES,
            ByteBuffer.allocate(MAPPING_BYTES)
                .putLong((range.dataOffset() + at) / UNIT_BYTES)
                .putLong(generation + 1)
                .flip());
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /// Never zero, which is what a hole in the file has.
  private static int seal(int checksum, long offset, long generation) {
    var fields = ByteBuffer.allocate(Integer.BYTES + 2 * Long.BYTES);
    return crc(fields.putInt(checksum).putLong(offset).putLong(generation).flip()) | 1;
  }

  private static int crc(ByteBuffer bytes) {
    var crc = new CRC32C();
    crc.update(bytes);
    return (int) crc.getValue();
  }

  /// An entry beyond the end of the file is zeroes.
  private static ByteBuffer read(FileChannel file, long index, int entryBytes) throws IOException {
    var entry = ByteBuffer.allocate(entryBytes);
    for (int count = 0; count >= 0 && entry.hasRemaining(); ) {
      count = file.read(entry, index * entryBytes + entry.position());
    }
    return entry.clear();
  }

  private static void write(FileChannel file, long index, ByteBuffer entry) throws IOException {
    while (entry.hasRemaining()) {
      file.write(entry, index * entry.limit() + entry.position());
    }
  }
}
