package io.lumeo.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cli.CommandLineFixture.Outcome;
import io.lumeo.thin.volume.PoolFiles;
import io.lumeo.thin.volume.ThinVolumeManager;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests invalid pool files: each command prints a one-line error, sets the exit code and changes
/// nothing.
class BadPoolTest {
  private static final int VERSION_OFFSET = 40;
  private static final int INCOMPAT_OFFSET = 360;
  private static final int SUPERBLOCK_SALT = 160774;

  @TempDir Path directory;

  private CommandLineFixture lumeo;
  private Path metadata;
  private Path data;

  @BeforeEach
  void makeAPool() {
    lumeo = new CommandLineFixture(directory);
    metadata = directory.resolve("pool.meta");
    data = directory.resolve("pool.data");
    assertThat(lumeo.run("pool", "create", "--data-size", "64M").exitCode()).isZero();
    assertThat(lumeo.run("volume", "create", "v", "1G").exitCode()).isZero();
  }

  @Test
  void aFileIsNoPoolsDirectory() {
    for (var command : new String[] {"volume list", "volume create w 1G", "pool show"}) {
      assertRefused(
          2,
          metadata + " is not a directory; specify a pool's directory",
          new CommandLineFixture(metadata).run(command.split(" ")));
    }
  }

  private void refused(int exitCode, String message) throws IOException {
    var before = onDisk(directory);
    for (var command : new String[] {"volume list", "volume create w 1G", "pool show"}) {
      assertRefused(exitCode, message, lumeo.run(command.split(" ")));
    }
    assertThat(onDisk(directory)).isEqualTo(before);
  }

  private static void assertRefused(int exitCode, String message, Outcome outcome) {
    assertThat(outcome.err()).startsWith("lumeo: ").contains(message);
    assertThat(outcome.err().lines()).hasSize(1);
    assertThat(outcome.exitCode()).isEqualTo(exitCode);
  }

  /// Returns the contents of every file, including the catalog.
  private static Map<String, String> onDisk(Path directory) throws IOException {
    var content = new TreeMap<String, String>();
    try (var all = Files.list(directory)) {
      for (var file : all.filter(Files::isRegularFile).toList()) {
        content.put(String.valueOf(file.getFileName()), Long.toHexString(checksum(file)));
      }
    }
    return content;
  }

  private static long checksum(Path file) throws IOException {
    var checksum = new CRC32C();
    checksum.update(Files.readAllBytes(file));
    return checksum.getValue();
  }

  /// Modifies the superblock and recomputes its checksum.
  private void rewrite(int offset, int value) throws IOException {
    try (var file = new RandomAccessFile(metadata.toFile(), "rw")) {
      var block = new byte[4096];
      file.readFully(block);
      var buffer = ByteBuffer.wrap(block).order(ByteOrder.LITTLE_ENDIAN).putInt(offset, value);
      var checksum = new CRC32C();
      checksum.update(block, 4, block.length - 4);
      // The kernel's CRC-32C begins with all ones and does not invert the result.
      buffer.putInt(0, ~(int) checksum.getValue() ^ SUPERBLOCK_SALT);
      file.seek(0);
      file.write(block);
    }
  }

  private static void truncate(Path file, long bytes) throws IOException {
    try (var open = new RandomAccessFile(file.toFile(), "rw")) {
      open.setLength(bytes);
    }
  }

  @Test
  void theChecksumHereIsTheKernels() throws IOException {
    rewrite(VERSION_OFFSET, 2);

    assertThat(lumeo.run("volume", "list").exitCode()).isZero();
  }

  @Test
  void versionsOneAndThreeAreRefused() throws IOException {
    for (int version : new int[] {1, 3}) {
      rewrite(VERSION_OFFSET, version);
      refused(13, "version " + version);
    }
  }

  @Test
  void anUnknownIncompatibleFeatureIsRefused() throws IOException {
    rewrite(INCOMPAT_OFFSET, 0x80);
    refused(13, "feature");
  }

  @Test
  void aDamagedSuperblockIsRefused() throws IOException {
    try (var file = new RandomAccessFile(metadata.toFile(), "rw")) {
      file.seek(100);
      file.write(0xff);
    }
    refused(14, "checksum");
    assertRefused(14, "checksum", lumeo.run("pool", "dump"));
  }

  @Test
  void aForeignFileIsRefused() throws IOException {
    var noise = new byte[1 << 20];
    new Random(1).nextBytes(noise);
    Files.write(metadata, noise);
    refused(14, "not thin-pool metadata");
  }

  @Test
  void anEmptyFileIsRefused() throws IOException {
    truncate(metadata, 0);
    refused(14, "(0 bytes) is too small for a superblock");
  }

  @Test
  void aTruncatedMetadataFileIsRefused() throws IOException {
    truncate(metadata, 1 << 20);
    refused(14, "the metadata device is truncated: it has 256 blocks");
  }

  @Test
  void aShortDataFileIsRefused() throws IOException {
    truncate(data, 1 << 20);
    refused(14, "the data device has 1048576 bytes but the pool needs 67108864");
  }

  @Test
  void aMissingFileIsNamed() throws IOException {
    Files.delete(data);
    refused(3, data.toString());
    Files.delete(metadata);
    refused(3, "no pool found in " + directory);
  }

  @Test
  void secondOpenReportsCurrentHolder() throws IOException {
    try (var _ = ThinVolumeManager.open(PoolFiles.in(directory), null)) {
      var before = onDisk(directory);
      assertRefused(
          7,
          "pool.meta is in use by this process (" + ProcessHandle.current().pid(),
          lumeo.run("volume", "create", "w", "1G"));
      assertThat(onDisk(directory)).isEqualTo(before);
      assertRefused(7, "pool.meta is in use", lumeo.run("pool", "check"));
      assertRefused(7, "pool.meta is in use", lumeo.run("pool", "dump"));
    }
  }

  @Test
  void invalidBlockSizesCreateNoPool(@TempDir Path other) {
    var there = new CommandLineFixture(other);
    for (var size : new String[] {"32K", "96K", "65537", "2G", "0"}) {
      assertRefused(
          2, "block", there.run("pool", "create", "--data-size", "64M", "--block-size", size));
    }
    assertThat(other).isEmptyDirectory();
  }

  @Test
  void tooSmallSizeCreatesNoPool(@TempDir Path other) {
    var there = new CommandLineFixture(other);
    assertRefused(2, "is smaller than one block", there.run("pool", "create", "--data-size", "1K"));
    assertRefused(
        2, "metadata", there.run("pool", "create", "--data-size", "64M", "--meta-size", "4K"));
    assertThat(other).isEmptyDirectory();
  }
}
