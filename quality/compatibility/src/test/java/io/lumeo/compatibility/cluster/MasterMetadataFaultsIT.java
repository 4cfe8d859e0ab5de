package io.lumeo.compatibility.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.lumeo.cluster.files.ClusterFileStore;
import io.lumeo.cluster.network.NodeRestClient;
import io.lumeo.cluster.node.ClusterAdminDirectory;
import io.lumeo.cluster.node.LocalCluster;
import io.lumeo.cluster.protocol.ClusterAdminRequest;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterFileRequest;
import io.lumeo.cluster.protocol.ClusterRequest;
import io.lumeo.cluster.protocol.ClusterTimeouts;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.cluster.protocol.files.ClusterFileChange;
import io.lumeo.cluster.protocol.files.DirectoryStorageRule;
import io.lumeo.cluster.protocol.files.FileListingQuery;
import io.lumeo.cluster.protocol.files.FilePrecondition;
import io.lumeo.cluster.protocol.files.FileVersion;
import io.lumeo.cluster.protocol.files.RedundancyPolicy;
import io.lumeo.common.DurableFiles;
import io.lumeo.problem.Problem;
import io.lumeo.problem.ProblemCode;
import io.lumeo.testing.ExternalTool;
import io.lumeo.testing.Nightly;
import io.lumeo.testing.TestTimeouts;
import io.lumeo.testing.rig.LastRelease;
import io.lumeo.testing.rig.TestMountCleaner;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.FutureTask;
import java.util.stream.StreamSupport;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/// Crashes, full disks and damage that affect the file metadata of three real masters. Afterwards
/// each master must list every acknowledged file. Named pipes stop a master at the point of a
/// crash. Needs root.
@Nightly
@Tag("consensus")
@Tag("metadata")
@Tag("node")
class MasterMetadataFaultsIT {
  private static final List<String> MASTERS = List.of("master-1", "master-2", "master-3");
  private static final ClusterFileRequest.ListFiles LIST =
      new ClusterFileRequest.ListFiles(
          FileListingQuery.of(FileListingQuery.Scope.CURRENT, "", ""), true);

  private final Map<String, List<String>> prefixes = new ConcurrentHashMap<>();
  private final Map<String, FileVersion> acknowledged = new TreeMap<>();
  private final List<Path> mounts = new ArrayList<>();
  private int nextFile;
  private LocalCluster layout;
  private ProcessCluster cluster;

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path directory;

  @BeforeEach
  void create() throws IOException {
    layout =
        LocalCluster.create(
            new ClusterAdminDirectory(directory.resolve("c")),
            new LocalCluster.ClusterTopology(3, 1, 0, LocalCluster.randomLoopback()));
    cluster = new ProcessCluster(layout, node -> prefixes.getOrDefault(node, List.of()), directory);
  }

  @AfterEach
  void close() {
    cluster.close();
    mounts.forEach(TestMountCleaner::unmount);
  }

  @Test
  void leaderIsKilledDuringACheckpoint() throws IOException {
    startWithFiles();
    var leader = cluster.leader();
    blockInCheckpoint(leader);
    cluster.kill(leader);
    addFiles();
    cluster.start(leader);

    awaitLog(leader, "discarding a partly written snapshot");
    assertNothingLost();
  }

  /// The leader forgets the new member too, which must therefore ask again.
  @Test
  void allAreKilledDuringTheInstallationOfACheckpoint() throws IOException {
    startWithFiles();
    var joining = MASTERS.getLast();
    var staging = snapshots(joining).resolveSibling("tmp");
    cluster.kill(joining);
    DurableFiles.deleteRecursively(raft(joining));
    Files.delete(raft(joining).resolveSibling("raft.seal"));
    var images = new HashMap<Path, Path>();
    for (var master : MASTERS.subList(0, 2)) {
      var image = find(snapshots(master), "snapshot.*_*[0-9]").getFirst();
      images.put(image, Files.move(image, directory.resolve(master + ".image")));
      run("mkfifo", image); // the last file of a transfer
    }

    cluster.start(joining);
    await().ignoreExceptions().until(() -> !tables(find(staging, "*").getFirst()).isEmpty());
    cluster.kill(MASTERS);
    for (var image : images.entrySet()) {
      DurableFiles.rename(image.getValue(), image.getKey());
    }
    MASTERS.forEach(cluster::start);

    awaitLog(
        joining,
        "discarding a partly received snapshot",
        "installed the snapshot",
        "joined the Raft group");
    assertThat(cluster.process(joining).output()).doesNotContain("damaged");
    assertThat(staging).doesNotExist();
    assertNothingLost();
  }

