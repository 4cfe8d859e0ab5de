package io.lumeo.compatibility.containers;

import static io.lumeo.compatibility.containers.CsiClient.BLOCK;
import static io.lumeo.compatibility.containers.CsiClient.MIB;
import static io.lumeo.compatibility.containers.CsiClient.assertFails;
import static io.lumeo.compatibility.containers.CsiClient.id;
import static io.lumeo.compatibility.containers.CsiClient.request;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.Empty;
import io.grpc.Status;
import io.grpc.Status.Code;
import io.lumeo.compatibility.LumeoUpProcess;
import io.lumeo.grpc.generated.Csi;
import io.lumeo.nbd.client.NbdClient;
import io.lumeo.testing.ExternalTool;
import io.lumeo.testing.TestTimeouts;
import java.io.IOException;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The CSI driver on a pool, with a test for each fault that other drivers have had. Needs root.
@Tag("plugins")
@Tag("grpc")
class CsiDriverIT {
  private static final Csi.VolumeCapability EXT4 = CsiClient.fileSystem("ext4");
  private static final Csi.VolumeCapability XFS = CsiClient.fileSystem("xfs");

  @TempDir private static Path scratch;
  private static Path pool;
  private static LumeoUpProcess server;
  private static PluginProcess driver;
  private static CsiClient csi;

  @BeforeAll
  static void start() {
    pool = scratch.resolve("pool");
    server = LumeoUpProcess.in(pool);
    var socket = scratch.resolve("csi.sock");
    driver =
        new PluginProcess(
            "csi", "--dir", pool, "--endpoint", "unix://" + socket, "--node-id", "n1");
    csi = new CsiClient(socket, scratch);
  }

  @AfterAll
  static void stop() {
    csi.close();
    driver.close();
    server.close();
  }

  @AfterEach
  void deleteAllVolumes() {
    for (var volume : volumes()) {
      csi.release(volume);
      csi.delete(volume);
    }
    assertThat(volumes()).isEmpty();
    assertThat(PluginProcess.proxies(pool)).isEmpty();
  }

  private static List<String> volumes() {
    return csi
        .grpc
        .call(
            "csi.v1.Controller/ListVolumes",
            Empty.getDefaultInstance(),
            Csi.ListVolumesResponse.getDefaultInstance())
        .getEntriesList()
        .stream()
        .map(entry -> entry.getVolume().getVolumeId())
        .toList();
  }

  private static void write(Path file, long offset, byte[] bytes) throws IOException {
    try (var channel =
        FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
      channel.write(ByteBuffer.wrap(bytes), offset);
      channel.force(true);
    }
  }

  private static void write(Path file, String text) throws IOException {
    write(file, 0, text.getBytes(UTF_8));
  }

  private static long totalBytes(String volume) {
    return csi.stats(volume).getUsage(0).getTotal();
  }

  @Test
  void repeatedAndConcurrentCallsCreateOneVolume() {
    var outcomes =
        IntStream.range(0, 6)
            .mapToObj(_ ->
                CompletableFuture.supplyAsync(
                    () -> csi.create(request("any name/ü", 16)), Thread::startVirtualThread))
            .toList()
            .stream()
            .map(call ->
                call.exceptionally(failure -> Status.fromThrowable(failure).getCode().name())
                    .join())
            .toList();
    driver.restart();
    var volume = csi.create(request("any name/ü", 16));

    assertThat(outcomes).contains(volume).isSubsetOf(volume, "ABORTED");
    assertThat(volumes()).containsExactly(volume);
    assertFails(Code.ALREADY_EXISTS, () -> csi.create(request("any name/ü", 32)));
    assertFails(
        Code.ALREADY_EXISTS,
        () -> csi.create(request("any name/ü", 16).putParameters("tags", "x")));
    csi.delete(volume);
    csi.delete(volume);
  }

  @Test
  void everyClaimIsUsableAndShowsItsName() {
    new ClaimMatrix(csi, Map.of("tags", "gold", "overcommit", "20"), "").check();
  }

  @Test
  void copyIntoAnotherClassIsUsableOrRefused() {
    var variants =
        List.of(Map.of("max-iops", "5000", "max-bandwidth", "500M"), Map.of("encrypted", "true"));
    assertThat(new ClaimMatrix(csi, Map.of(), "").checkClasses(variants))
        .as("copies that would change the encryption")
        .isEqualTo(4);

    csi.create(
        request("named", 16)
            .putParameters("csi.storage.k8s.io/pvc/name", "db")
            .putParameters("csi.storage.k8s.io/pvc/namespace", "shop"));
    assertThat(server.run("volume", "list").stdout()).contains("pvc=shop/db");
  }

