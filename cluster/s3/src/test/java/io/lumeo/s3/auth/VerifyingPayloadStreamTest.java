package io.lumeo.s3.auth;

import static io.lumeo.s3.auth.AwsSignatureV4Test.refused;
import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.s3.S3Exception.Code;
import io.lumeo.s3.S3Request;
import io.lumeo.s3.VerifyingPayloadStream;
import io.lumeo.s3.checksum.ChecksumAlgorithm;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.util.Base64;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class VerifyingPayloadStreamTest {
  private static final byte[] BODY = {1, 2, 3};
  private static final byte[] MD5 = ChecksumAlgorithm.MD5.compute(BODY);

  @ParameterizedTest
  @ValueSource(strings = {"content-md5", "x-amz-checksum-md5"})
  void anMd5HeaderIsComparedWithTheMd5OfTheUpload(String header) throws IOException {
    var intact = payload(header);
    intact.useMd5(() -> MD5);
    assertThat(intact.readAllBytes()).isEqualTo(BODY);

    var damaged = payload(header);
    damaged.useMd5(() -> new byte[MD5.length]);
    refused(Code.BAD_DIGEST, damaged::readAllBytes);
  }

  private static VerifyingPayloadStream payload(String header) throws IOException {
    var headers = Map.of(header, Base64.getEncoder().encodeToString(MD5));
    var request = S3Request.of("PUT", "/bucket/key", "", headers, new ByteArrayInputStream(BODY));
    return new VerifyingPayloadStream(request, new ChunkSignatureVerifier("secret", "", ""))
        .enableChecksum(null, _ -> {});
  }
}
