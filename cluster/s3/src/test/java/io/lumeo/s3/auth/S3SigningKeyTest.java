package io.lumeo.s3.auth;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/// Client and server share this key, so only a signature from elsewhere shows it right.
class S3SigningKeyTest {
  @Test
  void signsTheExampleOfAmazonsReference() {
    var scope = "20130524/us-east-1/s3/aws4_request";
    var request = "7344ae5b7ee6c3e7e6b0fe0640412a37625d1fbfff95c48bbb2dc43964946972";
    var key = new S3SigningKey("wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY", scope);

    assertThat(key.sign(S3SigningKey.ALGORITHM, "20130524T000000Z", scope, request))
        .isEqualTo("f0e8bdb87c964420e857bd35b5d6ed310bd44f0170aba48dd91039c6036bdb41");
  }
}