  @Test
  void badRequestsGetTheirCodeAndCreateNothing() {
    var elsewhere = Csi.Topology.newBuilder().putSegments("csi.lumeo.io/node", "n2");
    var shared =
        BLOCK.toBuilder()
            .setAccessMode(
                Csi.VolumeCapability.Access.newBuilder()
                    .setMode(Csi.AccessMode.MULTI_NODE_MULTI_WRITER));

    assertFails(
        Code.INVALID_ARGUMENT, () -> csi.create(request("v", 16).putParameters("pool", "none")));
    assertFails(
        Code.INVALID_ARGUMENT, () -> csi.create(request("v", 16).putParameters("tpyo", "1")));
    assertFails(
        Code.INVALID_ARGUMENT, () -> csi.create(request("v", 16).addVolumeCapabilities(shared)));
    assertFails(
        Code.INVALID_ARGUMENT,
        () -> csi.create(request("v", 16).addVolumeCapabilities(CsiClient.fileSystem("ntfs"))));
    assertFails(Code.NOT_FOUND, () -> csi.restore("v", 16, "missing"));
    var here =
        Csi.TopologyRequirement.newBuilder()
            .addRequisite(Csi.Topology.newBuilder().putSegments("csi.lumeo.io/node", "n1"));
    var foreign = Csi.VolumeContentSource.newBuilder().setSnapshot(id("on-another-node"));
    assertFails(
        Code.RESOURCE_EXHAUSTED,
        () ->
            csi.create(
                request("v", 16)
                    .setAccessibilityRequirements(here)
                    .setVolumeContentSource(foreign)));
    assertFails(
        Code.RESOURCE_EXHAUSTED,
        () ->
            csi.create(
                request("v", 16)
                    .setAccessibilityRequirements(
                        Csi.TopologyRequirement.newBuilder().addRequisite(elsewhere))));
    assertThat(volumes()).isEmpty();
  }

  @Test
  void capacityIsLimitedByTheOvercommitRatio() {
    LongSupplier capacity =
        () ->
            csi.grpc
                .call(
                    "csi.v1.Controller/GetCapacity",
                    Empty.getDefaultInstance(),
                    Csi.GetCapacityResponse.getDefaultInstance())
                .getAvailableCapacity();
    long mib = capacity.getAsLong() / MIB;
    var half = csi.create(request("half", mib / 2));
    csi.publish(half, BLOCK);

    // The pool's size follows the free space of a disk that other tests use too.
    assertThat(capacity.getAsLong() / MIB).isBetween(mib / 4, mib * 3 / 4);
    assertFails(Code.RESOURCE_EXHAUSTED, () -> csi.create(request("more", mib)));
    assertFails(Code.FAILED_PRECONDITION, () -> csi.expand(half, 2 * mib));
    csi.create(request("more", mib).putParameters("overcommit", "40"));
  }

  @Test
  void storageClassSetsIoLimits() {
    csi.create(
        request("limited", 16)
            .putParameters("max-iops", "500")
            .putParameters("max-bandwidth", "50Mi"));
    assertThat(server.run("volume", "show", "limited").stdout())
        .contains("max-bandwidth=50M max-iops=500");
    assertFails(
        Code.INVALID_ARGUMENT,
        () -> csi.create(request("bad", 16).putParameters("max-iops", "many")));
  }

  @Test
  void volumeOfAnotherOwnerIsNeitherAdoptedNorDeleted() {
    var shown = server.run("volume", "show", "vol0", "--output", "json").expectSuccess().stdout();
    var uuid = shown.replaceFirst("(?s).*?\"uuid\" ?: ?\"([^\"]+)\".*", "$1");

    assertFails(Code.ALREADY_EXISTS, () -> csi.create(request("vol0", 16)));
    assertFails(Code.FAILED_PRECONDITION, () -> csi.delete(uuid));
    assertFails(Code.FAILED_PRECONDITION, () -> csi.stage(uuid, EXT4));
  }

