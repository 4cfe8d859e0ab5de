package io.lumeo.s3.checksum;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cluster.protocol.files.Upload;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

class ChecksumTest {
  /// The check values of the catalog of parameterized CRCs.
  @Test
  void theCrcsAreTheStandardOnes() {
    var text = "123456789".getBytes(US_ASCII);
    assertThat(HexFormat.of().formatHex(Checksum.CRC32.of(text))).isEqualTo("cbf43926");
    assertThat(HexFormat.of().formatHex(Checksum.CRC32C.of(text))).isEqualTo("e3069283");
    assertThat(HexFormat.of().formatHex(Checksum.CRC64NVME.of(text))).isEqualTo("ae8b14860a799888");
  }

  @Test
  void theCrcsOfPartsJoinToThatOfTheWhole() {
    var whole = new byte[100_003];
    new Random(1).nextBytes(whole);
    int[] borders = {0, 1, 1, 65_537, whole.length};
    for (var crc : List.of(Checksum.CRC32, Checksum.CRC32C, Checksum.CRC64NVME)) {
      var parts = new ArrayList<Upload.Part>();
      for (int number = 1; number < borders.length; number++) {
        var bytes = Arrays.copyOfRange(whole, borders[number - 1], borders[number]);
        var sum = new Checksum.Value(crc, crc.of(bytes)).text();
        parts.add(new Upload.Part(number, number, bytes.length, "", sum, Instant.EPOCH));
      }
      assertThat(new UploadChecksum(crc, true).join(parts))
          .isEqualTo(new Checksum.Value(crc, crc.of(whole)));
    }
  }
}
