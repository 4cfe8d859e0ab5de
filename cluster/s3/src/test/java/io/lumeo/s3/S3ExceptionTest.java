package io.lumeo.s3;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cluster.protocol.ClusterException;
import org.junit.jupiter.api.Test;

class S3ExceptionTest {
  @Test
  void reportsDamageWithoutRevealingWhereTheDataIsStored() {
    var error =
        S3Exception.of(
            new ClusterException(ClusterException.Code.DAMAGED, "bad checksum on /srv/disk1"));

    assertThat(error.code()).isEqualTo(S3Exception.Code.INTERNAL_ERROR);
    assertThat(error).hasMessageContaining("damaged").hasMessageNotContaining("/srv/disk1");
  }
}
