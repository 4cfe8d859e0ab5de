package io.lumeo.s3.checksum;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cluster.protocol.files.MultipartUpload;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

class ChecksumAlgorithmTest {
  /// The check values of the catalog of parameterized CRCs.
  @Test
  void theCrcsAreTheStandardOnes() {
    var text = "123456789".getBytes(US_ASCII);
    assertThat(HexFormat.of().formatHex(ChecksumAlgorithm.CRC32.compute(text)))
        .isEqualTo("cbf43926");
    assertThat(HexFormat.of().formatHex(ChecksumAlgorithm.CRC32C.compute(text)))
        .isEqualTo("e3069283");
    assertThat(HexFormat.of().formatHex(ChecksumAlgorithm.CRC64NVME.compute(text)))
        .isEqualTo("ae8b14860a799888");
  }

  @Test
  void partCrcsCombineToObjectCrc() {
    var whole = new byte[100_003];
    new Random(1).nextBytes(whole);
    int[] borders = {0, 1, 1, 65_537, whole.length};
    for (var crc :
        List.of(ChecksumAlgorithm.CRC32, ChecksumAlgorithm.CRC32C, ChecksumAlgorithm.CRC64NVME)) {
      var parts = new ArrayList<MultipartUpload.Part>();
      for (int number = 1; number < borders.length; number++) {
        var bytes = Arrays.copyOfRange(whole, borders[number - 1], borders[number]);
        var checksum = new ChecksumAlgorithm.ChecksumValue(crc, crc.compute(bytes)).text();
        parts.add(
            new MultipartUpload.Part(number, number, bytes.length, "", checksum, Instant.EPOCH));
      }
      assertThat(new MultipartChecksum(crc, true).combine(parts))
          .isEqualTo(new ChecksumAlgorithm.ChecksumValue(crc, crc.compute(whole)));
    }
  }
}
