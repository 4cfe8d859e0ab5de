package io.lumeo.s3;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.cluster.protocol.files.LifecycleConfig;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LifecycleXmlCodecTest {
  private static final String TAG = "<Tag><Key>k</Key><Value>v</Value></Tag>";
  private static final String ALL = "<Filter><Prefix></Prefix></Filter>";
  private static final String EXPIRE = "<Expiration><Days>1</Days></Expiration>";
  private static final String ABORT =
      "<AbortIncompleteMultipartUpload><DaysAfterInitiation>2</DaysAfterInitiation>"
          + "</AbortIncompleteMultipartUpload>";

  @ParameterizedTest
  @CsvSource({
    "<Prefix>a/</Prefix>," + EXPIRE + ABORT,
    ALL + ",<Expiration><Date>2030-01-01T00:00:00.000Z</Date></Expiration>",
    ALL + ",<Expiration><ExpiredObjectDeleteMarker>true</ExpiredObjectDeleteMarker></Expiration>",
    "<Filter>" + TAG + "</Filter>," + EXPIRE,
    "<Filter><And><Prefix>a</Prefix>"
        + TAG
        + "<ObjectSizeGreaterThan>0</ObjectSizeGreaterThan>"
        + "<ObjectSizeLessThan>9</ObjectSizeLessThan></And></Filter>,"
        + "<NoncurrentVersionExpiration><NoncurrentDays>3</NoncurrentDays>"
        + "<NewerNoncurrentVersions>4</NewerNoncurrentVersions></NoncurrentVersionExpiration>"
  })
  void ruleIsReturnedAsItWasWritten(String filter, String actions) throws IOException {
    var xml = LifecycleXmlCodec.format(parse(filter, actions)).toBytes();
    assertThat(new String(xml, UTF_8)).contains(rule(filter, actions));
  }

  @ParameterizedTest
  @CsvSource({
    "''," + EXPIRE + ",MALFORMED_XML",
    "<Filter><Suffix>.log</Suffix></Filter>," + EXPIRE + ",MALFORMED_XML",
    "<Filter>logs/</Filter>," + EXPIRE + ",MALFORMED_XML",
    "<Filter><Prefix>a</Prefix><Prefix>b</Prefix></Filter>," + EXPIRE + ",MALFORMED_XML",
    ALL + "<Filter><Prefix>a</Prefix></Filter>," + EXPIRE + ",MALFORMED_XML",
    ALL + ",<Expiration><Days>1</Days><Date>2030-01-01T00:00:00Z</Date></Expiration>,MALFORMED_XML",
    ALL + ",<Expiration><Days>-1</Days></Expiration>,INVALID_ARGUMENT",
    ALL + ",<Expiration><Date>2030-01-01T01:00:00Z</Date></Expiration>,INVALID_ARGUMENT",
    ALL + ",'',INVALID_REQUEST",
    "<Filter>" + TAG + "</Filter>," + ABORT + ",INVALID_REQUEST",
    ALL + "," + EXPIRE + "<Transition><Days>1</Days></Transition>,INVALID_STORAGE_CLASS"
  })
  void ruleThatIsAmbiguousOrUnsupportedIsRejected(
      String filter, String actions, S3Exception.Code code) {
    assertThatThrownBy(() -> parse(filter, actions))
        .isInstanceOfSatisfying(S3Exception.class, e -> assertThat(e.code()).isEqualTo(code));
  }

  private static LifecycleConfig parse(String filter, String actions) throws IOException {
    var xml = "<LifecycleConfiguration>" + rule(filter, actions) + "</LifecycleConfiguration>";
    return LifecycleXmlCodec.parse(
        XmlElement.parse(new ByteArrayInputStream(xml.getBytes(UTF_8)), LifecycleXmlCodec.ROOT));
  }

  private static String rule(String filter, String actions) {
    return "<Rule><ID>r</ID>%s<Status>Enabled</Status>%s</Rule>".formatted(filter, actions);
  }
}
