package io.lumeo.s3;

import static io.lumeo.s3.auth.AwsSignatureV4Test.refused;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.http.HeaderValidator;
import io.lumeo.http.PercentEncoding;
import io.lumeo.s3.S3Exception.Code;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class HostileS3InputTest {
  @Test
  void xmlHasNoEntitiesAndIsBounded() throws IOException {
    assertThat(parse("<a xmlns='x'><k> 1&amp;<![CDATA[<]]>&#50; </k></a>").text("k"))
        .hasValue(" 1&<2 ");
    for (var hostile :
        List.of(
            "<!DOCTYPE a [<!ENTITY e SYSTEM 'file:///etc/passwd'>]><a>&e;</a>",
            "<!DOCTYPE a [<!ENTITY e 'ha'><!ENTITY f '&e;&e;'>]><a>&f;</a>",
            "<a>&e;</a>",
            "<a>".repeat(9) + "</a>".repeat(9),
            "<a>" + "<b/>".repeat(50_000) + "</a>",
            "<a>" + " ".repeat(4 << 20) + "</a>",
            "<b/>",
            "<a>",
            "")) {
      refused(Code.MALFORMED_XML, () -> parse(hostile));
    }
  }

  @Test
  void aKeyCannotWriteXml() throws IOException {
    var key = "</k><k>&amp;]]>\r\n键";
    assertThat(parse(new String(new XmlBuilder("a").add("k", key).toBytes(), UTF_8)).text("k"))
        .hasValue(key);
  }

  @Test
  void urisAreUnambiguous() throws IOException {
    assertThat(PercentEncoding.decode("a+b%2B%E9%94%AE")).isEqualTo("a+b+键");
    for (var hostile : List.of("%", "%4", "%zz", "%C0%AF", "%ED%A0%80", "é")) {
      refused(Code.INVALID_URI, () -> PercentEncoding.decode(hostile));
    }
    refused(Code.INVALID_ARGUMENT, () -> PercentEncoding.parameters("prefix=mine/&%70refix="));
  }

  @Test
  void ambiguousFramingIsDetected() {
    assertThat(
            List.of(
                Map.of("host", "a"),
                Map.of("content-length", "5"),
                Map.of("transfer-encoding", "chunked")))
        .allMatch(HeaderValidator::hasUnambiguousFraming);
    assertThat(
            List.of(
                Map.of("content-length", "5", "transfer-encoding", "chunked"),
                Map.of("content-length", "0,5"),
                Map.of("content-length", "+5"),
                Map.of("transfer-encoding", "identity,chunked"),
                Map.of("transfer-encoding ", "chunked"),
                Map.of("note", "a\nContent-Length: 5")))
        .noneMatch(HeaderValidator::hasUnambiguousFraming);
  }

  @Test
  void aRangeStaysInsideItsObject() throws IOException {
    assertThat(ByteRange.parseRange("bytes=4-9999999999999999999", 10))
        .hasValue(new ByteRange(4, 6));
    assertThat(ByteRange.parseRange("bytes=-99", 10)).hasValue(new ByteRange(0, 10));
    for (var ignored : List.of("bytes=-", "bytes=5-4", "bytes=0-1,3-4", "lines=1-2")) {
      assertThat(ByteRange.parseRange(ignored, 10)).isEmpty();
    }
    refused(Code.INVALID_RANGE, () -> ByteRange.parseRange("bytes=10-", 10));
    refused(Code.INVALID_RANGE, () -> ByteRange.parseRange("bytes=-0", 10));
    refused(Code.INVALID_RANGE, () -> ByteRange.parseCopySourceRange("bytes=0-10", 10));
  }

  @Test
  void theMetadataOfAFileCannotWriteHeaders() {
    assertThat(
            ObjectMetadataMapper.toHeaders(
                Map.of("Note", "a\r\nSet-Cookie: b", "a b", "c", "x-amz-version-id", "1")))
        .containsOnlyKeys("content-type", "x-amz-meta-note", "x-amz-missing-meta")
        .containsEntry("x-amz-meta-note", "=?UTF-8?B?YQ0KU2V0LUNvb2tpZTogYg==?=");
  }

  private static XmlElement parse(String text) throws IOException {
    return XmlElement.parse(new ByteArrayInputStream(text.getBytes(UTF_8)), "a");
  }
}
