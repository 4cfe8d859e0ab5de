package io.lumeo.cluster.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cluster.protocol.files.ClusterFileChange;
import io.lumeo.cluster.protocol.files.DirectoryStorageRuleUpdate;
import java.io.IOException;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// The trash never becomes part of a bucket's history, and a rule inherits what it does not set.
class BucketIsolationTest {
  private final FileModelCluster model = new FileModelCluster();

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void versioningNeitherRevivesNorKeepsTheTrash(boolean deletedAfterUpgrade) {
    if (deletedAfterUpgrade) {
      model.upgrade();
    }
    long deleted = model.put("b/k");
    model.delete("b/k");
    long current = model.put("b/k");

    model.upgrade();
    model.apply(new ClusterFileChange.EnableVersioning("b"));
    model.collectAfter(Duration.ofHours(1));
    assertThat(model.namespace().version(deleted))
        .hasValueSatisfying(it -> assertThat(it.trashed()).isTrue());

    model.collectAfter(Duration.ofDays(1));
    assertThat(model.ids()).containsExactly(current);
  }

  @Test
  void aSubdirectoryWithItsOwnReplicaCountGetsTheBucketsVersioning() throws IOException {
    model.upgrade();
    var edit = new DirectoryStorageRuleUpdate(null, null, 1, null, null, null, null);
    model.apply(edit.toChange(edit.applyTo("b/db/", model.files().rule("b/db/"))));
    model.apply(new ClusterFileChange.EnableVersioning("b"));

    long first = model.put("b/db/k");
    long second = model.put("b/db/k");
    model.collectAfter(Duration.ofDays(30));

    assertThat(model.ids()).containsExactly(first, second);
    assertThat(model.files().rule("b/db/k").redundancy().replicas()).isOne();
  }
}
