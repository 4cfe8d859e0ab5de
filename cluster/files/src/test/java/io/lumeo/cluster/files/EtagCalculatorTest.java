package io.lumeo.cluster.files;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.cluster.protocol.ClusterException.Code;
import java.io.ByteArrayInputStream;
import java.util.List;
import org.junit.jupiter.api.Test;

class EtagCalculatorTest {
  private static final String EMPTY_MD5 = "d41d8cd98f00b204e9800998ecf8427e";

  @Test
  void aMultipartEtagIsThatOfS3() {
    assertThat(EtagCalculator.multipart(List.of(EMPTY_MD5)))
        .isEqualTo("59adb24ef3cdbe0297f05b395827453f-1");
  }

  @Test
  void aStreamWithAnotherMd5FailsAtItsEnd() {
    assertThatThrownBy(() ->
            EtagCalculator.verifying(EMPTY_MD5, new ByteArrayInputStream(new byte[1]))
                .readAllBytes())
        .hasFieldOrPropertyWithValue("code", Code.INVALID);
  }
}
