package io.lumeo.s3.auth;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.lumeo.http.PercentEncoding;
import io.lumeo.s3.S3Exception;
import io.lumeo.s3.S3Exception.Code;
import io.lumeo.s3.S3Request;
import io.lumeo.s3.VerifyingPayloadStream;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;

/// The worked examples of Amazon's reference for Signature Version 4, and what an attacker can make
/// of them.
public class AwsSignatureV4Test {
  private static final String SECRET = "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY";
  private static final String CREDENTIAL = "EXAMPLE/20130524/us-east-1/s3/aws4_request";
  private static final Instant NOW = Instant.parse("2013-05-24T00:00:00Z");
  private static final String OBJECT = "/examplebucket/chunkObject.txt";

  private static final List<String> CHUNKS =
      List.of(
          chunk(65_536, "ad80c730a21e5b8d04586a2213dd63b9a0e99e0e2307b0ade35a65485a288648"),
          chunk(1024, "0055627c9e194cb4542bae2aa5492e3c1575bbb81b612b7d234b86a503ef5497"),
          chunk(0, "b6c6ea8a5354eaf15b3cb7646744f4275b71ea724fed81ceb9323e279d449df9"));

  private static final String CHUNKS_BEFORE_TRAILER =
      chunk(65_536, "b474d8862b1487a5145d686f57f013e54db672cee1c953b3010fb58501ef5aa2")
          + chunk(1024, "1c1344b170168f8e65b41376b44b20fe354e373826ccbbe2c1d40a8cae51e5c7")
          + "0;chunk-signature=2ca2aba2005185cf7159c6277faf83795951dd77a3a99e6e65d5c9f85863f992\r\n";

  private static final String CHECKSUM = "x-amz-checksum-crc32c:sOO8/Q==\r\n";
  private static final String TRAILER_SIGNATURE =
      "x-amz-trailer-signature:d81f82fc3505edab99d459891051a732e8730629a2e4a59689829ca17fe2e435\r\n\r\n";

  @Test
  void aSignatureCoversMethodPathQueryAndHeaders() throws IOException {
    assertThat(read(request("GET", "/test.txt", "", get(), ""), NOW)).isEmpty();

    var otherRange = get();
    otherRange.put("range", "bytes=0-99");
    for (var forged :
        List.of(
            request("DELETE", "/test.txt", "", get(), ""),
            request("GET", "/a/../test.txt", "", get(), ""),
            request("GET", "/test.txt", "versionId=1", get(), ""),
            request("GET", "/test.txt", "", otherRange, ""))) {
      refused(Code.SIGNATURE_DOES_NOT_MATCH, () -> read(forged, NOW));
    }
    refused(
        Code.CONTENT_SHA256_MISMATCH, () -> read(request("GET", "/test.txt", "", get(), "x"), NOW));
  }

  @Test
  void clocksMayDifferByAQuarterOfAnHour() throws IOException {
    var request = request("GET", "/test.txt", "", get(), "");
    for (int sign : List.of(-1, 1)) {
      assertThat(read(request, NOW.plusSeconds(sign * 900L))).isEmpty();
      refused(Code.REQUEST_TIME_TOO_SKEWED, () -> read(request, NOW.plusSeconds(sign * 901L)));
    }
  }

  @Test
  void aPresignedUrlHoldsForItsTimeAndTakesNoMoreHeaders() throws IOException {
    var query =
        "X-Amz-Algorithm=AWS4-HMAC-SHA256&X-Amz-Credential=AKIA"
            + "IOSFODNN7"
            + PercentEncoding.encode(CREDENTIAL)
            + "&X-Amz-Date=20130524T000000Z&X-Amz-Expires=86400&X-Amz-SignedHeaders=host"
            + "&X-Amz-Signature=aeeed9bbccd4d02ee5c0109b86d86835f995330da4c265957d157751f604d404";
    var headers = new HashMap<>(Map.of("host", "examplebucket.s3.amazonaws.com"));
    var request = request("GET", "/test.txt", query, headers, "");
    var longer = request("GET", "/test.txt", query.replace("86400", "96400"), headers, "");

    assertThat(read(request, NOW.plusSeconds(86_399))).isEmpty();
    refused(Code.ACCESS_DENIED, () -> read(request, NOW.plusSeconds(86_400)));
    refused(Code.ACCESS_DENIED, () -> read(request, NOW.minusSeconds(901)));
    refused(Code.SIGNATURE_DOES_NOT_MATCH, () -> read(longer, NOW));
    headers.put("x-amz-copy-source", "other/secret");
    refused(Code.ACCESS_DENIED, () -> read(request, NOW));
  }

  @Test
  void aPresignedChecksumBindsUnlessItIsThatOfNothing() throws IOException {
    var beforeTheBody = request("PUT", "/a", "x-amz-checksum-crc32=AAAAAA%3D%3D", Map.of(), "body");
    var ofTheBody = request("PUT", "/a", "x-amz-checksum-crc32=26gLsg%3D%3D", Map.of(), "body");

    assertThat(beforeTheBody.withQueryHeaders().header("x-amz-checksum-crc32")).isEmpty();
    assertThat(ofTheBody.withQueryHeaders().header("x-amz-checksum-crc32")).contains("26gLsg==");
  }