  @Test
  void metadataDiskFillsUp() throws IOException {
    for (var master : MASTERS) {
      mountRaftDirectory(master, "tmpfs", "size=1g", "tmpfs");
    }
    startWithFiles();
    addFiles();

    mounts.forEach(mount -> run("mount", "-o", "remount,size=16m", mount));
    await()
        .pollInterval(Duration.ofSeconds(1))
        .untilAsserted(
            () -> assertThatThrownBy(() -> addFiles(1)).hasMessageContaining("is nearly full"));
    var leader = cluster.leader();
    assertThatThrownBy(() -> Files.write(raft(leader).resolve("ballast"), new byte[16 << 20]))
        .hasMessageContaining("No space");
    assertThatThrownBy(() -> takeSnapshot(leader)).isInstanceOf(IOException.class);
    awaitLog(leader, "cannot write a snapshot");
    for (var path : List.copyOf(acknowledged.keySet()).subList(0, 2)) {
      callLeader(
          new ClusterFileRequest.ApplyChange(
              path.hashCode(), new ClusterFileChange.Delete(path, FilePrecondition.NONE)));
      acknowledged.remove(path);
    }

    awaitLog(leader, "is full; free or add space", "will restart automatically");
    awaitProblem(ProblemCode.MASTER_DOWN, leader);
    await()
        .untilAsserted(
            () -> assertThat(mastersWith(ProblemCode.FOLLOWER_DISK_FULL)).contains(leader));
    mounts.forEach(mount -> run("mount", "-o", "remount,size=1g", mount));
    assertNothingLost();
    assertThat(cluster.process(leader).output()).doesNotContain("damaged");
  }

  /// A linearizable read needs what a lease renewal needs: the event loops of a majority.
  @Test
  void leadershipIsConfirmedWhileAllMetadataDisksStall() throws IOException {
    startOnOwnDisks();
    var leader = cluster.leader();
    var upload = new FutureTask<>(this::addFiles, null);
    mounts.forEach(mount -> run("fsfreeze", "--freeze", mount));
    try {
      Thread.startVirtualThread(upload);
      Thread.startVirtualThread(new FutureTask<>(() -> takeSnapshot(leader)));
      await()
          .pollInSameThread()
          .during(ClusterTimeouts.STANDARD.lease().multipliedBy(3))
          .until(() ->
              !cluster
                  .admin()
                  .call(
                      layout.node(leader).endpoint(),
                      new ClusterAdminRequest.ListVolumes(null, 1, false),
                      TestTimeouts.HANG)
                  .stale());
      assertThat(upload).isNotDone();
    } finally {
      mounts.forEach(mount -> run("fsfreeze", "--unfreeze", mount));
    }
    assertThat(upload).succeedsWithin(TestTimeouts.HANG);
    assertNothingLost();
  }

  @Test
  void uploadsContinueWhileTheDiskOfTheLeaderStalls() throws IOException {
    startOnOwnDisks();
    var leader = cluster.leader();
    run("fsfreeze", "--freeze", raft(leader));
    try {
      addFiles();
      awaitProblem(ProblemCode.MASTER_DISK_STALLED, leader);
      assertThat(cluster.leader()).isNotEqualTo(leader);
    } finally {
      run("fsfreeze", "--unfreeze", raft(leader));
    }
    awaitProblem(ProblemCode.MASTER_DISK_STALLED);
    assertNothingLost();
  }

  /// The leader has flushed every entry, and proposes no other until it has applied the last.
  @Test
  void uploadsContinueIfTheDiskOfTheLeaderStallsDuringACheckpoint() throws IOException {
    startOnOwnDisks();
    var leader = cluster.leader();
    var follower = MASTERS.get((MASTERS.indexOf(leader) + 1) % MASTERS.size());
    blockInCheckpoint(leader);
    long applied = appliedIndex(leader);
    var upload = new FutureTask<>(this::addFiles, null);
    Thread.startVirtualThread(upload);
    await().until(() -> appliedIndex(follower) > applied);

    run("fsfreeze", "--freeze", raft(leader));
    try {
      assertThat(upload).succeedsWithin(TestTimeouts.HANG);
      awaitLog(leader, "have stalled; transferring leadership");
    } finally {
      run("fsfreeze", "--unfreeze", raft(leader));
    }
    cluster.kill(leader);
    cluster.start(leader);
    assertNothingLost();
  }

  /// Ratis refuses to transfer leadership until the new members are committed.
  @Test
  void leaderWithAStalledDiskCanBeRemoved() throws IOException {
    startOnOwnDisks();
    var leader = cluster.leader();
    run("fsfreeze", "--freeze", raft(leader));
    try {
      await()
          .pollInSameThread()
          .ignoreExceptionsInstanceOf(ClusterException.class)
          .untilAsserted(() -> callLeader(new ClusterAdminRequest.RemoveMaster(leader)));
      addFiles();
      assertThat(list(cluster.leader())).hasSize(acknowledged.size());
    } finally {
      run("fsfreeze", "--unfreeze", raft(leader));
    }
  }

