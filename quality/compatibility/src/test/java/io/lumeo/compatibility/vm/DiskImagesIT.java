package io.lumeo.compatibility.vm;

import static java.nio.file.StandardOpenOption.WRITE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.lumeo.compatibility.HostShell;
import io.lumeo.compatibility.LumeoUpProcess;
import io.lumeo.compatibility.lvm.LvmGuest;
import io.lumeo.server.InProcessCli;
import io.lumeo.testing.ExternalTool;
import io.lumeo.testing.Nightly;
import io.lumeo.testing.RepositoryPaths;
import io.lumeo.testing.rig.CephTestCluster;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executors;
import java.util.stream.Collectors;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.json.JsonMapper;

/// Imports and exports images with the real `qemu-img`, on a pool that is not served.
@Tag("service")
@Tag("cli")
class DiskImagesIT {
  private static final long MIB = 1 << 20;

  @TempDir Path directory;

  @BeforeEach
  void createPool() {
    lumeo("pool", "create", "--data-size", "64M").expectSuccess();
  }

  @ParameterizedTest
  @ValueSource(strings = {"raw", "qcow2"})
  void roundTripKeepsContentAndHoles(String format) {
    var image = create("a:b,c." + format, format, "10G", "-P 1 0 4k", "-P 2 5G 5M", "-P 0 9G 8M");
    lumeo("volume", "import", "disk", image, "--dry-run").expectExit(10);
    lumeo("volume", "import", "disk", image).expectSuccess();

    var copy = directory.resolve("copy." + format);
    var export = lumeo("volume", "export", "disk", copy, "--output", "json").expectSuccess();
    assertThat(JsonMapper.shared().readTree(export.stdout()).path("dataBytes").asLong())
        .isBetween(5 * MIB, 6 * MIB);
    qemuImg("compare", "-f", format, "-F", format, image, copy);
    var used = ExternalTool.named("stat").run("--format=%b", copy).stdout().strip();
    assertThat(Long.parseLong(used) * 512).isLessThan(6 * MIB);
    assertThat(listing()).contains("disk").doesNotContain("import-", "export-");

    assertFails("already exists", "volume", "export", "disk", copy);
    assertFails("already exists", "volume", "import", "disk", image);
  }

  @ParameterizedTest
  @ValueSource(strings = {"import", "export"})
  void killedServerIsReportedWithTheNameOfTheVolume(String verb) throws Exception {
    var image = create("disk.raw", "raw", "512M", "-P 1 0 512M");
    lumeo("pool", "extend", "--data", "1G").expectSuccess();
    if (verb.equals("export")) {
      lumeo("volume", "import", "disk", image).expectSuccess();
      Files.delete(image);
    }
    try (var server = LumeoUpProcess.in(directory.resolve("pool"));
        var commands = Executors.newSingleThreadExecutor()) {
      var transfer = commands.submit(() -> server.run("volume", verb, "disk", image));
      // The command has connected by the time it starts the conversion.
      await().pollInterval(Duration.ofMillis(5)).until(() -> transfer.isDone() || isConverting());

      server.kill();

      assertThat(transfer.get().stderr())
          .contains("could not %s 'disk'".formatted(verb), "then %s again".formatted(verb))
          .doesNotContain(verb + "-", "NBD");
    }
  }

  /// Other tests run `qemu-img` at the same time, and its arguments do not name the directory.
  private boolean isConverting() {
    return ProcessHandle.current()
        .descendants()
        .filter(child -> child.info().commandLine().orElse("").contains("qemu-img convert"))
        .map(child -> ExternalTool.named("ls").run("-l", "/proc/" + child.pid() + "/fd"))
        .anyMatch(openFiles -> openFiles.stdout().contains(directory.getFileName() + "/"));
  }

  @Test
  void anExportNamesTheDamageThatItFinds() throws IOException {
    lumeo("volume", "import", "disk", create("disk.raw", "raw", "8M", "-P 1 4M 4M"))
        .expectSuccess();
    try (var data = FileChannel.open(directory.resolve("pool/pool.data"), WRITE)) {
      data.write(ByteBuffer.wrap(new byte[] {2}), MIB);
    }

    assertFails("5242880", "volume", "export", "disk", directory.resolve("copy.raw"));
  }

