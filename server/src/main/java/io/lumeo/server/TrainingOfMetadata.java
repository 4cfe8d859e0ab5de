package io.lumeo.server;

import io.lumeo.block.FileDevice;
import io.lumeo.thin.PoolFiles;
import io.lumeo.thin.Progress;
import io.lumeo.thin.Recovery;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/// The training run for the AOT cache of `pool check` and `pool dump`. They need few of the other
/// commands' classes, which would take longer than their work.
final class TrainingOfMetadata {
  /// Enough mappings for a tree that two threads read.
  private static final String DUMP =
      """
      <superblock time="0" transaction="0" data_block_size="128" nr_data_blocks="16384">
        <device dev_id="0" mapped_blocks="16000" transaction="0" creation_time="0" snap_time="0">
          <range_mapping origin_begin="0" data_begin="0" length="16000" time="0"/>
        </device>
      </superblock>
      """;

  private static final String POOL = "mapped";

  private TrainingOfMetadata() {}

  /// Makes the pool. Another JVM does, so that the classes for that stay out of the cache.
  static void prepare(Path directory) throws IOException {
    var files = PoolFiles.in(Files.createDirectory(directory.resolve(POOL)));
    FileDevice.create(files.data(), 1L << 30).close();
    try (var recovery = new Recovery(files, null, 1 << 20)) {
      recovery.restore(Files.writeString(directory.resolve("dump.xml"), DUMP), Progress.NONE);
      recovery.install(Progress.NONE);
    }
  }

  /// Gives the commands.
  ///
  /// @param arguments the directory that was prepared
  public static void main(String[] arguments) {
    var pool = Path.of(arguments[0], POOL);
    Main.main(new String[] {"pool", "dump", PoolFiles.in(pool).metadata().toString()});
    Main.main(new String[] {"pool", "check", "--dir", pool.toString()});
  }
}
