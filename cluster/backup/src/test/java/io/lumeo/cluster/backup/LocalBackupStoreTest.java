package io.lumeo.cluster.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.common.ProgressMonitor;
import io.lumeo.common.Sha256;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LocalBackupStoreTest {
  @TempDir Path directory;

  @Test
  void anUnpublishedBackupIsInvisibleAndLeavesNothing() throws Exception {
    try (var store = new LocalBackupStore(directory);
        var draft = store.begin(ProgressMonitor.none())) {
      draft.write("file", out -> out.write(1));
      assertThat(ClusterBackupKind.DATA.listNewestFirst(store)).isEmpty();
    }
    assertThat(directory).isEmptyDirectory();
  }

  @Test
  void aSharedFileOutlivesTheBackupThatWroteIt() throws Exception {
    try (var store = new LocalBackupStore(directory)) {
      try (var draft = store.begin(ProgressMonitor.none())) {
        draft.write("file", out -> out.write(1));
        draft.publish("old");
      }
      try (var draft = store.begin(ProgressMonitor.none())) {
        draft.link("old", "file");
        draft.publish("new");
      }
      store.delete(ClusterBackupKind.DATA, List.of("old"), ProgressMonitor.none());
      assertThat(store.contents("new").matchesChecksum("file", Sha256.hex(new byte[] {1})))
          .isTrue();
    }
  }
}