  @Test
  void tableFileOfTheLeaderIsDamaged() throws IOException {
    startWithFiles();
    var leader = cluster.leader();

    var table =
        await()
            .pollInSameThread()
            .until(() -> damageUncachedTable(leader), Optional::isPresent)
            .orElseThrow();

    assertThat(cluster.process(leader).awaitEnd()).isNotZero();
    awaitLog(leader, "the file metadata is damaged", String.valueOf(table.getFileName()));
    cluster.kill(leader);
    addFiles();
    cluster.start(leader);

    awaitLog(
        leader, "is rejoining the Raft group", "installed the snapshot", "joined the Raft group");
    assertNothingLost();
  }

  /// Damages a new table file, and returns it if a listing then fails. A background scan may have
  /// cached its block first, in which case the damage is undone.
  private Optional<Path> damageUncachedTable(String master) throws IOException {
    addFiles();
    takeSnapshot(master);
    var tables = new ArrayList<Path>();
    for (var checkpoint : find(snapshots(master), "checkpoint.*")) {
      tables.addAll(find(checkpoint, "*.sst"));
    }
    var table = Collections.max(tables, Comparator.comparing(Path::getFileName));
    try (var file = new RandomAccessFile(table.toFile(), "rw")) {
      long original = file.readLong();
      file.seek(0);
      file.writeLong(0);
      list(master);
      file.seek(0);
      file.writeLong(original);
      return Optional.empty();
    } catch (ClusterException _) {
      return Optional.of(table);
    }
  }

  @Test
  void tableFileOfAStoppedMasterIsDamaged() throws IOException {
    startWithFiles();
    var master = cluster.leader();
    assertThat(cluster.stop(master)).isZero();
    try (var file = new RandomAccessFile(tables(snapshots(master)).getFirst().toFile(), "rw")) {
      file.writeLong(0);
    }

    cluster.start(master);
    assertThat(cluster.process(master).awaitEnd()).isNotZero();
    awaitLog(master, "the file metadata is damaged");
    cluster.kill(master);
    cluster.start(master);

    awaitLog(master, "joined the Raft group");
    assertNothingLost();
  }

  @Test
  void statusShowsAMasterThatIsStillRecovering() throws IOException {
    startWithFiles();
    var damaged = MASTERS.getLast();
    cluster.kill(damaged);
    Files.writeString(raft(damaged).resolveSibling("raft.seal"), "damaged");
    for (var master : MASTERS.subList(0, 2)) {
      var image = find(snapshots(master), "snapshot.*_*[0-9]").getFirst();
      Files.delete(image);
      run("mkfifo", image); // blocks the transfer
    }

    cluster.start(damaged);

    awaitProblem(ProblemCode.MASTER_RECOVERING, damaged);
    cluster.kill(MASTERS);
  }

  /// Each master is killed after its upgrade, and all are killed while their versions differ.
  @Test
  void upgradeFromTheLastReleaseIsInterrupted() throws IOException {
    var release = List.of("sh", "-c", "shift; exec \"$0\" \"$@\"", LastRelease.launcher());
    layout.nodes().forEach(node -> prefixes.put(node.id(), release));
    startWithFiles();

    for (var master : MASTERS) {
      assertThat(cluster.stop(master)).isZero();
      prefixes.remove(master);
      cluster.start(master);
      cluster.awaitReady();
      cluster.kill(master);
      addFiles();
      cluster.start(master);
      assertNothingLost();
      if (master.equals("master-2")) {
        cluster.kill(MASTERS);
        MASTERS.forEach(cluster::start);
        assertNothingLost();
      }
    }

    for (var master : MASTERS) {
      takeSnapshot(master);
      assertThat(tables(snapshots(master))).isNotEmpty();
    }
    cluster.kill(MASTERS);
    MASTERS.forEach(cluster::start);
    assertNothingLost();
  }

  /// The master blocks when it reopens the image, after it has renamed the checkpoint.
  private void blockInCheckpoint(String master) throws IOException {
    addFiles();
    var draft = snapshots(master).resolve("draft");
    run("mkfifo", draft);
    try (var _ = ExternalTool.named("cat").start(draft)) {
      Thread.startVirtualThread(new FutureTask<>(() -> takeSnapshot(master)));
      await().until(() -> find(snapshots(master), "checkpoint.[0-9]*").size() == 2);
    }
  }