  @Test
  void onlyAVolumeThatWasNeverUsedIsFormatted() throws IOException {
    var raw = csi.create(request("raw", 64));
    write(csi.publish(raw, BLOCK), "no signature, and precious");
    csi.release(raw);
    var empty = csi.create(request("empty", 64));

    var swap = csi.create(request("swap", 64));
    var image = scratch.resolve("swap.img");
    write(image, MIB - 1, new byte[1]);
    ExternalTool.named("mkswap").run(image).expectSuccess();
    ExternalTool.named("nbdcopy")
        .run(image, "nbd+unix:///swap?socket=" + pool.resolve("nbd.sock"))
        .expectSuccess();

    var filled = csi.create(request("filled", 64));
    ExternalTool.named("qemu-io")
        .run(
            "-f",
            "raw",
            "-c",
            "write 8M 4k",
            "nbd+unix:///filled?socket=" + pool.resolve("nbd.sock"))
        .expectSuccess();

    var clone = csi.restore("clone", 64, csi.snapshot(filled, "of-filled"));

    for (var volume : List.of(raw, clone, swap, filled)) {
      assertFails(Code.FAILED_PRECONDITION, () -> csi.stage(volume, EXT4));
    }
    assertThat(PluginProcess.proxies(pool)).isEmpty();
    csi.stage(empty, EXT4);
    assertFails(Code.ALREADY_EXISTS, () -> csi.stage(empty, XFS));
  }

  @Test
  void publishingIsIdempotentAndStagesIfNecessary() throws IOException {
    var volume = csi.create(request("v", 64));
    var target = csi.publish(volume, EXT4);
    csi.publish(volume, EXT4);
    write(target.resolve("note"), "on the volume");
    var single =
        EXT4.toBuilder()
            .setAccessMode(
                Csi.VolumeCapability.Access.newBuilder()
                    .setMode(Csi.AccessMode.SINGLE_NODE_SINGLE_WRITER))
            .build();

    assertThat(csi.staging(volume).resolve("note")).exists();
    assertFails(Code.ALREADY_EXISTS, () -> csi.publish(volume, EXT4, target, true));
    assertFails(
        Code.FAILED_PRECONDITION,
        () -> csi.publish(volume, single, scratch.resolve("second"), false));
    csi.release(volume);
    csi.release(volume);
    assertThat(target).doesNotExist();
    assertThat(csi.staging(volume)).isEmptyDirectory();
    csi.publish(volume, single, target, true);
    assertThat(target.resolve("note")).hasContent("on the volume");
    assertThatThrownBy(() -> write(target.resolve("more"), "x")).hasMessageContaining("Read-only");
  }

  @Test
  void largerCloneIsMountedBesideItsOriginAndOutlivesIt() throws IOException {
    var origin = csi.create(request("origin", 400));
    write(csi.publish(origin, XFS).resolve("note"), "before");
    var snapshot = csi.snapshot(origin, "snapshot-1");
    write(csi.target(origin).resolve("note"), "after!");

    assertFails(Code.OUT_OF_RANGE, () -> csi.restore("small", 300, snapshot));
    var clone = csi.restore("clone", 800, snapshot);
    assertThat(csi.publish(clone, XFS).resolve("note")).hasContent("before");
    assertThat(totalBytes(clone)).isGreaterThan(700 * MIB);
    assertFails(Code.FAILED_PRECONDITION, () -> csi.delete(origin));
    csi.release(origin);
    csi.delete(origin);
    var second = csi.restore("second", 400, snapshot);
    csi.grpc.call("csi.v1.Controller/DeleteSnapshot", id(snapshot));
    assertThat(csi.publish(second, XFS).resolve("note")).hasContent("before");
  }

  @Test
  void volumeHasOneUserAtATime() throws IOException {
    var volume = csi.create(request("v", 16));
    try (var _ = NbdClient.connect(UnixDomainSocketAddress.of(pool.resolve("nbd.sock")), "v")) {
      assertFails(Code.FAILED_PRECONDITION, () -> csi.stage(volume, BLOCK));
    }
    var device = csi.publish(volume, BLOCK);

    assertThat(server.run("volume", "mount", "v", scratch.resolve("mnt")).stderr())
        .contains("is attached as");
    write(device, "still attached");
  }

  @Test
  void mountedVolumesGrow() throws IOException {
    var volume = csi.create(request("fs", 400));
    csi.publish(volume, XFS);
    var raw = csi.create(request("raw", 16));
    csi.publish(raw, BLOCK);

    csi.expand(volume, 800);
    csi.expand(raw, 32);
    csi.expand(raw, 48);
    csi.expand(raw, 48);

    assertThat(totalBytes(volume)).isGreaterThan(700 * MIB);
    assertThat(totalBytes(raw)).isEqualTo(48 * MIB);
    write(csi.target(raw), 47 * MIB, new byte[4096]);
  }

