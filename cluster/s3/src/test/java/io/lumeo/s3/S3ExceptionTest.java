package io.lumeo.s3;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.problem.Remedy;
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

  @Test
  void explainsAMissingQuorumButHidesTheAddressOfALeader() {
    var code = ClusterException.Code.NOT_LEADER;
    var noQuorum =
        S3Exception.of(new ClusterException(code, "no quorum", Remedy.manual("start b")));
    var redirect = S3Exception.of(new ClusterException(code, "try 10.0.0.1:9000", "10.0.0.1:9000"));

    assertThat(noQuorum.code()).isEqualTo(S3Exception.Code.SERVICE_UNAVAILABLE);
    assertThat(noQuorum).hasMessageContaining("no quorum; start b");
    assertThat(redirect).hasMessageNotContaining("10.0.0.1");
  }
}
