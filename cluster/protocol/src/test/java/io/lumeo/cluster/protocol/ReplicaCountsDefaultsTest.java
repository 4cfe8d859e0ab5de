package io.lumeo.cluster.protocol;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.cluster.protocol.files.RedundancyPolicy;
import io.lumeo.common.json.JsonRecordMapper;
import org.junit.jupiter.api.Test;

class ReplicaCountsDefaultsTest {
  @Test
  void aNewReplicaCountResetsTheMinimumUnlessOneIsGiven() {
    var single = ReplicaCounts.of(1);
    assertThat(single.with(3, null)).isEqualTo(new ReplicaCounts(3, 2));
    assertThat(ReplicaCounts.DEFAULT.with(2, null)).isEqualTo(new ReplicaCounts(2, 1));
    assertThat(single.with(3, 1).isBelowDefault()).isTrue();
    assertThatThrownBy(() -> single.with(null, 2).validate("volume v"))
        .hasMessageContaining("minimum of 2");
  }

  @Test
  void aPolicyWithTheDefaultMinimumIsStoredAsInProtocolOneOne() {
    assertThat(JsonRecordMapper.fields(new RedundancyPolicy(3, null, 2)))
        .containsOnlyKeys("replicas", "erasureCoding");
    assertThat(JsonRecordMapper.fields(new RedundancyPolicy(3, null, 1)))
        .containsEntry("minReplicas", 1);
  }
}
