package io.lumeo.cluster.master.term;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cluster.master.MasterFixture;
import io.lumeo.cluster.metadata.ClusterMetadataCommand;
import io.lumeo.cluster.metadata.ClusterMetadataCommandResult;
import io.lumeo.cluster.metadata.ClusterState;
import io.lumeo.cluster.metadata.RollbackMarkerStore;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ClusterVolumeChange;
import io.lumeo.cluster.protocol.ExtentGeometry;
import io.lumeo.cluster.protocol.files.ClusterFileChange;
import io.lumeo.cluster.protocol.files.DirectoryStorageRule;
import io.lumeo.cluster.protocol.files.FilePrecondition;
import io.lumeo.cluster.protocol.files.S3PropertyKeys;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import org.junit.jupiter.api.Test;

/// The fixture's heap allows 3 MiB of metadata, or about 15,000 extents.
class MetadataMemoryLimiterTest {
  private static final long EXTENT = ExtentGeometry.STANDARD.extentBytes();

  private final MasterFixture master = new MasterFixture();
  private final ClusterState state = master.term.state();

  @Test
  void changeThatWouldExceedTheLimitNeverReachesTheLog() {
    int entries = master.log.size();
    assertThat(master.term.commit(create("large", 20_000)))
        .failsWithin(Duration.ZERO)
        .withThrowableThat()
        .withMessageContaining("would need 4 MiB of each master's memory, but the limit is 3 MiB");
    master.passMillis(100);
    assertThat(master.log.size()).isEqualTo(entries);
  }

  @Test
  void concurrentChangesCannotExceedTheLimitTogether() {
    var first = master.term.commit(create("first", 10_000));
    assertThat(master.failure(master.term.commit(create("second", 10_000))))
        .isEqualTo(Code.NO_SPACE);
    master.await(first);
    commit(create("third", 4000));
  }

  @Test
  void everyKindOfGrowthIsRefusedAtTheLimit() {
    long version = commit(put("old")).commandIndex();
    fill();
    for (var command :
        List.of(
            create("new", 1),
            change(new ClusterVolumeChange.Grow("v", 10 * EXTENT)),
            change(snapshot("snapshot")),
            change(new ClusterVolumeChange.Batch(List.of(snapshot("snapshot")))),
            change(new ClusterVolumeChange.Clone("v", "clone", "clone", null, new TreeSet<>())),
            put("new"),
            change(new ClusterFileChange.Copy(version, "new", null, FilePrecondition.NONE)),
            change(new ClusterFileChange.BeginUpload("new", new TreeMap<>())),
            change(new ClusterFileChange.SetProperty(S3PropertyKeys.BUCKET + "new", null, "")),
            new ClusterMetadataCommand.BeginErasureCoding("v", 1, 4, 2))) {
      assertThat(master.failure(master.term.commit(command)))
          .as("%s", command)
          .isEqualTo(Code.NO_SPACE);
    }
  }

  @Test
  void writesRepairAndRetriesWorkAtTheLimit() {
    var snapshot = change(snapshot("snapshot"));
    commit(snapshot);
    fill();

    commit(snapshot);
    long epoch = attach();
    var child = commit(new ClusterMetadataCommand.BeginOpen("v", epoch, 0));
    commit(
        new ClusterMetadataCommand.CommitOpen(
            "v", epoch, 0, child.pid(), child.commandIndex(), List.of("a", "b")));
    commit(new ClusterMetadataCommand.AddReplica(child.pid(), "c"));
    commit(change(new ClusterFileChange.CreateSegment(DirectoryStorageRule.DEFAULT.redundancy())));
    commit(new RollbackMarkerStore(state).advance("a", Instant.EPOCH));
  }

  @Test
  void deletionsWorkAtTheLimitAndFreeMemory() {
    commit(put("old"));
    fill();

    commit(change(new ClusterFileChange.Delete("old", FilePrecondition.NONE)));
    commit(change(new ClusterVolumeChange.Update("large", null, List.of(), List.of(), true, null)));
    commit(change(new ClusterVolumeChange.Delete("large")));
    do {
      commit(new ClusterMetadataCommand.ScanSpace());
    } while (state.isScanUnfinished());

    commit(create("new", 10_000));
  }

  @Test
  void copyOnWriteIsRefusedAtTwiceTheLimit() {
    commit(change(snapshot("snapshot")));
    var limiter = new MetadataMemoryLimiter(state, state.memory().usedBytes() / 2);
    var open = new ClusterMetadataCommand.BeginOpen("v", attach(), 0);
    assertThat(master.failure(limiter.admit(open, master.term::commit))).isEqualTo(Code.NO_SPACE);
  }

  /// Adds a volume, and then snapshots and uploads until one of each is refused.
  private void fill() {
    commit(create("large", 15_000));
    repeatUntilRefused(name -> change(snapshot(name)));
    repeatUntilRefused(name -> change(new ClusterFileChange.BeginUpload(name, new TreeMap<>())));
  }

  private void repeatUntilRefused(Function<String, ClusterMetadataCommand> command) {
    for (int number = 0; number < 1000; number++) {
      var result = master.term.commit(command.apply("filler-" + number));
      if (result.isCompletedExceptionally()) {
        return;
      }
      master.await(result);
    }
    throw new AssertionError("the limit was not reached");
  }

  private long attach() {
    return commit(new ClusterMetadataCommand.GrantLease("v", "g", "g", 1, 1)).commandIndex();
  }

  private ClusterMetadataCommandResult.Applied commit(ClusterMetadataCommand command) {
    return master.await(master.term.propose(command));
  }

  private static ClusterMetadataCommand create(String name, int extents) {
    var options = new ClusterVolumeChange.Options(3, 2, false, null, false);
    return change(
        new ClusterVolumeChange.Create(name, name, extents * EXTENT, options, new TreeSet<>()));
  }

  private static ClusterVolumeChange snapshot(String name) {
    return new ClusterVolumeChange.Snapshot(
        List.of(new ClusterVolumeChange.SnapshotSpec("v", name, name, new TreeSet<>())));
  }

  private static ClusterMetadataCommand put(String path) {
    var empty = new ClusterFileChange.UploadContent(0, 0, null, "etag");
    return change(new ClusterFileChange.Put(path, empty, new TreeMap<>(), FilePrecondition.NONE));
  }

  private static ClusterMetadataCommand change(ClusterVolumeChange change) {
    return new ClusterMetadataCommand.ChangeVolumes(change.toString(), change, Instant.EPOCH);
  }

  private static ClusterMetadataCommand change(ClusterFileChange change) {
    return new ClusterMetadataCommand.ChangeFiles(0, change, Instant.EPOCH);
  }
}
