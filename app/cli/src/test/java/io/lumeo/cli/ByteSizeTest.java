package io.lumeo.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ByteSizeTest {
  @ParameterizedTest
  @CsvSource({
    "0, 0",
    "65536, 65536",
    "512b, 512",
    "4096s, 2097152",
    "64K, 65536",
    "64k, 65536",
    "64KiB, 65536",
    "512MiB, 536870912",
    "10G, 10737418240",
    "10 GiB, 10737418240",
    "1.5T, 1649267441664",
    "0.5K, 512",
    "2PiB, 2251799813685248",
    "7E, 8070450532247928832"
  })
  void parsesHumanReadableSizes(String text, long bytes) {
    assertThat(ByteSize.parse(text).bytes()).isEqualTo(bytes);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '^',
      textBlock =
          """
          ^^    | is not a size
          G     | is not a size
          -1G   | is not a size
          1,5G  | is not a size
          0x10  | is not a size
          10X   | has the unknown unit 'X'
          10GiX | has the unknown unit 'GiX'
          10XB  | has the unknown unit
          8E    | is too large
          9999999999999999999999 | is too large
          1.5   | is not a whole number of bytes
          """)
  void whatIsWrongIsSaid(String text, String message) {
    assertThatThrownBy(() -> ByteSize.parse(text))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageStartingWith("'" + text + "'")
        .hasMessageContaining(message);
  }

  @ParameterizedTest
  @CsvSource({
    "0, 0 B",
    "1023, 1023 B",
    "1024, 1 KiB",
    "1536, 1.5 KiB",
    "10737418240, 10 GiB",
    "10737418239, 9.99 GiB",
    "1649267441664, 1.5 TiB",
    "109951162777600, 100 TiB",
    "9223372036854775807, 7.99 EiB"
  })
  void formattedSizesAreRoundedDown(long bytes, String text) {
    assertThat(ByteSize.format(bytes)).isEqualTo(text);
  }

  @Test
  void aChangeIsAbsoluteOrRelative() throws Exception {
    var convert = new SizeChangeConverter();

    assertThat(convert.convert("5G").applyTo(1)).isEqualTo(5L << 30);
    assertThat(convert.convert("+1K").applyTo(1024)).isEqualTo(2048);
    assertThat(convert.convert("-1K").applyTo(4096)).isEqualTo(3072);
    assertThatThrownBy(() -> convert.convert("-1G").applyTo(1024))
        .hasMessage(
            "invalid size change -1 GiB for the current size of 1 KiB: the result is out of range");
    assertThatThrownBy(() -> convert.convert("+7E").applyTo(7L << 60))
        .hasMessageStartingWith("invalid size change +7 EiB for the current size of 7 EiB");
  }
}
