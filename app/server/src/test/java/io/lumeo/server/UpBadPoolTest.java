package io.lumeo.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cli.CliConsole;
import io.lumeo.cli.LumeoCommand;
import io.lumeo.service.environment.ProcessEnvironment;
import io.lumeo.testing.MetadataFileCorruptor;
import io.lumeo.thin.PoolOptions;
import io.lumeo.thin.volume.PoolFiles;
import io.lumeo.thin.volume.ThinVolumeManager;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.RandomAccessFile;
import java.io.Reader;
import java.io.StringWriter;
import java.lang.foreign.Arena;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests `lumeo up` on invalid pool files: it prints a one-line error, exits with the documented
/// code and leaves all files, including the catalog, unchanged.
class UpBadPoolTest {
  private static final int MIB = 1 << 20;

  @TempDir Path directory;

  private PoolFiles files;
  private MetadataFileCorruptor metadata;

  @BeforeEach
  void makeAPool() throws IOException {
    files = PoolFiles.in(directory);
    metadata = new MetadataFileCorruptor(files.metadata());
    var format = new ThinVolumeManager.FormatOptions(64 << 10, 8L * MIB, 0, PoolOptions.DEFAULT);
    try (var volumes = ThinVolumeManager.create(files, format)) {
      volumes.createVolume("v", 1L << 30, Set.of("kept"), null, null);
      try (var device = volumes.open("v");
          var arena = Arena.ofConfined()) {
        device.write(0, arena.allocate(65536).fill((byte) 7));
        device.flush();
      }
    }
  }

  private void refused(int exitCode, String message) throws IOException {
    var before = onDisk();
    var out = new StringWriter();
    var err = new StringWriter();
    var console =
        new CliConsole(
            new BufferedReader(Reader.nullReader()),
            new PrintWriter(out),
            new PrintWriter(err),
            () -> false,
            "lumeo");
    String[] words = {"up", directory.toString(), "--nbd", "unix", "--rest", "0"};

    int ended =
        LumeoCommand.commandLine(
                console,
                Main.entries(ProcessEnvironment.real(), console, new GracefulShutdownHook()),
                words)
            .execute(words);

    assertThat(err.toString()).startsWith("lumeo: ").contains(message).hasLineCount(1);
    assertThat(out.toString()).isEmpty();
    assertThat(ended).isEqualTo(exitCode);
    assertThat(onDisk()).isEqualTo(before);
  }

  private Map<String, String> onDisk() throws IOException {
    var content = new TreeMap<String, String>();
    try (var all = Files.walk(directory)) {
      for (var file : all.filter(Files::isRegularFile).toList()) {
        content.put(
            String.valueOf(file.getFileName()), HexFormat.of().formatHex(Files.readAllBytes(file)));
      }
    }
    return content;
  }

  private static void truncate(Path file, long bytes) throws IOException {
    try (var open = new RandomAccessFile(file.toFile(), "rw")) {
      open.setLength(bytes);
    }
  }

  @Test
  void noPoolIsCreatedInClusterDirectory() throws IOException {
    directory = directory.resolve("cluster");
    Files.createFile(Files.createDirectories(directory.resolve("admin")).resolve("masters"));
    refused(2, "is a cluster directory");
  }

  @Test
  void versionsOneAndThreeAreRefused() throws IOException {
    for (int version : new int[] {1, 3}) {
      metadata.setInSuperblock(MetadataFileCorruptor.VERSION, version);
      refused(13, "version " + version);
    }
  }

  @Test
  void anUnknownIncompatibleFeatureIsRefused() throws IOException {
    metadata.setInSuperblock(MetadataFileCorruptor.INCOMPATIBLE_FEATURES, 0x80);
    refused(13, "feature");
  }

  @Test
  void aDamagedSuperblockIsRefused() throws IOException {
    metadata.damage(100);
    refused(14, "checksum");
  }

  @Test
  void aForeignFileIsRefused() throws IOException {
    var noise = new byte[MIB];
    new Random(1).nextBytes(noise);
    Files.write(files.metadata(), noise);
    refused(14, "not thin-pool metadata");
  }

  @Test
  void anEmptyFileIsRefused() throws IOException {
    truncate(files.metadata(), 0);
    refused(14, "(0 bytes) is too small for a superblock");
  }

  @Test
  void truncatedMetadataAreRefused() throws IOException {
    truncate(files.metadata(), 64 << 10);
    refused(14, "the metadata device is truncated: it has 16 blocks");
  }

  @Test
  void shortDataAreRefused() throws IOException {
    truncate(files.data(), MIB);
    refused(14, "the data device has 1048576 bytes but the pool needs 8388608");
  }

  @Test
  void aMissingFileIsNamed() throws IOException {
    Files.delete(files.data());
    refused(3, files.data().toString());
  }

  @Test
  void dataWithoutMetadataAreNoReasonForANewPool() throws IOException {
    Files.delete(files.metadata());
    refused(3, files.metadata().toString());
  }
}
