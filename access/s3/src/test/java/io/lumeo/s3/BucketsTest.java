package io.lumeo.s3;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.cluster.files.FileStore;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.FilePage;
import io.lumeo.cluster.protocol.FileVersion;
import io.lumeo.cluster.protocol.FolderRule;
import io.lumeo.testing.RecordSamples;
import java.lang.reflect.Proxy;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class BucketsTest {
  /// Or nothing could be deleted there, just when that is what helps.
  @Test
  void aFolderCanBeChangedThoughTheMastersHaveNoMemoryToKeepItsBucket() {
    assertThatCode(() -> refusing(Code.NO_SPACE).requireAndKeep("folder"))
        .doesNotThrowAnyException();
    assertThatThrownBy(() -> refusing(Code.NOT_LEADER).requireAndKeep("folder"))
        .hasMessage("refused");
  }

  /// Of a cluster whose folder has files and no property, and that sets none.
  private static Buckets refusing(Code code) {
    var files =
        Proxy.newProxyInstance(
            FileStore.class.getClassLoader(),
            new Class<?>[] {FileStore.class},
            (_, method, _) ->
                switch (method.getName()) {
                  case "property" -> Optional.empty();
                  case "rules" -> List.of(FolderRule.DEFAULT);
                  case "list" ->
                      new FilePage(RecordSamples.of(FileVersion.class), List.of(), null, false);
                  default -> throw new ClusterException(code, "refused");
                });
    return new Buckets((FileStore) files, InstantSource.system());
  }
}