  @Test
  void ioPausesWhileTheDriverAndTheServerRestart() throws IOException {
    var volume = csi.create(request("v", 64));
    var target = csi.publish(volume, EXT4);
    write(target.resolve("first"), "1");
    driver.kill();
    write(target.resolve("second"), "2");
    driver.start();
    var unflushed = csi.create(request("unflushed", 16));
    var device = csi.publish(unflushed, BLOCK);
    var qemuIo = ExternalTool.of(List.of("qemu-io", "-f", "raw", "--cache=none"));
    // Closing the device would flush it.
    try (var holder = qemuIo.start("-c", "write -P 7 1M 4k", "-c", "sleep 600000", device)) {
      holder.await(() -> qemuIo.run("-U", "-r", "-c", "read -P 7 1M 4k", device).exit() == 0);
      server.kill();
    }
    var writer =
        ExternalTool.named("dd")
            .start("if=/dev/urandom", "of=" + target.resolve("third"), "count=8", "conv=fsync");
    assertThat(csi.stats(volume).getVolumeCondition().getMessage())
        .startsWith("no server is listening");
    server = server.restart();

    try (writer) {
      assertThat(writer.awaitEnd()).as(writer::output).isZero();
    }
    csi.release(unflushed);
    qemuIo.run("-c", "read -P 7 1M 4k", csi.publish(unflushed, BLOCK)).expectSuccess();
    assertThat(csi.stats(volume).getVolumeCondition().getAbnormal()).isFalse();
    csi.release(volume);
    assertThat(csi.publish(volume, EXT4).toFile().list())
        .containsExactlyInAnyOrder("first", "second", "third");
  }

  @Test
  void deadMountIsReportedAndReleased() throws IOException {
    var volume = csi.create(request("v", 400));
    write(csi.publish(volume, XFS).resolve("note"), "flushed");
    PluginProcess.proxies(pool).forEach(ProcessHandle::destroyForcibly);
    await().until(() -> csi.stats(volume).getVolumeCondition().getAbnormal());

    csi.release(volume);

    assertThat(csi.publish(volume, XFS).resolve("note")).hasContent("flushed");
  }

  /// The kubelet does not unstage a volume whose pod is replaced at once.
  @Test
  void deadStagingMountIsReplacedWhenItHasNoUser() throws IOException {
    var volume = csi.create(request("v", 400));
    write(csi.publish(volume, XFS).resolve("note"), "flushed");

    ExternalTool.named("xfs_io").run("-x", "-c", "shutdown", csi.target(volume)).expectSuccess();

    assertThat(csi.stats(volume).getVolumeCondition().getMessage()).contains("shut down");
    assertThatThrownBy(() -> csi.publish(volume, XFS, scratch.resolve("second"), false))
        .hasMessageContaining("has failed");
    csi.unpublish(volume);
    assertThat(csi.publish(volume, XFS).resolve("note")).hasContent("flushed");
  }

  @Test
  void smallXfsVolumeIsRoundedUpOrRejected() {
    var small = request("v", 16).clearVolumeCapabilities().addVolumeCapabilities(XFS);

    assertThat(csi.publish(csi.create(small), XFS)).isEmptyDirectory();

    small
        .setName("limited")
        .setCapacityRange(Csi.CapacityRange.newBuilder().setLimitBytes(100 * MIB));
    assertFails(Code.OUT_OF_RANGE, () -> csi.create(small));
  }

  @Test
  void deletedFilesFreeSpaceInThePool() throws IOException {
    var volume = csi.create(request("v", 128));
    var file = csi.publish(volume, EXT4).resolve("large");
    var bytes = new byte[48 << 20];
    new Random(1).nextBytes(bytes);
    write(file, 0, bytes);
    assertThat(allocatedBytes(csi.snapshot(volume, "full"))).isGreaterThan(48 * MIB);

    Files.delete(file);
    ExternalTool.named("sync").run("--file-system", csi.target(volume)).expectSuccess();

    // ext4 discards in the background.
    await()
        .atMost(TestTimeouts.HANG)
        .until(() -> allocatedBytes(csi.snapshot(volume, "s" + UUID.randomUUID())) < 16 * MIB);
  }

  private static long allocatedBytes(String snapshot) {
    return csi.grpc.stream(
            "csi.v1.SnapshotMetadata/GetMetadataAllocated",
            id(snapshot),
            Csi.MetadataResponse.getDefaultInstance())
        .stream()
        .flatMap(response -> response.getBlockMetadataList().stream())
        .mapToLong(Csi.MetadataResponse.Block::getSizeBytes)
        .sum();
  }

