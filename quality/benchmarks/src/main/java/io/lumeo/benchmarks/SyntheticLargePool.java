package io.lumeo.benchmarks;

import io.lumeo.block.BlockDevice;
import io.lumeo.thin.volume.PoolFiles;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;

/// Quickly creates a pool of any size with one fully mapped thin device. `thin_restore` generates
/// the metadata from a short XML document, and the data file is sparse.
final class SyntheticLargePool {
  static final String VOLUME = "thin-0";

  private static final int BLOCK_BYTES = 64 << 10;

  private SyntheticLargePool() {}

  /// Creates the pool in `directory`, with as much free space as mapped space.
  static PoolFiles create(Path directory, long mappedBytes)
      throws IOException, InterruptedException {
    var files = PoolFiles.in(Files.createDirectories(directory));
    var mapped = mappedBytes / BLOCK_BYTES;
    var xml = directory.resolve("metadata.xml");
    Files.writeString(
        xml,
        """
        <superblock uuid="" time="0" transaction="0" version="2" data_block_size="%d" nr_data_blocks="%d">
          <device dev_id="0" mapped_blocks="%d" transaction="0" creation_time="0" snap_time="0">
            <range_mapping origin_begin="0" data_begin="0" length="%d" time="0"/>
          </device>
        </superblock>
        """
            .formatted(BLOCK_BYTES / BlockDevice.SECTOR_BYTES, 2 * mapped, mapped, mapped));
    sparse(files.metadata(), metadataBytes(mapped));
    sparse(files.data(), 2 * mappedBytes);
    BenchmarkSubprocess.run(
        "thin_restore", "-i", xml.toString(), "-o", files.metadata().toString());
    Files.delete(xml);
    return files;
  }

  /// 48 bytes per mapping, as the kernel's documentation advises, plus headroom.
  private static long metadataBytes(long mappedBlocks) {
    return mappedBlocks * 48 + (512L << 20) & -4096;
  }

  private static void sparse(Path path, long sizeBytes) throws IOException {
    try (var file = new RandomAccessFile(path.toFile(), "rw")) {
      file.setLength(sizeBytes);
    }
  }
}