  @Test
  void imagesThatReferToOtherFilesAreRefused() throws IOException {
    var secret = Files.writeString(directory.resolve("secret"), "password".repeat(512));
    var backed = directory.resolve("backed.qcow2");
    var external = directory.resolve("external.qcow2");
    qemuImg("create", "-f", "qcow2", "-b", secret, "-F", "raw", backed);
    qemuImg(
        "create", "-f", "qcow2", "-o", "data_file=" + directory.resolve("data"), external, "1M");
    assertFails("has a backing file or an external", "volume", "import", "disk", backed);
    assertFails("has a backing file or an external", "volume", "import", "disk", external);
    assertFails("has no qcow2 header", "volume", "import", "disk", secret, "--format", "qcow2");
    assertFails("--format raw", "volume", "import", "disk", secret);

    // A guest has written that header to its raw disk.
    var disguised = Files.copy(backed, directory.resolve("disguised.raw"));
    assertFails(
        "is a qcow2 image; import it with --format qcow2", "volume", "import", "disk", disguised);
    lumeo("volume", "import", "disk", disguised, "--verbatim").expectSuccess();
    var copy = directory.resolve("copy.raw");
    lumeo("volume", "export", "disk", copy).expectSuccess();
    qemuImg("compare", "-f", "raw", "-F", "raw", disguised, copy);
  }

  @ParameterizedTest
  @CsvSource({
    "vmdk, vmdk, subformat=monolithicSparse",
    "vmdk, vmdk, subformat=streamOptimized",
    "vdi, vdi, static=off",
    "vhd, vpc, 'subformat=dynamic,force_size=on'",
    "vhd, vpc, 'subformat=fixed,force_size=on'",
    "vhdx, vhdx, block_size=1M"
  })
  void containerIsImportedAsItsDisk(String extension, String driver, String options) {
    var raw = create("disk.raw", "raw", "4M", "-P 1 0 4k", "-P 2 3M 5k");
    var image = directory.resolve("vm." + extension);
    qemuImg("convert", "-f", "raw", "-O", driver, "-o", options, raw, image);

    assertFails("--format " + extension, "volume", "import", "disk", image, "--format", "raw");
    assertFails("must be a raw disk", "volume", "create", "disk", "4M", "--external-origin", image);
    lumeo("volume", "import", "disk", image).expectSuccess();

    var copy = directory.resolve("copy.raw");
    lumeo("volume", "export", "disk", copy).expectSuccess();
    assertThat(copy).hasSameBinaryContentAs(raw);
  }

  @Test
  void pipesAreImportedWithTheirHoles() {
    var raw = create("disk.raw", "raw", "200M", "-P 1 0 4k", "-P 2 4095k 5k", "-P 3 204799k 1k");
    var vmdk = directory.resolve("disk.vmdk");
    qemuImg("convert", "-O", "vmdk", "-o", "subformat=streamOptimized", raw, vmdk);

    shell("cat disk.raw | lumeo volume import sized - --size 200M").expectSuccess();
    shell("lumeo volume import spooled <(cat disk.raw)").expectSuccess();
    shell("cat disk.vmdk | lumeo volume import container -").expectSuccess();

    for (var name : List.of("sized", "spooled", "container")) {
      var copy = directory.resolve(name + ".raw");
      lumeo("volume", "export", name, copy).expectSuccess();
      assertThat(copy).hasSize(200 * MIB);
      qemuImg("compare", "-f", "raw", "-F", "raw", raw, copy);
    }
    assertThat(directory.resolve("spool")).isEmptyDirectory();
  }

  @Test
  void badPipesCreateNothing() throws IOException {
    var raw = create("disk.raw", "raw", "2M", "-P 1 0 2M");
    qemuImg("create", "-f", "qcow2", "-b", raw, "-F", "raw", directory.resolve("backed.qcow2"));

    Map.of(
            "head -c 1M disk.raw | lumeo volume import bad - --size 2M", "ended after 1048576 of",
            "cat disk.raw | lumeo volume import bad - --size 1M", "has more than",
            "gzip <disk.raw | lumeo volume import bad -", "standard input is a gzip file",
            "cat backed.qcow2 | lumeo volume import bad -", "has a backing file",
            "true | lumeo volume import bad -", "is empty")
        .forEach((command, error) -> assertThat(shell(command).stderr()).contains(error));
    assertThat(listing()).doesNotContain("bad");
  }

