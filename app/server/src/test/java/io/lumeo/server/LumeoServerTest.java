package io.lumeo.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static org.assertj.core.api.Assertions.tuple;
import static org.awaitility.Awaitility.await;

import io.lumeo.block.IoLimits;
import io.lumeo.block.StorageException;
import io.lumeo.block.WriteZeroesMode;
import io.lumeo.cli.pools.PoolFormatOptions;
import io.lumeo.copies.SnapshotCopier;
import io.lumeo.copies.SnapshotCopyRequest;
import io.lumeo.nbd.NbdExport;
import io.lumeo.nbd.NbdExportInfo;
import io.lumeo.nbd.client.NbdClient;
import io.lumeo.pools.IoCountersView;
import io.lumeo.pools.NbdExportController;
import io.lumeo.pools.NbdExportView;
import io.lumeo.pools.PoolHandle;
import io.lumeo.service.client.DirectoryPoolStorageSystem;
import io.lumeo.service.client.PoolServerClient;
import io.lumeo.service.client.RunningServerInfo;
import io.lumeo.service.client.ServedPoolMarker;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.iostat.IoSource;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.property.PropertyTable;
import io.lumeo.storage.property.PropertyTags;
import io.lumeo.storage.property.PropertyValues;
import io.lumeo.testing.RecordCopy;
import io.lumeo.testing.Slow;
import io.lumeo.testing.TestTimeouts;
import io.lumeo.testing.TmpfsTempDirFactory;
import io.lumeo.thin.PoolMode;
import io.lumeo.thin.PoolOptions;
import io.lumeo.thin.PoolProgressMonitor;
import io.lumeo.thin.volume.PoolFiles;
import io.lumeo.thin.volume.ThinVolume;
import io.lumeo.thin.volume.ThinVolumeManager;
import java.io.EOFException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.UnixDomainSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class LumeoServerTest extends LumeoServerTestBase {
  private static final ThinVolumeManager.FormatOptions FORMAT =
      new ThinVolumeManager.FormatOptions(64 << 10, 16 << 20, 0, PoolOptions.DEFAULT);

  private static NbdClient connect(LumeoServer server, String volume) throws IOException {
    return NbdClient.connect(socket(server), volume);
  }

  private static UnixDomainSocketAddress socket(LumeoServer server) {
    return UnixDomainSocketAddress.of(server.nbdSocket().orElseThrow());
  }

  private static InetSocketAddress tcp(LumeoServer server) {
    return server.nbdAddress().orElseThrow();
  }

  private static void write(LumeoServer server, String volume, int value) throws IOException {
    try (var client = connect(server, volume);
        var arena = Arena.ofConfined()) {
      client.write(0, arena.allocate(65536).fill((byte) value));
      client.flush();
    }
  }

  private static int read(LumeoServer server, String volume) throws IOException {
    try (var client = connect(server, volume);
        var arena = Arena.ofConfined()) {
      var buffer = arena.allocate(65536);
      client.read(0, buffer);
      return buffer.get(ValueLayout.JAVA_BYTE, 65535);
    }
  }

  private static StorageSystem system(String name, Path dir) {
    return new DirectoryPoolStorageSystem(
        name, dir, dir.resolve("state"), InstantSource.system(), new Random());
  }

  private static byte[] content(LumeoServer server, String volume) throws IOException {
    try (var client = connect(server, volume)) {
      var bytes = new byte[(int) client.sizeBytes()];
      client.read(0, MemorySegment.ofArray(bytes));
      return bytes;
    }
  }

  /// Acts as an external process: control over HTTP, data over NBD.
  @Test
  @Slow
  void snapshotsAreTransferredFromOneServedPoolToAnother(@TempDir Path elsewhere) throws Exception {
    try (var here = start();
        var there = LumeoServer.start(ServerOptions.onFreePorts(elsewhere))) {
      var copier =
          new SnapshotCopier(
              system("here", directory),
              system("there", elsewhere),
              (on, change) ->
                  on.apply(on.planFromCachedState(change), io.lumeo.common.ProgressMonitor.none()));
      var pool = there.volumes().pool().uuid();
      here.volumes().volumes().createVolume("db", 8 << 20, Set.of(), null, null);
      for (int i = 1; i < 4; i++) {
        write(here, "db", i);
        try (var client = connect(here, "db")) {
          client.write((long) i << 20, MemorySegment.ofArray(new byte[100_000]).fill((byte) i));
          client.writeZeroes((i - 1L) << 20, 1 << 20, WriteZeroesMode.MAY_PUNCH);
          client.flush();
        }
        var name = "s" + i;
        var taken = here.volumes().volumes().createSnapshot(name, "db", Set.of());
        var wanted =
            new SnapshotCopyRequest(
                here.volumes().volumes().uuid(taken),
                pool,
                name,
                Collections.emptySortedSet(),
                "copies");

        var copied = copier.copy(wanted, io.lumeo.common.ProgressMonitor.none());

        assertThat(copied.transferredBytes()).isLessThan(1 << 20);
        assertThat(copied.base().isPresent()).isEqualTo(i > 1);
        assertThat(content(there, name)).isEqualTo(content(here, name));
        var copy = there.volumes().volumes().get(name);
        assertThat(copy.isSnapshot()).isTrue();
        assertThat(there.volumes().volumes().details(copy).orElseThrow().mappedBlocks())
            .isEqualTo(here.volumes().volumes().details(taken).orElseThrow().mappedBlocks());
      }
    }
  }

  @Test
  void newPoolHasPersistentInitialVolume() throws Exception {
    try (var server = start()) {
      assertThat(server.createdPool()).isTrue();
      assertThat(server.volumes().list()).extracting(ThinVolume::name).containsExactly("vol0");
      assertThat(server.volumes().volumes().get("vol0").sizeBytes()).isEqualTo(10L << 30);
      write(server, "vol0", 7);
    }
    try (var server = start()) {
      assertThat(server.createdPool()).isFalse();
      assertThat(read(server, "vol0")).isEqualTo(7);
    }
  }

  @Test
  @Slow
  void reclaimingDeletedVolumeDoesNotBlockCallers(
      @TempDir(factory = TmpfsTempDirFactory.class) Path dir) throws IOException {
    var blocks = 17_000; // more than one step frees
    var format = new ThinVolumeManager.FormatOptions(64 << 10, 2L << 30, 0, PoolOptions.DEFAULT);
    try (var volumes = ThinVolumeManager.create(PoolFiles.in(dir), format)) {
      volumes.createVolume("large", 2L << 30, Set.of(), null, null);
      try (var large = volumes.open("large")) {
        for (long block = 0; block < blocks; block++) {
          large.write(block << 16, MemorySegment.ofArray(new byte[] {1}));
        }
      }
      var asked = new AtomicInteger();
      volumes.delete("large", (_, _) -> asked.getAndIncrement() == 0);
      assertThat(volumes.status().dataUsedBlocks()).isEqualTo(blocks);
    }
    try (var server = LumeoServer.start(ServerOptions.onFreePorts(dir))) {
      assertThat(server.volumes().list()).isEmpty();
      await().until(() -> server.volumes().pool().dataUsedBytes() == 0);
    }
  }

  /// Covers the files left by a crash after each step of pool creation.
  @ParameterizedTest
  @ValueSource(strings = {"nothing", "data", "metadata", "format", "catalog"})
  void aFirstStartThatWasKilledIsGoneOnWith(String last) throws Exception {
    var files = PoolFiles.in(directory);
    Files.createFile(directory.resolve("first-start"));
    if (!last.equals("nothing")) {
      ThinVolumeManager.create(files, FORMAT).close();
    }
    if (!last.equals("catalog")) {
      Files.deleteIfExists(files.catalog());
    }
    if (last.equals("metadata")) {
      Files.write(files.metadata(), new byte[1 << 20]);
    } else if (last.equals("data")) {
      Files.delete(files.metadata());
    }
    try (var server = start()) {
      assertThat(server.volumes().list()).extracting(ThinVolume::name).containsExactly("vol0");
      write(server, "vol0", 7);
    }
    try (var server = start()) {
      assertThat(server.createdPool()).isFalse();
      assertThat(read(server, "vol0")).isEqualTo(7);
    }
  }

  @Test
  void dataThatHasLostItsMetadataIsLeftAlone() throws Exception {
    start().close();
    Files.delete(PoolFiles.in(directory).metadata());
    assertThatThrownBy(this::start).isInstanceOf(StorageException.NotFound.class);
  }

  @Test
  void theSameIsServedOnBothSockets() throws Exception {
    try (var server = start()) {
      assertThat(NbdClient.list(tcp(server)))
          .isEqualTo(NbdClient.list(socket(server)))
          .extracting(NbdExportInfo::name)
          .containsExactly("vol0");
    }
  }

  @Test
  void volumeCreatedAtRuntimeIsExportedImmediately() throws Exception {
    try (var server = start()) {
      server.volumes().volumes().createVolume("more", 1 << 20, Set.of(), null, null);

      assertThat(read(server, "more")).isZero();
      assertThat(server.volumes().exports()).hasSize(2);
    }
  }

  @Test
  void snapshotIsExportedReadOnlyByName() throws Exception {
    try (var server = start()) {
      write(server, "vol0", 1);
      server.volumes().volumes().createSnapshot("s", "vol0", Set.of());
      write(server, "vol0", 2);

      assertThat(NbdClient.list(tcp(server)))
          .extracting(NbdExportInfo::name)
          .containsExactly("vol0");
      assertThat(read(server, "s")).isEqualTo(1);
      try (var client = connect(server, "s")) {
        assertThat(client.isReadOnly()).isTrue();
      }
    }
  }

  @Test
  void anIdleSnapshotHasAnExportEvenWithoutVolumes() throws Exception {
    try (var server = start()) {
      var pool = server.volumes();
      pool.volumes().createSnapshot("s", "vol0", Set.of());
      assertThat(pool.export("vol0@s").orElseThrow().readOnly()).isTrue();
      assertThat(pool.export("other@s")).isEmpty();

      pool.volumes().delete("vol0", PoolProgressMonitor.NONE);
      assertThat(pool.exports()).isEmpty();
      assertThat(pool.export("s").orElseThrow().uri()).startsWith("nbd+unix:");
    }
  }

  @Test
  void theOnlyVolumeIsTheDefault() throws Exception {
    try (var server = start()) {
      assertThat(connectAndClose(server, "")).isEqualTo(10L << 30);
      try (var client = connect(server, "")) {
        client.read(0, MemorySegment.ofArray(new byte[512]));
      }
      assertThat(server.volumes().exports().getFirst().io().readBytes()).isEqualTo(512);
      assertThat(server.volumes().ioCounters().sources())
          .extracting(IoSource::kind, source -> source.counters().reads().bytes())
          .contains(tuple(IoSource.Kind.VOLUME, 512L))
          .hasSize(3);
      server.volumes().volumes().createVolume("more", 1 << 20, Set.of(), null, null);
      assertThatThrownBy(() -> connectAndClose(server, ""))
          .hasMessageContaining("there are 2 volumes and no default");
    }
  }

  private static long connectAndClose(LumeoServer server, String volume) throws IOException {
    try (var client = connect(server, volume)) {
      return client.sizeBytes();
    }
  }

  @Test
  void newVolumeDoesNotInheritActivityOfDeletedOneWithSameName() throws Exception {
    try (var server = start()) {
      write(server, "vol0", 7);
      while (server.volumes().exports().getFirst().connectionCount() > 0) {
        Thread.onSpinWait();
      }
      assertThat(server.volumes().exports().getFirst().io().writtenBytes()).isEqualTo(65536);
      server.volumes().delete(vol0(server), PoolProgressMonitor.NONE);
      server.volumes().volumes().createVolume("vol0", 1 << 20, Set.of(), null, null);
      assertThat(server.volumes().exports().getFirst().io()).isEqualTo(IoCountersView.NONE);
    }
  }

  @Test
  void aVolumeWithClientsIsNotDeleted() throws Exception {
    try (var server = start()) {
      try (var client = connect(server, "vol0")) {
        client.flush(); // after the reply, the server has counted the connection
        assertThat(server.volumes().exports().getFirst().connectionCount()).isEqualTo(1);
        assertThatThrownBy(() -> server.volumes().delete(vol0(server), PoolProgressMonitor.NONE))
            .isInstanceOf(StorageException.Busy.class);
      }
    }
    try (var server = start()) {
      server.volumes().delete(vol0(server), PoolProgressMonitor.NONE);
      assertThatThrownBy(() -> connectAndClose(server, "vol0")).hasMessageContaining("vol0");
    }
  }

  @Test
  void volumeWithClientsIsNotRolledBackOrShrunk() throws Exception {
    try (var server = start()) {
      write(server, "vol0", 1);
      server.volumes().volumes().createSnapshot("s", "vol0", Set.of());
      write(server, "vol0", 2);
      try (var client = NbdClient.connect(tcp(server), "vol0");
          var byDefault = connect(server, "vol0")) {
        client.flush(); // after the reply, the server has counted the connection
        byDefault.flush();
        assertBusy(() ->
            server
                .volumes()
                .rollBack(
                    vol0(server), server.volumes().volumes().get("s"), PoolProgressMonitor.NONE));
        assertBusy(() -> server.volumes().resize(vol0(server), 1 << 20));
        server.volumes().resize(vol0(server), 11L << 30);
        assertThat(server.volumes().exports().getFirst().clients())
            .hasSize(2)
            .anyMatch(address -> address.startsWith("127.0.0.1:"));
      }
      assertThat(read(server, "vol0")).isEqualTo(2);
      server
          .volumes()
          .rollBack(vol0(server), server.volumes().volumes().get("s"), PoolProgressMonitor.NONE);
      assertThat(read(server, "vol0")).isEqualTo(1);
    }
  }

  private static ThinVolume vol0(LumeoServer server) throws IOException {
    return server.volumes().volumes().get("vol0");
  }

  private static void assertBusy(ThrowingCallable change) {
    assertThatThrownBy(change)
        .isInstanceOf(StorageException.Busy.class)
        .hasMessageContaining("'vol0' is in use by 127.0.0.1:")
        .hasMessageContaining(System.getProperty("user.name") + " over the Unix socket")
        .hasMessageEndingWith("; disconnect (or unmount) and try again");
  }

  @Test
  void clientsCannotConnectDuringVolumeChange() throws Exception {
    try (var volumes = ThinVolumeManager.create(PoolFiles.in(directory), FORMAT)) {
      volumes.createVolume("v", 1 << 20, Set.of(), null, null);
      var exports = new PoolNbdExports(volumes);

      var volume = volumes.get("v");
      var refusal =
          exports.withExclusiveAccess(
              volume,
              _ -> List.of(),
              () -> catchThrowableOfType(IOException.class, () -> exports.open("v")));

      assertThat(refusal)
          .isInstanceOf(StorageException.Busy.class)
          .hasMessage("'v' is being changed; connect again in a moment");
      exports.open("v").close();
      assertThat(exports.<String>withExclusiveAccess(volume, _ -> List.of(), () -> "done"))
          .isEqualTo("done");
    }
  }

  @Test
  void clientGetsRequestedVolumeDespiteConcurrentRenames() throws Exception {
    try (var volumes = ThinVolumeManager.create(PoolFiles.in(directory), FORMAT)) {
      volumes.createVolume("v", 1 << 20, Set.of(), null, null);
      volumes.createVolume("other", 2 << 20, Set.of(), null, null);
      var exports = new PoolNbdExports(volumes);
      var opened = new CompletableFuture<NbdExport>();
      synchronized (exports) { // guards the volumes' open counts
        var connecting =
            Thread.ofPlatform()
                .start(
                    () -> opened.completeAsync(() -> openUnchecked(exports, "v"), Runnable::run));
        while (connecting.getState() != Thread.State.BLOCKED) {
          Thread.onSpinWait();
        }
        volumes.rename("v", "old");
        volumes.rename("other", "v");
      }
      try (var export = opened.get()) {
        assertThat(export.device().sizeBytes()).isEqualTo(1 << 20);
        assertThatThrownBy(() ->
                exports.withExclusiveAccess(
                    volumes.get("old"), _ -> List.of("a client"), () -> "deleted"))
            .isInstanceOf(StorageException.Busy.class);
      }
    }
  }

  @Test
  void ioLimitsReachOpenExportsAndSurviveARollbackAndARestart() throws Exception {
    var limits = new IoLimits(100, 1 << 20);
    try (var volumes = ThinVolumeManager.create(PoolFiles.in(directory), FORMAT)) {
      volumes.createVolume("v", 1 << 20, Set.of(), null, null);
      volumes.createSnapshot("s", "v", Set.of());
      try (var export = new PoolNbdExports(volumes).open("v")) {
        assertThat(export.ioLimits()).isEqualTo(IoLimits.NONE);
        volumes.setTags(
            "v",
            PropertyTags.encode(
                List.of(),
                PropertyValues.of(PropertyTable.MAX_IOPS, limits.maxIops())
                    .with(PropertyTable.MAX_BANDWIDTH, limits.maxBytesPerSecond())));
        assertThat(export.ioLimits()).isEqualTo(limits);
      }
      volumes.rollback("v", "s");
    }
    try (var volumes = ThinVolumeManager.openWithoutReclaim(PoolFiles.in(directory));
        var export = new PoolNbdExports(volumes).open("v")) {
      assertThat(export.ioLimits()).isEqualTo(limits);
    }
  }

  @Test
  void trashedVolumesAreNotExported() throws Exception {
    try (var volumes = ThinVolumeManager.create(PoolFiles.in(directory), FORMAT)) {
      volumes.createVolume("v", 1 << 20, Set.of(), null, null);
      volumes.createVolume("gone", 1 << 20, Set.of(VolumeTags.trash("was")), null, null);
      var exports = new PoolNbdExports(volumes);
      assertThat(exports.list()).extracting(export -> export.name()).containsExactly("v");
      exports.open("").close();
      assertThatThrownBy(() -> exports.open("gone"))
          .isInstanceOf(StorageException.NotFound.class)
          .hasMessageContaining("in the trash");
      assertThat(
              exports.<String>withExclusiveAccess(
                  volumes.get("gone"), _ -> List.of(), () -> "free"))
          .isEqualTo("free");
    }
  }

  private static NbdExport openUnchecked(PoolNbdExports exports, String name) {
    try {
      return exports.open(name);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Test
  void aChangeActsOnTheVolumeThatHadTheNameWhateverIsRenamedMeanwhile() throws Exception {
    var volumes = ThinVolumeManager.create(PoolFiles.in(directory), FORMAT);
    try (var service = new PoolHandle(volumes, new RenamingServing(volumes))) {
      service.volumes().createVolume("v", 1 << 20, Set.of(), null, null);
      service.volumes().createVolume("other", 4 << 20, Set.of(), null, null);
      service.volumes().createSnapshot("s", "v", Set.of());

      service.resize(volumes.get("v"), 512 << 10);
      assertThat(service.volumes().get("v-renamed").sizeBytes()).isEqualTo(512 << 10);
      service.rollBack(volumes.get("v-renamed"), volumes.get("s"), PoolProgressMonitor.NONE);
      assertThat(service.volumes().get("v-renamed-renamed").sizeBytes()).isEqualTo(1 << 20);
      service.delete(volumes.get("v-renamed-renamed"), PoolProgressMonitor.NONE);
      assertThat(service.list())
          .filteredOn(volume -> !volume.isSnapshot())
          .extracting(ThinVolume::name, ThinVolume::sizeBytes)
          .containsExactly(tuple("v-renamed-renamed", 4L << 20));
    }
  }

  /// Reassigns the volume's name to another volume just before the change.
  private record RenamingServing(ThinVolumeManager volumes) implements NbdExportController {
    @Override
    public List<NbdExportView> exports() {
      return List.of();
    }

    @Override
    public <T> T runExclusively(ThinVolume volume, ExclusiveOperation<T> change)
        throws IOException {
      var other =
          volumes.list().stream()
              .filter(each -> !each.isSnapshot() && !each.id().equals(volume.id()))
              .findFirst()
              .orElseThrow();
      volumes.rename(volume.name(), volume.name() + "-renamed");
      volumes.rename(other.name(), volume.name());
      return change.run();
    }
  }

  @Test
  void aPoolOfTwoFilesIsServedFromADirectory(@TempDir Path elsewhere) throws Exception {
    var files = PoolFiles.of(elsewhere.resolve("m"), elsewhere.resolve("d"));
    try (var server = LumeoServer.start(options(files, new PoolFormatOptions()))) {
      write(server, "vol0", 3);
      assertThat(new StartupBanner(server, directory).text())
          .contains(" in " + files.metadata() + " and " + files.data() + ".");
      assertThat(RunningServerInfo.find(directory)).isPresent();
    }
    assertThat(directory.resolve("pool.meta")).doesNotExist();
    try (var volumes = ThinVolumeManager.open(files, null)) {
      assertThat(volumes.details().get("vol0").mappedBlocks()).isOne();
    }
    assertThat(elsewhere).isDirectoryNotContaining("glob:**.served");
  }

  /// A killed server left a stale file, and its directory is now used by another pool's server.
  @Test
  void staleServerFileDoesNotRedirectToAnotherPool(@TempDir Path elsewhere) throws Exception {
    var files = PoolFiles.of(elsewhere.resolve("m"), elsewhere.resolve("d"));
    var note = elsewhere.resolve("m.catalog.served");
    byte[] left;
    try (var _ = LumeoServer.start(options(files, new PoolFormatOptions()))) {
      left = Files.readAllBytes(note);
    }
    try (var _ = start()) {
      for (var content : List.of(left, new byte[0], new byte[left.length])) {
        Files.write(note, content);
        assertThat(ServedPoolMarker.find(files)).isEmpty();
      }
    }
  }

  @Test
  void aPoolServedReadOnlyTakesNoWritesAndIsAsItWas() throws Exception {
    start().close();
    try (var server = LumeoServer.start(options(PoolFiles.in(directory), readOnly()));
        var client = connect(server, "vol0")) {
      assertThat(client.isReadOnly()).isTrue();
      assertThat(server.volumes().pool().readOnly()).isTrue();
      assertThatThrownBy(
              () -> server.volumes().volumes().createVolume("v", 1 << 20, Set.of(), null, null))
          .isInstanceOf(StorageException.ReadOnly.class);
      assertThat(new StartupBanner(server, directory).text()).contains("served read-only");
    }
    try (var server = start()) {
      assertThat(server.volumes().pool().readOnly()).isFalse();
      write(server, "vol0", 1);
    }
  }

  @Test
  void nothingIsReadWithoutPool() {
    assertThatThrownBy(() -> LumeoServer.start(options(PoolFiles.in(directory), readOnly())))
        .isInstanceOf(StorageException.NotFound.class)
        .hasMessageContaining("omit --read-only to create one");
    assertThat(directory).isEmptyDirectory();
  }

  private static PoolFormatOptions readOnly() {
    return format("--read-only");
  }

  @Test
  void unexpectedFailureClosesAllListeners(@TempDir Path elsewhere) throws Exception {
    var socket = elsewhere.resolve("s");
    ServerAgentRuntime.Factory failing =
        _ -> {
          throw new UnsupportedOperationException();
        };
    assertThatThrownBy(() -> LumeoServer.start(in(elsewhere, socket, freePort()), failing))
        .isInstanceOf(UnsupportedOperationException.class);
    assertThat(socket).doesNotExist();
    ThinVolumeManager.open(PoolFiles.in(directory), null).close();
  }

  @Test
  void aServerThatCannotBeFoundLeavesNoDoorOpen(@TempDir Path elsewhere) throws Exception {
    var socket = elsewhere.resolve("s");
    Files.createDirectory(directory.resolve("server.json.new"));
    var rest = freePort();

    assertThatThrownBy(() -> LumeoServer.start(in(directory, socket, rest)))
        .isInstanceOf(IOException.class);

    assertThat(socket).doesNotExist();
    try (var again = new ServerSocket()) {
      again.bind(rest);
    }
    ThinVolumeManager.open(PoolFiles.in(directory), null).close();
  }

  @ParameterizedTest
  @CsvSource({"true, NBD, --nbd", "false, REST, --rest"})
  void portInUseIsDetectedBeforeCreatingAnything(boolean nbd, String what, String option)
      throws Exception {
    var served = directory.resolve("new");
    try (var other = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      var taken = (InetSocketAddress) other.getLocalSocketAddress();
      var free = freePort();
      assertThatThrownBy(
              () -> LumeoServer.start(options(served, nbd ? taken : free, nbd ? free : taken)))
          .isInstanceOf(StorageException.Busy.class)
          .hasMessageContaining("%s cannot listen on 127.0.0.1:%d", what, taken.getPort())
          .hasMessageEndingWith(
              "choose another port (for example %s %d)", option, taken.getPort() + 1);
    }
    assertThat(served).doesNotExist();
  }

  @Test
  void socketInUseIsDetectedBeforeCreatingAnything() throws Exception {
    var served = directory.resolve("new");
    try (var first = start()) {
      var taken = first.nbdSocket().orElseThrow();
      var options = ServerOptions.onFreePorts(served);
      assertThatThrownBy(() ->
              LumeoServer.start(
                  new ServerOptions(
                      served,
                      options.files(),
                      options.format(),
                      options.firstVolume(),
                      options.firstVolumeBytes(),
                      new NbdListeners(taken, null),
                      options.rest())))
          .isInstanceOf(StorageException.Busy.class)
          .hasMessageContaining("socket %s is in use by another server", taken)
          .hasMessageContaining("such as --socket ");
    }
    assertThat(served).doesNotExist();
  }

  @Test
  void onePortIsNotTakenTwice() throws Exception {
    var served = directory.resolve("new");
    var port = freePort();

    assertThatThrownBy(() -> LumeoServer.start(options(served, port, port)))
        .isInstanceOf(StorageException.Busy.class);
    assertThat(served).doesNotExist();
  }

  private static InetSocketAddress freePort() throws IOException {
    try (var probe = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      return (InetSocketAddress) probe.getLocalSocketAddress();
    }
  }

  /// Serves the test pool with the token and the server descriptor in another directory.
  private ServerOptions in(Path served, Path socket, InetSocketAddress rest) {
    return new ServerOptions(
        served,
        PoolFiles.in(directory),
        new PoolFormatOptions(),
        "vol0",
        1 << 20,
        new NbdListeners(socket, null),
        rest);
  }

  @Test
  void ipv6AddressIsFormattedConventionally() throws Exception {
    var free = ServerOptions.address("[::1]:0");
    try (var server = LumeoServer.start(options(directory, free, free))) {
      assertThat(server.tcpUri("vol0").orElseThrow())
          .isEqualTo("nbd://[::1]:%d/vol0".formatted(tcp(server).getPort()));
      assertThat(new StartupBanner(server, directory).text())
          .contains("REST   http://[::1]:%d/api/v1/".formatted(server.restAddress().getPort()));
      assertThat(RunningServerInfo.find(directory)).isPresent();
    }
  }

  /// The server cannot see the process of a client on TCP.
  @Test
  void guestOnLoopbackNeverReconnectsToAnotherPool() throws Exception {
    var address = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
    NbdClient guest;
    try (var first = serveOnTcp("first", address)) {
      address = tcp(first);
      guest = NbdClient.connect(address, "reconnect/vol0");
    }
    try (guest;
        var second = serveOnTcp("second", address)) {
      assertThatThrownBy(() -> NbdClient.connect(tcp(second), "reconnect/vol0"))
          .hasMessageContaining("is not the volume that a guest had open");
      NbdClient.connect(address, "vol0").close();
    }
    try (var first = serveOnTcp("first", address)) {
      NbdClient.connect(tcp(first), "reconnect/vol0").close();
    }
  }

  private LumeoServer serveOnTcp(String pool, InetSocketAddress address) throws IOException {
    return LumeoServer.start(
        RecordCopy.of(ServerOptions.onFreePorts(directory.resolve(pool)))
            .set(ServerOptions::nbd)
            .to(new NbdListeners(null, address))
            .build());
  }

  @ParameterizedTest
  @CsvSource({"none, false, false", "unix, true, false", "0, true, true"})
  void nbdListensWhereConfigured(String where, boolean unix, boolean tcp) throws Exception {
    var free = ServerOptions.onFreePorts(directory);
    var options =
        new ServerOptions(
            directory,
            free.files(),
            free.format(),
            "vol0",
            1 << 20,
            NbdListeners.of(where, directory.resolve("nbd.sock")),
            free.rest());
    try (var server = LumeoServer.start(options)) {
      assertThat(server.nbdSocket().isPresent()).isEqualTo(unix);
      assertThat(server.nbdAddress().isPresent()).isEqualTo(tcp);
      assertThat(Files.exists(directory.resolve("nbd.sock"))).isEqualTo(unix);
      var export = server.volumes().exports().getFirst();
      assertThat(export.uri() != null).isEqualTo(unix);
      assertThat(export.tcpUri() != null).isEqualTo(tcp);
      var text = new StartupBanner(server, directory).text();
      assertThat(text.contains("every user of this machine can use it")).isEqualTo(tcp);
      assertThat(text.contains("volume mount")).isEqualTo(unix);
      assertThat(text.contains("NBD    not served (--nbd none)")).isEqualTo(!unix && !tcp);
      var running = RunningServerInfo.find(directory).orElseThrow();
      assertThat(running.nbdSocket() != null).isEqualTo(unix);
      assertThat(running.nbdPort() != null).isEqualTo(tcp);
      assertThat(LumeoInProcess.run("volume export DIR:vol0", directory).output())
          .contains(unix ? "nbd+unix:///reconnect/" : "its server was started with --nbd none")
          .doesNotContain("lumeo up");
    }
  }

  @ParameterizedTest
  @CsvSource({
    "vol0, 0, --volume-size",
    "vol0, 513, --volume-size",
    "a/b, 512, invalid volume name"
  })
  void invalidInitialVolumeIsRejectedBeforePoolCreation(
      String name, long sizeBytes, String message) {
    var free = ServerOptions.onFreePorts(directory);
    assertThatThrownBy(() ->
            LumeoServer.start(
                new ServerOptions(
                    directory,
                    free.files(),
                    free.format(),
                    name,
                    sizeBytes,
                    free.nbd(),
                    free.rest())))
        .isInstanceOf(StorageException.InvalidArgument.class)
        .hasMessageContaining(message);
    assertThat(directory).isEmptyDirectory();
  }

  @Test
  void secondServerOfPoolReportsTheFirst() throws Exception {
    try (var _ = start()) {
      assertThatThrownBy(this::start)
          .isInstanceOf(StorageException.Busy.class)
          .hasMessage(
              "%s is already served by process %d; use that server, or stop it with 'kill %2$d'",
              directory, ProcessHandle.current().pid());
      assertThat(RunningServerInfo.find(directory)).isPresent();
    }
  }

  @Test
  void portsInUseAreReportedAndAnExistingPoolIsServed(@TempDir Path other) throws Exception {
    var free = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
    LumeoServer.start(options(other, free, free)).close();
    try (var first = start();
        var second = LumeoServer.start(options(other, tcp(first), first.restAddress()))) {
      assertThat(second.warnings())
          .satisfiesExactly(
              api ->
                  assertThat(api)
                      .contains("API listener", "127.0.0.1:" + first.restAddress().getPort()),
              nbd -> assertThat(nbd).contains("NBD listener", "127.0.0.1:" + tcp(first).getPort()));
      assertThat(PoolServerClient.find(other).orElseThrow().exports()).hasSize(1);
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '^',
      textBlock =
          """
          0.0.0.0:9000    | on 0.0.0.0 without TLS
          [::]:9000       | without TLS
          192.0.2.1:9000  | on 192.0.2.1 without TLS
          127.0.0.1:70000 | is not an address; write it as
          nonsense        | is not an address; write it as
          127.0.0.1:      | is not an address; write it as
          no.such.host.invalid:1 | the host is not known
          """)
  void onlyAddressesOfThisMachineAreServed(String text, String message) {
    assertThatThrownBy(
            () -> {
              var address = ServerOptions.address(text);
              options(directory, address, address).check();
            })
        .isInstanceOf(StorageException.class)
        .hasMessageContaining(message);
    assertThat(directory).isEmptyDirectory();
  }

  @Test
  void invalidNbdOptionListsValidValues() {
    assertThatThrownBy(() -> NbdListeners.of("foo", directory))
        .isInstanceOf(StorageException.InvalidArgument.class)
        .hasMessage("'foo' is not an address; write it as 127.0.0.1:10809, 10809, unix or none");
  }

  @ParameterizedTest
  @CsvSource({"9000", "127.0.0.1:9000", "localhost:9000", "[::1]:9000"})
  void parsesCommonAddressFormats(String text) throws Exception {
    var address = ServerOptions.address(text);

    assertThat(address.getPort()).isEqualTo(9000);
    options(directory, address, address).check();
  }

  @Test
  void aSocketPathThatDoesNotFitIsRefused() {
    var free = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
    var options = options(directory.resolve("d".repeat(120)), free, free);

    assertThatThrownBy(() -> LumeoServer.start(options))
        .isInstanceOf(StorageException.InvalidArgument.class)
        .hasMessageContaining("longer than 107 bytes; choose a shorter one with --socket");
  }

  @Test
  void aWriteThatWaitsForSpaceDoesNotKeepItFromStopping() throws Exception {
    var files = PoolFiles.in(directory);
    try (var volumes =
        ThinVolumeManager.create(
            files,
            new ThinVolumeManager.FormatOptions(64 << 10, 4 << 20, 0, PoolOptions.DEFAULT))) {
      volumes.createVolume("vol0", 8 << 20, Set.of(), null, null);
    }
    var server = start();
    try (var client = connect(server, "vol0");
        var waiting = connect(server, "vol0");
        var arena = Arena.ofShared()) {
      client.write(0, arena.allocate(4 << 20).fill((byte) 7));
      client.flush();
      var block = arena.allocate(65536).fill((byte) 8);
      var write = CompletableFuture.runAsync(unchecked(() -> waiting.write(4 << 20, block)));
      while (server.volumes().pool().mode() != PoolMode.OUT_OF_DATA_SPACE) {
        Thread.onSpinWait();
      }
      assertThat(write).isNotDone();

      server.close();

      assertThat(write)
          .failsWithin(TestTimeouts.HANG)
          .withThrowableThat()
          .havingRootCause()
          .isInstanceOf(EOFException.class); // no reply, so that a client can resend it
    } finally {
      server.close();
    }
    assertThat(ThinVolumeManager.check(files, PoolProgressMonitor.NONE).isClean()).isTrue();
    try (var again = start()) {
      assertThat(read(again, "vol0")).isEqualTo(7);
    }
  }

  private interface Request {
    void send() throws IOException;
  }

  private static Runnable unchecked(Request request) {
    return () -> {
      try {
        request.send();
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    };
  }

  @Test
  void nothingOfTheServerStaysBehind() throws Exception {
    start().close();

    try (var files = Files.list(directory)) {
      assertThat(files.map(file -> file.getFileName().toString()))
          .containsExactlyInAnyOrder(
              "pool.meta", "pool.data", "pool.catalog", "pool.catalog.checksums", "token");
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void everyStartWarnsWhenThePoolIsLargerThanFreeDiskSpace(boolean less) throws Exception {
    long bytes = less ? 2 * directory.toFile().getUsableSpace() : 1 << 20;
    var format = format("--data-size=" + bytes, "--meta-size=16M", "--block-size=1M");
    try (var server = LumeoServer.start(options(PoolFiles.in(directory), format))) {
      var text = new StartupBanner(server, directory).text();

      assertThat(text.lines().anyMatch(line -> line.matches("The disk has only .+ free[.] .+")))
          .isEqualTo(less);
    }
    try (var server = start()) {
      assertThat(new StartupBanner(server, directory).text().contains("The disk has"))
          .isEqualTo(less);
    }
  }

  @Test
  void theWelcomeNamesThePoolInEachCommand() throws Exception {
    try (var server = start()) {
      assertThat(new StartupBanner(server, directory).text())
          .contains("Created a pool of ")
          .contains("lumeo volume mount vol0 /mnt/vol0 --fs ext4 --dir " + directory)
          .contains("lumeo snapshot create vol0 --dir " + directory);
    }
  }
}
