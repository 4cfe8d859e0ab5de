package io.lumeo.s3;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.cluster.files.VersionedFileStore;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.files.DirectoryStorageRule;
import io.lumeo.cluster.protocol.files.FileListingPage;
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

class BucketManagerTest {

  /// Otherwise nothing could be deleted to free memory.
  @Test
  void bucketIsWritableWhenMastersCannotRegisterIt() {
    assertThatCode(() -> refusing(Code.NO_SPACE).requireAndRegister("directory"))
        .doesNotThrowAnyException();
    assertThatThrownBy(() -> refusing(Code.NOT_LEADER).requireAndRegister("directory"))
        .hasMessage("refused");
  }

  @Test
  void nonS3WriteDuringSuspensionKeepsItsVersionId() {
    var suspended = BucketVersioning.ALWAYS.withTransition(10, false);
    var mark = suspended.nullMarker("b/k");
    assertThat(suspended.idOf(version(11, "b/k", mark))).isEqualTo("null");
    assertThat(suspended.idOf(version(12, "b/k", Map.of()))).isEqualTo("12");
    assertThat(suspended.idOf(version(13, "b/copy", mark))).isEqualTo("13");

    var again = suspended.withTransition(20, true).withTransition(30, false);
    assertThat(again.idOf(version(11, "b/k", mark))).isEqualTo("null");
    assertThat(again.idOf(version(21, "b/k", mark))).isEqualTo("21");
    assertThat(again.idOf(version(31, "b/k", mark))).isEqualTo("31");
  }

  private static FileVersion version(long id, String path, Map<String, String> metadata) {
    return new FileVersion(id, path, 0, Instant.EPOCH, "", new TreeMap<>(metadata), false, true);
  }

  /// Of a cluster whose directory has files and no property, and that sets none.
  private BucketManager refusing(Code code) {
    var files =
        Proxy.newProxyInstance(
            VersionedFileStore.class.getClassLoader(),
            new Class<?>[] {VersionedFileStore.class},
            (_, method, _) ->
                switch (method.getName()) {
                  case "property" -> Optional.empty();
                  case "rule" -> DirectoryStorageRule.DEFAULT;
                  case "list" ->
                      new FileListingPage(
                          RecordSamples.of(FileVersion.class), List.of(), null, false);
                  default -> throw new ClusterException(code, "refused");
                });
    return new BucketManager((VersionedFileStore) files, InstantSource.system());
  }
}
