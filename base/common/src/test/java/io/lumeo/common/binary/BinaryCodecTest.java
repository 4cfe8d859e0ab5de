package io.lumeo.common.binary;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.time.DayOfWeek;
import java.time.Instant;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;

class BinaryCodecTest {
  private static final Instant TIME = Instant.ofEpochSecond(-5, 999_999_999);

  public record Point(int x) {}

  @Test
  void everyTypeSurvivesARoundTrip() {
    var in = new BinaryDecoder(everyType());

    readEveryType(in);

    assertThat(in.isAtEnd()).isTrue();
  }

  @Test
  void truncatedInputIsRefused() {
    var bytes = everyType();
    for (int length = 0; length < bytes.length; length++) {
      var in = new BinaryDecoder(Arrays.copyOf(bytes, length));
      assertThatIllegalArgumentException().isThrownBy(() -> readEveryType(in));
    }
  }

  @Test
  void aRepeatedTextTakesOneByteEvenInALaterPart() {
    var out = new BinaryEncoder().text("datanode-1");
    var in = new BinaryDecoder(out.drain());
    assertThat(in.text()).isEqualTo("datanode-1");

    assertThat(out.text("datanode-1").size()).isEqualTo(1);
    in.resume(out.drain());

    assertThat(in.text()).isEqualTo("datanode-1");
  }

  @Test
  void valuesOutOfRangeAreRefused() {
    assertThatIllegalArgumentException().isThrownBy(() -> number(2).flag());
    assertThatIllegalArgumentException().isThrownBy(() -> number(1L << 32).integer());
    assertThatIllegalArgumentException().isThrownBy(() -> number(1L << 30).numbers());
    assertThatIllegalArgumentException().isThrownBy(() -> number(7).constant(DayOfWeek.values()));
    assertThatIllegalArgumentException().isThrownBy(() -> number(Long.MAX_VALUE).instant());
    assertThatIllegalArgumentException().isThrownBy(() -> number(0).json(Point.class));
    assertThatIllegalArgumentException()
        .isThrownBy(() -> new BinaryDecoder(HexFormat.of().parseHex("80".repeat(11))).number());
  }

  private static BinaryDecoder number(long value) {
    return new BinaryDecoder(new BinaryEncoder().number(value).drain());
  }

  private static byte[] everyType() {
    var out = new BinaryEncoder().numbers(List.of(0L, 128L, -1L, Long.MIN_VALUE)).number(-7);
    out.optionalFlag(null).optionalFlag(true).optionalText(null).optionalText("ä".repeat(100));
    out.constant(DayOfWeek.FRIDAY).instant(TIME).texts(List.of("b", "a", "b"));
    return out.bytes(new byte[] {1, 2}).json(new Point(3)).drain();
  }

  private static void readEveryType(BinaryDecoder in) {
    assertThat(in.numbers()).containsExactly(0L, 128L, -1L, Long.MIN_VALUE);
    assertThat(in.integer()).isEqualTo(-7);
    assertThat(in.optionalFlag()).isNull();
    assertThat(in.optionalFlag()).isTrue();
    assertThat(in.optionalText()).isNull();
    assertThat(in.optionalText()).isEqualTo("ä".repeat(100));
    assertThat(in.constant(DayOfWeek.values())).isEqualTo(DayOfWeek.FRIDAY);
    assertThat(in.instant()).isEqualTo(TIME);
    assertThat(in.sortedTexts()).containsExactly("a", "b");
    assertThat(in.bytes()).containsExactly(1, 2);
    assertThat(in.json(Point.class)).isEqualTo(new Point(3));
  }
}
