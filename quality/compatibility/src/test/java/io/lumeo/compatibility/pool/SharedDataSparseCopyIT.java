package io.lumeo.compatibility.pool;

import io.lumeo.block.FileDevice;
import io.lumeo.compatibility.DeviceContents;
import io.lumeo.compatibility.QemuStorageDaemon;
import io.lumeo.compatibility.ServedVolumes;
import io.lumeo.testing.ExternalTool;
import io.lumeo.testing.TmpfsTempDirFactory;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/// Tests every QEMU and libnbd copy method that uses block status, on exports with shared data.
/// `qemu-img compare` trusts the same status, so results are compared byte by byte with the written
/// data instead.
@Tag("thin")
@Tag("nbd")
public class SharedDataSparseCopyIT {
  private static final int KIB = 1 << 10;
  private static final int MIB = 1 << 20;
  private static final int SIZE = 4 * MIB;

  @TempDir(factory = TmpfsTempDirFactory.class)
  Path directory;

  private final SoftAssertions softly = new SoftAssertions();

  /// The expected contents of each export.
  private final Map<String, byte[]> contents = new TreeMap<>();

  /// Returns the system under test.
  public ServedVolumes serveIn(Path dir) throws IOException {
    return ServedPool.in(dir);
  }

  @Test
  void ofAVolumeASnapshotAndACloneBeforeAndAfterWrites() throws IOException {
    try (var served = serveIn(directory);
        var qemu = new QemuStorageDaemon(directory)) {
      share(served);
      for (var name : contents.keySet()) {
        new Source(served, qemu, name, "before writes").copyInEveryWay();
      }
      new Source(served, qemu, "volume", "being written").commitInto(900 * KIB);
      new Source(served, qemu, "clone", "being written").commitInto(2900 * KIB);
      for (var name : contents.keySet()) {
        new Source(served, qemu, name, "after writes").copyInEveryWay();
      }
    }
    softly.assertAll();
  }

  /// Two MiB of data between two holes, which all three have in common.
  private void share(ServedVolumes served) throws IOException {
    byte[] content = new byte[SIZE];
    System.arraycopy(DeviceContents.random(new Random(17), 2 * MIB), 0, content, MIB, 2 * MIB);
    served.createVolume("volume", SIZE);
    try (var volume = served.connect("volume")) {
      volume.write(MIB, MemorySegment.ofArray(content).asSlice(MIB, 2 * MIB));
    }
    served.createSnapshot("snapshot", "volume");
    served.createClone("clone", "snapshot");
    contents.putAll(Map.of("volume", content, "snapshot", content, "clone", content));
  }

  /// One export at one moment.
  private final class Source {
    private final ServedVolumes served;
    private final QemuStorageDaemon qemu;
    private final String name;
    private final String moment;
    private final String uri;
    private final byte[] content;

    Source(ServedVolumes served, QemuStorageDaemon qemu, String name, String moment) {
      this.served = served;
      this.qemu = qemu;
      this.name = name;
      this.moment = moment;
      this.uri = served.uri(name);
      this.content = contents.get(name);
    }

    void copyInEveryWay() throws IOException {
      copyByJob("blockdev-mirror");
      copyByJob("blockdev-backup");
      stream();
      commitAbove();
      rebase();
      measure();
      map();
      compare();
      convert();
      nbdcopy();
    }

    /// Writes to the export by committing an overlay to it.
    void commitInto(int offset) throws IOException {
      var overlay = overlay("top", "raw", uri);
      byte[] written = write(overlay, offset);
      qemu.open("base", export());
      qemu.open("top", file("qcow2", overlay) + ", 'backing': 'base'");
      qemu.runJob("block-commit", "'device': 'top'");
      qemu.release("top");
      qemu.release("base");
      expect("block-commit", read("raw", uri), written);
      contents.put(name, written);
    }

    private void copyByJob(String job) throws IOException {
      var copy = emptyFile();
      qemu.open("source", export());
      qemu.open("copy", file("raw", copy));
      qemu.runJob(job, "'device': 'source', 'target': 'copy', 'sync': 'full'");
      qemu.release("copy");
      qemu.release("source");
      expect(job, Files.readAllBytes(copy), content);
    }

    private void stream() throws IOException {
      var overlay = overlay("top", "raw", uri);
      qemu.open("top", file("qcow2", overlay));
      qemu.runJob("block-stream", "'device': 'top'");
      qemu.release("top");
      expect("block-stream", read("qcow2", overlay), content);
    }

    /// The export is the base of the chain and stays as it is, so it may be a snapshot.
    private void commitAbove() throws IOException {
      var middle = overlay("middle", "raw", uri);
      var top = overlay("top", "qcow2", middle);
      byte[] written = write(top, 1500 * KIB);
      qemuImg("commit", "-f", "qcow2", top);
      expect("commit", read("qcow2", middle), written);
    }

