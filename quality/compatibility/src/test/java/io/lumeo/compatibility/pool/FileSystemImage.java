package io.lumeo.compatibility.pool;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.block.FileDevice;
import io.lumeo.compatibility.DeviceContents;
import io.lumeo.testing.ExternalTool;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;

/// An ext4 file system in a file of the host, filled and read without being mounted.
public final class FileSystemImage {
  private FileSystemImage() {}

  /// Fills a directory with files of many sizes.
  public static void fill(Path directory, Random random, int fileCount) throws IOException {
    for (int i = 0; i < fileCount; i++) {
      var parent = Files.createDirectories(directory.resolve("d" + i % 7));
      Files.write(parent.resolve("f" + i), DeviceContents.random(random, random.nextInt(300_000)));
    }
  }

  /// Creates a file system of the given size from the directory `content`.
  static Path make(Path image, long sizeBytes, Path content) throws IOException {
    FileDevice.create(image, sizeBytes).close();
    ExternalTool.named("mkfs.ext4").run("-q", "-d", content, image).expectSuccess();
    return image;
  }

  /// Asserts that the file system is consistent and contains exactly the files in `expected`.
  public static void expectFiles(Path image, Path expected, Path scratch) throws IOException {
    ExternalTool.named("e2fsck").run("-f", "-n", image).expectSuccess();
    Files.createDirectory(scratch);
    ExternalTool.named("debugfs").run("-R", "rdump / " + scratch, image).expectSuccess();
    assertThat(digests(scratch)).isEqualTo(digests(expected));
  }

  private static Map<String, Long> digests(Path directory) throws IOException {
    var found = new TreeMap<String, Long>();
    try (var files = Files.walk(directory)) {
      for (var file : files.filter(Files::isRegularFile).toList()) {
        try (var device = FileDevice.open(file, FileDevice.AccessMode.READ_ONLY)) {
          found.put(directory.relativize(file).toString(), DeviceContents.crc32c(device));
        }
      }
    }
    return found;
  }
}