  @Test
  void chunksCannotBeChangedDroppedMovedOrCutOff() throws IOException {
    var whole = String.join("", CHUNKS);
    assertThat(chunked(whole)).isEqualTo("a".repeat(66_560));

    for (var forged :
        List.of(
            whole.replaceFirst("aaaa\r\n", "aaab\r\n"),
            CHUNKS.get(0) + CHUNKS.get(2),
            CHUNKS.get(1) + CHUNKS.get(0) + CHUNKS.get(2),
            whole.replaceAll(";chunk-signature=\\w+", ""))) {
      refused(Code.SIGNATURE_DOES_NOT_MATCH, () -> chunked(forged));
    }
    for (var cut :
        List.of("", whole.substring(0, 1000), CHUNKS.get(0) + CHUNKS.get(1), "1".repeat(300))) {
      refused(Code.INCOMPLETE_BODY, () -> chunked(cut));
    }
  }

  @Test
  void aTrailerCannotBeChangedOrDropped() throws IOException {
    assertThat(trailed(CHECKSUM + TRAILER_SIGNATURE)).hasSize(66_560);
    assertThat(trailed(CHECKSUM.replace("\r\n", "\n\r\n") + TRAILER_SIGNATURE)).hasSize(66_560);

    refused(
        Code.SIGNATURE_DOES_NOT_MATCH,
        () -> trailed(CHECKSUM.replace("sOO8", "AAAA") + TRAILER_SIGNATURE));
    refused(Code.SIGNATURE_DOES_NOT_MATCH, () -> trailed(CHECKSUM + "\r\n"));
    refused(Code.BAD_DIGEST, () -> trailed("\r\n"));
  }

  private static Map<String, String> get() {
    return signed(
        Map.of(
            "host", "examplebucket.s3.amazonaws.com",
            "range", "bytes=0-9",
            "x-amz-content-sha256",
                "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855"),
        "f0e8bdb87c964420e857bd35b5d6ed310bd44f0170aba48dd91039c6036bdb41");
  }

  private static String chunked(String body) throws IOException {
    var headers = streaming("STREAMING-AWS4-HMAC-SHA256-PAYLOAD");
    headers.put("content-length", "66824");
    var seed = "4f232c4386841ef735655705268965c44a0e4690baa4adea153f7db9fa80a0a9";
    return read(request("PUT", OBJECT, "", signed(headers, seed), body), NOW);
  }

  private static String trailed(String trailer) throws IOException {
    var headers = streaming("STREAMING-AWS4-HMAC-SHA256-PAYLOAD-TRAILER");
    headers.put("x-amz-trailer", "x-amz-checksum-crc32c");
    var seed = "106e2a8a18243abcf37539882f36619c00e2dfc72633413f02d3b74544bfeb8e";
    return read(
        request("PUT", OBJECT, "", signed(headers, seed), CHUNKS_BEFORE_TRAILER + trailer), NOW);
  }

  private static Map<String, String> streaming(String mode) {
    return new HashMap<>(
        Map.of(
            "host", "s3.amazonaws.com",
            "content-encoding", "aws-chunked",
            "x-amz-content-sha256", mode,
            "x-amz-decoded-content-length", "66560",
            "x-amz-storage-class", "REDUCED_REDUNDANCY"));
  }

  private static String chunk(int bytes, String signature) {
    return "%x;chunk-signature=%s\r\n%s\r\n".formatted(bytes, signature, "a".repeat(bytes));
  }

  private static Map<String, String> signed(Map<String, String> headers, String signature) {
    var all = new TreeMap<>(headers);
    all.put("x-amz-date", "20130524T000000Z");
    all.put(
        "authorization",
        "AWS4-HMAC-SHA256 Credential=%s,SignedHeaders=%s, Signature=%s"
            .formatted(CREDENTIAL, String.join(";", all.keySet()), signature));
    return all;
  }

  private static S3Request request(
      String method, String path, String query, Map<String, String> headers, String body)
      throws IOException {
    return S3Request.of(
        method, path, query, headers, new ByteArrayInputStream(body.getBytes(UTF_8)));
  }

  private static String read(S3Request request, Instant now) throws IOException {
    var payload =
        new VerifyingPayloadStream(
            request, AwsSignatureV4.parse(request, now).verify(SECRET).orElseThrow());
    return new String(payload.enableChecksum(null, _ -> {}).readAllBytes(), UTF_8);
  }

  public static void refused(Code code, ThrowingCallable call) {
    assertThatExceptionOfType(IOException.class)
        .isThrownBy(call)
        .extracting(failure -> S3Exception.of(failure).code())
        .isEqualTo(code);
  }
}