    private void rebase() throws IOException {
      var overlay = overlay("top", "raw", uri);
      qemuImg("rebase", "-f", "qcow2", "-b", "", overlay);
      expect("rebase", read("qcow2", overlay), content);
    }

    private void measure() throws IOException {
      var measured = json("measure", "--output=json", "-f", "raw", "-O", "qcow2", uri);
      long overheadBytes = measured.get("fully-allocated").asLong() - SIZE;
      softly
          .assertThat(measured.get("required").asLong() - overheadBytes)
          .as(about("measure"))
          .isEqualTo(served.mappedBytes(name));
    }

    /// Copies only the ranges mapped as data, as a backup program does.
    private void map() {
      byte[] copy = new byte[SIZE];
      for (var extent : json("map", "--output=json", "-f", "raw", uri)) {
        if (extent.get("data").asBoolean()) {
          int start = extent.get("start").asInt();
          System.arraycopy(content, start, copy, start, extent.get("length").asInt());
        }
      }
      expect("map", copy, content);
    }

    private void compare() throws IOException {
      var copy = Files.write(emptyFile(), content);
      softly.assertThat(compareWith(copy)).as(about("compare with a whole copy")).isZero();
      try (var file = FileDevice.open(copy, FileDevice.AccessMode.READ_WRITE)) {
        file.write(2 * MIB, MemorySegment.ofArray(new byte[64 * KIB]));
      }
      softly.assertThat(compareWith(copy)).as(about("compare with a block lost")).isOne();
    }

    private int compareWith(Path copy) {
      return ExternalTool.named("qemu-img")
          .run("compare", "-f", "raw", "-F", "raw", uri, copy)
          .exit();
    }

    private void convert() throws IOException {
      var copy = emptyFile();
      qemuImg("convert", "-f", "raw", "-O", "raw", uri, copy);
      expect("convert", Files.readAllBytes(copy), content);
    }

    private void nbdcopy() throws IOException {
      var copy = emptyFile();
      ExternalTool.named("nbdcopy").run(uri, copy).expectSuccess();
      expect("nbdcopy", Files.readAllBytes(copy), content);
    }

    /// Writes data and zeroes to partial overlay clusters, which QEMU completes from the export.
    /// Returns the expected contents.
    private byte[] write(Path overlay, int offset) {
      ExternalTool.named("qemu-io")
          .run("-c", "write -P 7 %d 300k".formatted(offset), "-c", "write -z 2500k 8k", overlay)
          .expectSuccess();
      byte[] written = content.clone();
      Arrays.fill(written, offset, offset + 300 * KIB, (byte) 7);
      Arrays.fill(written, 2500 * KIB, 2508 * KIB, (byte) 0);
      return written;
    }

    private String export() {
      return """
      'driver': 'raw', 'read-only': %b, 'file':
        {'driver': 'nbd', 'export': '%s', 'server': {'type': 'unix', 'path': '%s'}}
      """
          .formatted(name.equals("snapshot"), name, served.socket());
    }

    private void expect(String way, byte[] found, byte[] expected) {
      softly
          .assertThat(Arrays.mismatch(found, expected))
          .as(about(way) + ", the first wrong byte")
          .isEqualTo(-1);
    }

    private String about(String way) {
      return "%s: the %s %s".formatted(way, name, moment);
    }
  }

  private Path overlay(String name, String backingFormat, Object backing) {
    var overlay = directory.resolve(name + ".qcow2");
    qemuImg("create", "-f", "qcow2", "-F", backingFormat, "-b", backing, overlay);
    return overlay;
  }

  /// Reads a whole image with `qemu-img dd`, which does not query block status.
  private byte[] read(String format, Object image) throws IOException {
    var copy = emptyFile();
    qemuImg("dd", "-f", format, "-O", "raw", "bs=1M", "if=" + image, "of=" + copy);
    return Files.readAllBytes(copy);
  }

  private Path emptyFile() throws IOException {
    var file = directory.resolve("copy.raw");
    Files.deleteIfExists(file);
    FileDevice.create(file, SIZE).close();
    return file;
  }

  private static String file(String format, Path path) {
    return "'driver': '%s', 'file': {'driver': 'file', 'filename': '%s'}".formatted(format, path);
  }

  private static JsonNode json(Object... arguments) {
    return JsonMapper.shared().readTree(qemuImg(arguments));
  }

  private static String qemuImg(Object... arguments) {
    return ExternalTool.named("qemu-img").run(arguments).expectSuccess().stdout();
  }
}