  private long appliedIndex(String master) throws IOException {
    var status = new ClusterAdminRequest.GetStatus(true);
    var endpoint = layout.node(master).endpoint();
    return cluster.admin().call(endpoint, status, TestTimeouts.HANG).masters().appliedIndex();
  }

  private void startOnOwnDisks() throws IOException {
    for (var master : MASTERS) {
      var image = directory.resolve(master + ".img");
      run("mkfs.ext4", "-q", image, "1G");
      mountRaftDirectory(master, "ext4", "loop", image);
    }
    startWithFiles();
  }

  private void mountRaftDirectory(String master, String type, String options, Object source)
      throws IOException {
    var initial = Files.move(raft(master), directory.resolve(master + ".initial"));
    run("mount", "-t", type, "-o", options, source, Files.createDirectory(raft(master)));
    mounts.add(raft(master));
    run("cp", "-aT", initial, raft(master));
  }

  /// Leaves each master with one snapshot, which has all files.
  private void startWithFiles() throws IOException {
    layout.nodes().forEach(node -> cluster.start(node.id()));
    cluster.awaitReady();
    var rule =
        new DirectoryStorageRule(
            "", Duration.ZERO, Duration.ofDays(1), new RedundancyPolicy(1, null));
    callLeader(new ClusterFileRequest.ApplyChange(1, new ClusterFileChange.SetRule(rule)));
    assertNothingLost();
    for (var master : MASTERS) {
      takeSnapshot(master);
    }
  }

  /// An upload that fails during an election is repeated with the same path.
  private void addFiles() {
    await()
        .pollInSameThread()
        .ignoreExceptionsInstanceOf(IOException.class)
        .untilAsserted(() -> addFiles(10));
  }

  private void addFiles(int count) throws IOException {
    try (var files = ClusterFileStore.open(cluster.admin())) {
      for (int i = 0; i < count; i++) {
        var path = "bucket/" + nextFile;
        acknowledged.put(
            path, files.put(path, new ByteArrayInputStream(path.getBytes(StandardCharsets.UTF_8))));
        nextFile++;
      }
    }
  }

  private void assertNothingLost() throws IOException {
    cluster.awaitReady();
    addFiles();
    for (var master : MASTERS) {
      await()
          .ignoreExceptionsInstanceOf(ClusterException.class)
          .untilAsserted(() ->
              assertThat(list(master))
                  .extracting(FileVersion::id)
                  .isEqualTo(acknowledged.values().stream().map(FileVersion::id).toList()));
    }
    try (var files = ClusterFileStore.open(cluster.admin())) {
      for (var file : acknowledged.values()) {
        try (var content = files.read(file, 0, file.sizeBytes())) {
          assertThat(content).hasContent(file.path());
        }
      }
    }
    cluster.assertAllRun();
  }

  private List<FileVersion> list(String master) throws IOException {
    return cluster.admin().call(layout.node(master).endpoint(), LIST, TestTimeouts.HANG).files();
  }

  private void callLeader(ClusterRequest<?> request) throws IOException {
    cluster.admin().call(request, Duration.ofSeconds(15), TestTimeouts.HANG);
  }

  private Map<?, ?> takeSnapshot(String master) throws IOException {
    return new NodeRestClient(
            cluster.admin().credentials(),
            PeerIdentity.Role.MASTER,
            layout.node(master).endpoint(),
            TestTimeouts.HANG)
        .post("/api/v1/raft/compact");
  }

  private void awaitLog(String master, String... phrases) {
    await().untilAsserted(() -> assertThat(cluster.process(master).output()).contains(phrases));
  }

  private void awaitProblem(ProblemCode code, String... masters) {
    await().untilAsserted(() -> assertThat(mastersWith(code)).containsExactly(masters));
  }

  private List<String> mastersWith(ProblemCode code) throws IOException {
    var status =
        cluster
            .admin()
            .call(
                new ClusterAdminRequest.GetStatus(false),
                Duration.ofSeconds(15),
                TestTimeouts.HANG);
    return status.problems().stream()
        .filter(it -> it.code() == code)
        .map(Problem::subject)
        .toList();
  }

  private Path raft(String master) {
    return layout.node(master).dataDirectory().resolve("raft");
  }

  private Path snapshots(String master) throws IOException {
    return raft(master).resolveSibling("metadata").toRealPath();
  }

  private static List<Path> tables(Path snapshots) throws IOException {
    return find(find(snapshots, "checkpoint.*").getFirst(), "*.sst");
  }

  private static List<Path> find(Path directory, String glob) throws IOException {
    try (var files = Files.newDirectoryStream(directory, glob)) {
      return StreamSupport.stream(files.spliterator(), false).sorted().toList();
    }
  }

  private static void run(String program, Object... arguments) {
    ExternalTool.named(program).run(arguments).expectSuccess();
  }
}