  @Test
  void deltaListsChangedBlocksFromAnOffset() throws IOException {
    var volume = csi.create(request("v", 64));
    var device = csi.publish(volume, BLOCK);
    write(device, "old");
    var base = csi.snapshot(volume, "base");
    for (long mib : List.of(8L, 16L, 32L)) {
      write(device, mib * MIB, new byte[] {1});
    }
    var delta =
        Csi.MetadataDeltaRequest.newBuilder()
            .setBaseSnapshotId(base)
            .setTargetSnapshotId(csi.snapshot(volume, "target"))
            .setStartingOffset(12 * MIB)
            .setMaxResults(1);
    var method = "csi.v1.SnapshotMetadata/GetMetadataDelta";

    assertThat(csi.grpc.stream(method, delta.build(), Csi.MetadataResponse.getDefaultInstance()))
        .allMatch(response -> response.getVolumeCapacityBytes() == 64 * MIB)
        .extracting(response -> response.getBlockMetadata(0).getByteOffset())
        .containsExactly(16 * MIB, 32 * MIB);
    assertFails(
        Code.OUT_OF_RANGE, () -> csi.grpc.call(method, delta.setStartingOffset(65 * MIB).build()));
  }

  @Test
  void groupSnapshotIsCreatedAndDeletedAsAWhole() {
    var sources = List.of(csi.create(request("data", 16)), csi.create(request("log", 16)));
    var create =
        Csi.CreateGroupSnapshotRequest.newBuilder().setName("group").addAllSourceVolumeIds(sources);
    var method = "csi.v1.GroupController/%sVolumeGroupSnapshot";
    var prototype = Csi.GroupSnapshotResponse.getDefaultInstance();
    var group =
        csi.grpc.call(method.formatted("Create"), create.build(), prototype).getGroupSnapshot();
    var byId = id(group.getGroupSnapshotId());

    assertThat(group.getSnapshotsList())
        .extracting(Csi.Snapshot::getSourceVolumeId)
        .hasSameElementsAs(sources);
    assertThat(
            csi.grpc.call(method.formatted("Create"), create.build(), prototype).getGroupSnapshot())
        .isEqualTo(group);
    assertThat(csi.grpc.call(method.formatted("Get"), byId, prototype).getGroupSnapshot())
        .isEqualTo(group);
    assertFails(
        Code.INVALID_ARGUMENT,
        () ->
            csi.grpc.call(
                "csi.v1.Controller/DeleteSnapshot", id(group.getSnapshots(0).getSnapshotId())));
    csi.grpc.call(method.formatted("Delete"), byId);
    csi.grpc.call(method.formatted("Delete"), byId);
    assertFails(Code.NOT_FOUND, () -> csi.grpc.call(method.formatted("Get"), byId));
  }

  @Test
  void encryptedVolumeNeedsItsSecretAndIsNeverFormattedTwice() throws IOException {
    var secret = Map.of("encryptionKey", "a".repeat(64));
    var volume = csi.create(request("secret", 32).putParameters("encrypted", "true"));
    assertFails(Code.INVALID_ARGUMENT, () -> csi.stage(volume, EXT4));
    csi.stage(volume, EXT4, secret);
    write(csi.publish(volume, EXT4).resolve("note"), "kept");
    csi.release(volume);

    assertFails(Code.PERMISSION_DENIED, () -> csi.stage(volume, EXT4));
    assertFails(
        Code.PERMISSION_DENIED, () -> csi.stage(volume, EXT4, Map.of("encryptionKey", "wrong")));
    csi.stage(volume, EXT4, secret);
    assertThat(csi.publish(volume, EXT4).resolve("note")).hasContent("kept");
  }

  /// In longhorn/longhorn#9205 the header reduced the size, and in ceph/ceph-csi#1469 expansion
  /// lacked the secret.
  @Test
  void encryptedDeviceHasTheRequestedSizeAndCanBeZeroed() throws IOException {
    var volume = csi.create(request("secret", 4).putParameters("encrypted", "true"));
    csi.stage(volume, BLOCK, Map.of("encryptionKey", "a".repeat(64)));
    var device = csi.publish(volume, BLOCK);
    assertThat(totalBytes(volume)).isEqualTo(4 << 20);
    csi.expand(volume, 8);
    assertThat(totalBytes(volume)).isEqualTo(8 << 20);

    write(device, "old");
    // The kernel may refuse to punch a hole, but not pretend to have done it.
    if (ExternalTool.named("fallocate").run("--punch-hole", "--length=8M", device).exit() != 0) {
      ExternalTool.named("blkdiscard").run("--force", "--zeroout", device).expectSuccess();
    }
    ExternalTool.named("cmp").run("--bytes=8M", device, "/dev/zero").expectSuccess();
  }
}
