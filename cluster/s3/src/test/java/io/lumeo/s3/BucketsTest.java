package io.lumeo.s3;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.cluster.files.FileStore;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.files.DirectoryRule;
import io.lumeo.cluster.protocol.files.FilePage;
import io.lumeo.cluster.protocol.files.FileVersion;
import io.lumeo.testing.RecordSamples;
import java.lang.reflect.Proxy;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class BucketsTest {

  /// Otherwise nothing could be deleted to free memory.
  @Test
  void aDirectoryCanBeChangedThoughTheMastersHaveNoMemoryToKeepItsBucket() {
    assertThatCode(() -> refusing(Code.NO_SPACE).requireAndKeep("directory"))
        .doesNotThrowAnyException();
    assertThatThrownBy(() -> refusing(Code.NOT_LEADER).requireAndKeep("directory"))
        .hasMessage("refused");
  }

  @Test
  void whatAnotherClientWritesDuringASuspensionKeepsItsNumber() {
    var suspended = Versioning.ALWAYS.switchedAfter(10, false);
    var mark = suspended.mark("b/k");
    assertThat(suspended.idOf(version(11, "b/k", mark))).isEqualTo("null");
    assertThat(suspended.idOf(version(12, "b/k", Map.of()))).isEqualTo("12");
    assertThat(suspended.idOf(version(13, "b/copy", mark))).isEqualTo("13");

    var again = suspended.switchedAfter(20, true).switchedAfter(30, false);
    assertThat(again.idOf(version(11, "b/k", mark))).isEqualTo("null");
    assertThat(again.idOf(version(21, "b/k", mark))).isEqualTo("21");
    assertThat(again.idOf(version(31, "b/k", mark))).isEqualTo("31");
  }

  private static FileVersion version(long id, String path, Map<String, String> metadata) {
    return new FileVersion(id, path, 0, Instant.EPOCH, "", new TreeMap<>(metadata), false, true);
  }

  /// Of a cluster whose directory has files and no property, and that sets none.
  private Buckets refusing(Code code) {
    var files =
        Proxy.newProxyInstance(
            FileStore.class.getClassLoader(),
            new Class<?>[] {FileStore.class},
            (_, method, _) ->
                switch (method.getName()) {
                  case "property" -> Optional.empty();
                  case "rules" -> List.of(DirectoryRule.DEFAULT);
                  case "list" ->
                      new FilePage(RecordSamples.of(FileVersion.class), List.of(), null, false);
                  default -> throw new ClusterException(code, "refused");
                });
    return new Buckets((FileStore) files, InstantSource.system());
  }
}
