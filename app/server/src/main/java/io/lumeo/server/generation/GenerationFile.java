package io.lumeo.server.generation;

import static java.lang.foreign.MemoryLayout.PathElement.groupElement;
import static java.lang.foreign.ValueLayout.JAVA_LONG_UNALIGNED;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.TrustedDirectory;
import io.lumeo.thin.volume.PoolFiles;
import java.io.IOException;
import java.lang.foreign.MemoryLayout;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.StructLayout;
import java.lang.foreign.ValueLayout;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.NoSuchFileException;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.CRC32C;

/// The file in which a pool has the last generation of each of its recent sessions, newest first.
/// It is one sector, so overwriting it is atomic and needs no disk space.
final class GenerationFile {
  private static final ValueLayout.OfLong LONG =
      JAVA_LONG_UNALIGNED.withOrder(ByteOrder.LITTLE_ENDIAN);

  /// An unused slot has only zeroes, and so a wrong checksum.
  private static final StructLayout SLOT =
      MemoryLayout.structLayout(
          LONG.withName("session"),
          LONG.withName("number"),
          LONG.withName("final"),
          LONG.withName("checksum"));

  private static final long SESSION = SLOT.byteOffset(groupElement("session"));
  private static final long NUMBER = SLOT.byteOffset(groupElement("number"));
  private static final long FINAL = SLOT.byteOffset(groupElement("final"));
  private static final long CHECKSUM = SLOT.byteOffset(groupElement("checksum"));

  private GenerationFile() {}

  /// Reads the intact slots; none if there is no file.
  static List<PoolGeneration> read(PoolFiles files) throws IOException {
    var sector = ByteBuffer.allocate(BlockDevice.SECTOR_BYTES);
    try (var directory = TrustedDirectory.openParentOf(files.generations());
        var file = directory.openFile(nameIn(files), StandardOpenOption.READ)) {
      file.read(sector, 0);
    } catch (NoSuchFileException _) {
      return List.of();
    }
    return slotsOf(sector.array()).stream()
        .filter(slot -> slot.get(LONG, CHECKSUM) == checksum(slot))
        .map(slot ->
            new PoolGeneration(
                slot.get(LONG, SESSION), slot.get(LONG, NUMBER), slot.get(LONG, FINAL) != 0))
        .toList();
  }

  /// Creates the file, unless it exists.
  static void create(PoolFiles files) throws IOException {
    try (var directory = TrustedDirectory.openParentOf(files.generations())) {
      if (!directory.exists(nameIn(files))) {
        directory.create(nameIn(files), TrustedDirectory.READABLE).close();
        directory.chownToOwner(nameIn(files));
        directory.flush();
      }
    }
  }

  /// Durably stores as many of the newest sessions as fit.
  static void write(PoolFiles files, PoolGeneration current, List<PoolGeneration> earlier)
      throws IOException {
    var sector = new byte[BlockDevice.SECTOR_BYTES];
    var slots = slotsOf(sector);
    for (int i = 0; i < slots.size() && i <= earlier.size(); i++) {
      var generation = i == 0 ? current : earlier.get(i - 1);
      var slot = slots.get(i);
      slot.set(LONG, SESSION, generation.session());
      slot.set(LONG, NUMBER, generation.number());
      slot.set(LONG, FINAL, generation.isFinal() ? 1 : 0);
      slot.set(LONG, CHECKSUM, checksum(slot));
    }
    try (var directory = TrustedDirectory.openParentOf(files.generations());
        var file = directory.openFile(nameIn(files), StandardOpenOption.WRITE)) {
      for (var rest = ByteBuffer.wrap(sector); rest.hasRemaining(); ) {
        file.write(rest, rest.position());
      }
      file.force(false);
    }
  }

  private static List<MemorySegment> slotsOf(byte[] sector) {
    var slots = new ArrayList<MemorySegment>();
    for (long at = 0; at < sector.length; at += SLOT.byteSize()) {
      slots.add(MemorySegment.ofArray(sector).asSlice(at, SLOT.byteSize()));
    }
    return slots;
  }

  private static long checksum(MemorySegment slot) {
    var crc = new CRC32C();
    crc.update(slot.asSlice(0, CHECKSUM).asByteBuffer());
    return crc.getValue();
  }

  private static String nameIn(PoolFiles files) {
    return String.valueOf(files.generations().getFileName());
  }
}