  @Test
  void aBlockDeviceIsImportedUnlessItIsMounted() throws IOException {
    var raw = create("disk.raw", "raw", "8M");
    ExternalTool.named("mkfs.ext4").run("-q", raw).expectSuccess();
    var device = ExternalTool.named("losetup").run("--find", "--show", raw).stdout().strip();
    try {
      var mountPoint = Files.createDirectory(directory.resolve("mnt"));
      ExternalTool.named("mount").run(device, mountPoint).expectSuccess();
      try {
        assertFails("mounted", "volume", "import", "disk", device);
      } finally {
        ExternalTool.named("umount").run(mountPoint).expectSuccess();
      }
      var link = Files.createSymbolicLink(directory.resolve("link"), Path.of(device));
      lumeo("volume", "import", "disk", link).expectSuccess();

      ExternalTool.named("chown").run("--no-dereference", "nobody", link).expectSuccess();
      assertFails("refusing to follow", "volume", "import", "other", link);
    } finally {
      ExternalTool.named("losetup").run("--detach", device).expectSuccess();
    }
    var copy = directory.resolve("copy.raw");
    lumeo("volume", "export", "disk", copy).expectSuccess();
    assertThat(copy).hasSameBinaryContentAs(raw);
  }

  @Test
  void partsOfADiskAndArchivesAreRefused() throws IOException {
    var parent = create("parent.vmdk", "vmdk", "1M", "-P 1 0 4k");
    var child = directory.resolve("child.vmdk");
    qemuImg("create", "-f", "vmdk", "-b", parent, "-F", "vmdk", child);
    assertFails("has a parent", "volume", "import", "disk", child);

    var split = directory.resolve("split.vmdk");
    qemuImg("create", "-f", "vmdk", "-o", "subformat=twoGbMaxExtentSparse", split, "3G");
    assertFails("is a VMDK descriptor", "volume", "import", "disk", split);
    assertFails(
        "one file of several", "volume", "import", "disk", directory.resolve("split-s001.vmdk"));

    var compressed = directory.resolve("compressed.raw");
    try (var out = new GZIPOutputStream(Files.newOutputStream(compressed))) {
      out.write(new byte[1 << 20]);
    }
    assertFails("is a gzip file", "volume", "import", "disk", compressed);
  }

  @Test
  void internalSnapshotsAreLeftOutOnlyOnRequest() {
    var image = create("disk.qcow2", "qcow2", "1M", "-P 1 0 4k");
    qemuImg("snapshot", "-c", "monday", image);

    assertFails("has 1 internal snapshot", "volume", "import", "disk", image);
    lumeo("volume", "import", "disk", image, "--discard-snapshots").expectSuccess();
  }

  @Test
  void cloudImagesAreRecognizedByTheirHeader() throws IOException {
    var disk = new byte[1 << 20];
    var raw = Files.write(directory.resolve("raw.img"), disk);
    assertFails("--format raw", "volume", "import", "disk", raw);
    ByteBuffer.wrap(disk).putShort(510, (short) 0x55aa);
    Files.write(raw, disk);
    var qcow2 = directory.resolve("cloud.img");
    qemuImg("convert", "-f", "raw", "-O", "qcow2", raw, qcow2);
    for (var image : List.of(raw, qcow2)) {
      var copy = directory.resolve(image.getFileName() + ".raw");
      lumeo("volume", "import", image.getFileName(), image).expectSuccess();
      lumeo("volume", "export", image.getFileName(), copy).expectSuccess();
      assertThat(copy).hasSameBinaryContentAs(raw);
    }
    var backed = directory.resolve("backed.img");
    qemuImg("create", "-f", "qcow2", "-b", raw, "-F", "raw", backed);
    assertFails("has a backing file or an external", "volume", "import", "disk", backed);
  }

  @Test
  void anotherUsersLinksAreNotFollowed() throws IOException {
    var secret = Files.writeString(directory.resolve("secret"), "password");
    var toFile = Files.createSymbolicLink(directory.resolve("disk.raw"), secret);
    lumeo("volume", "import", "own", toFile).expectSuccess();

    var toDirectory = Files.createSymbolicLink(directory.resolve("out"), directory);
    for (var link : List.of(toFile, toDirectory)) {
      Files.setAttribute(link, "unix:uid", 54321, LinkOption.NOFOLLOW_LINKS);
    }
    assertFails("refusing to follow", "volume", "import", "disk", toFile);
    assertFails("refusing to follow", "volume", "export", "own", toDirectory.resolve("copy.raw"));
  }

