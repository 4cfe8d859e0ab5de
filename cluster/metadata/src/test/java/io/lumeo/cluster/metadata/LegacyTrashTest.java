package io.lumeo.cluster.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.files.ClusterFileChange;
import io.lumeo.cluster.protocol.files.FilePrecondition;
import io.lumeo.cluster.protocol.files.ObjectLockConfig;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/// The activation of protocol 1.3 marks the trash that protocol 1.2 has left.
class LegacyTrashTest {
  private static final Duration DAY = Duration.ofDays(1);
  private static final ClusterMetadataCommand ACTIVATE =
      new ClusterMetadataCommand.ActivateProtocol();
  private static final ClusterFileChange LOCK =
      new ClusterFileChange.ConfigureObjectLock("v", ObjectLockConfig.NO_DEFAULT_RETENTION);
  private final FileModelCluster model = new FileModelCluster();

  @Test
  void marksOnlyHistoryWithoutVersioningAndObjectLock() {
    model.apply(new ClusterFileChange.EnableVersioning("v"));
    model.apply(LOCK);
    model.apply(FileModelCluster.setRule("v/none/", Duration.ZERO));
    model.apply(FileModelCluster.setRule("kept/", DAY));
    for (var path : List.of("v/none/k", "kept/k")) {
      model.put(path);
      model.delete(path);
    }
    var trash = List.of(model.put("b/k"), model.delete("b/k"));
    model.put("b/k");

    model.upgrade();
    model.apply(FileModelCluster.setRule("b/", DAY));

    assertThat(trashed()).isEqualTo(trash);
  }

  @Test
  void versioningWaitsForThePagedScanWhichSurvivesASnapshot() throws IOException {
    model.apply(new ClusterFileChange.EnableVersioning("v"));
    model.apply(FileModelCluster.setRule("v/none/", Duration.ZERO));
    var paths = IntStream.range(0, 300).mapToObj(i -> "b/" + i).toList();
    model.putAll(paths);
    model.applyAll(
        paths.stream().map(path -> new ClusterFileChange.Delete(path, FilePrecondition.NONE)));
    var advance = new ClusterMetadataCommand.AdvanceFileScans(model.now);

    model.cluster.apply(ACTIVATE);
    model.cluster.state.load(new ByteArrayInputStream(ModelCluster.image(model.cluster.state)));

    assertThat(model.files().isProtocolActivated()).isTrue();
    assertThat(trashed()).hasSize(500);
    var changes =
        List.of(
            new ClusterFileChange.EnableVersioning("b"),
            FileModelCluster.setRule("", DAY),
            new ClusterFileChange.RemoveRule("v/none/"),
            LOCK);
    changes.forEach(change -> model.assertRejected(Code.BUSY, change));
    model.apply(FileModelCluster.setRule("v/", DAY));

    model.cluster.apply(advance);
    model.cluster.apply(ACTIVATE);
    assertThat(trashed()).hasSize(600);
    changes.forEach(model::apply);
  }

  @Test
  void needsNoScanWithoutHistory() {
    model.put("b/k");
    model.cluster.apply(ACTIVATE);

    assertThat(model.files().hasPendingScans()).isFalse();
    model.apply(new ClusterFileChange.EnableVersioning("b"));
  }

  private List<Long> trashed() {
    return model.ids().stream()
        .filter(id -> model.namespace().version(id).orElseThrow().trashed() != null)
        .toList();
  }
}