  @Test
  void failedImportLeavesNothing() throws IOException {
    var large = create("large.qcow2", "qcow2", "1G", "-P 1 0 100M");
    assertFails("more is needed", "volume", "import", "disk", large);

    var damaged = create("damaged.qcow2", "qcow2", "1G", "-P 1 0 1M");
    // The second entry of its L1 table now points to an unaligned L2 table.
    ExternalTool.named("qemu-io")
        .run("-f", "raw", "-c", "write -P 2 196622 2", damaged)
        .expectSuccess();
    assertFails("qemu-img convert failed", "volume", "import", "disk", damaged);
  }

  @Test
  @Nightly
  void roundTripThroughCeph() throws IOException {
    var image = create("disk.qcow2", "qcow2", "30M", "-P 1 4k 4k", "-P 2 20M 5M");
    var copy = directory.resolve("copy.qcow2");
    try (var ceph = CephTestCluster.start(directory.resolve("ceph"))) {
      var options =
          ceph.options().entrySet().stream()
              .map(option -> option.getKey() + ": " + option.getValue())
              .collect(Collectors.joining(", "));
      var text =
          "{state: %1$s/state, audit: {file: %1$s/audit}, hosts: [{name: ceph, kind: ceph, %2$s}]}";
      var config =
          Files.writeString(directory.resolve("ceph.yaml"), text.formatted(directory, options));
      var imported = InProcessCli.run("volume", "import", "ceph:disk", image, "--config", config);
      assertThat(imported.expectSuccess().stderr()).isEmpty();
      InProcessCli.run("volume", "export", "ceph:disk", copy, "--config", config).expectSuccess();
      assertThat(ceph.rbd("ls").strip()).isEqualTo("disk");
    }
    qemuImg("compare", "-f", "qcow2", "-F", "qcow2", image, copy);
  }

  @Test
  @Nightly
  void roundTripThroughLvm() throws Exception {
    var image = create("disk.qcow2", "qcow2", "30M", "-P 1 4k 4k", "-P 2 20M 5M");
    var copy = directory.resolve("copy.qcow2");
    try (var host = LvmGuest.boot(directory, 300)) {
      host.shell("lvcreate -q -T -L 200M --poolmetadatasize 4M vg/pool");
      var commands = "lumeo volume import disk %s\nlumeo volume export disk %s";
      new HostShell(host.rig, directory).run(commands.formatted(image, copy), "round trip");
      assertThat(host.output("lvs --noheadings -o lv_name vg"))
          .isEqualToIgnoringWhitespace("disk pool");
    }
    qemuImg("compare", "-f", "qcow2", "-F", "qcow2", image, copy);
  }

  private void assertFails(String message, Object... words) {
    var before = listing();
    var result = lumeo(words);
    assertThat(result.exit()).as("%s", result).isNotZero();
    assertThat(result.stderr()).contains(message);
    assertThat(listing()).isEqualTo(before);
    assertThat(directory).isDirectoryNotContaining("glob:**.partial");
  }

  /// The names of all volumes and snapshots.
  private String listing() {
    var all = lumeo("volume", "list", "--all", "--output", "json").expectSuccess().stdout();
    return JsonMapper.shared().readTree(all).findValuesAsString("name").toString();
  }

  private Path create(String name, String format, String size, String... writes) {
    var image = directory.resolve(name);
    qemuImg("create", "-f", format, image, size);
    for (var write : writes) {
      ExternalTool.named("qemu-io")
          .run("-f", format, "-c", "write " + write, image)
          .expectSuccess();
    }
    return image;
  }

  private ExternalTool.Result lumeo(Object... words) {
    var all = new ArrayList<>(List.of(words));
    all.addAll(List.of("--dir", directory.resolve("pool")));
    return InProcessCli.run(all.toArray());
  }

  /// Runs the real launcher, which must pass on standard input and other descriptors.
  private ExternalTool.Result shell(String script) {
    return ExternalTool.named("bash")
        .with("PATH", RepositoryPaths.path(Path.of("bin")) + ":" + System.getenv("PATH"))
        .with("LUMEO_DIR", directory.resolve("pool").toString())
        .with("TMPDIR", directory.resolve("spool").toString())
        .run("-c", "cd \"$0\" && mkdir -p spool && " + script, directory);
  }

  private static void qemuImg(Object... arguments) {
    ExternalTool.named("qemu-img").run(arguments).expectSuccess();
  }
}
