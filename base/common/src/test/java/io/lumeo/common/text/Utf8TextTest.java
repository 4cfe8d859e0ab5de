package io.lumeo.common.text;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.net.URI;
import java.nio.file.Path;
import java.util.HexFormat;
import org.junit.jupiter.api.Test;

/// Tests strict decoding, and the display of bytes that are not UTF-8.
class Utf8TextTest {
  @Test
  void onlyWellFormedBytesAreDecoded() {
    assertThat(Utf8Text.decode("合\uFFFD😀".getBytes(UTF_8))).contains("合\uFFFD😀");
    // Latin-1, a truncated character, an overlong slash and a surrogate.
    for (var hex : new String[] {"e4", "e590", "c0af", "eda080"}) {
      var bytes = HexFormat.of().parseHex(hex);
      assertThat(Utf8Text.decode(bytes)).isEmpty();
      assertThat(Utf8Text.display(bytes))
          .isEqualTo(HexFormat.of().withPrefix("\\x").formatHex(bytes));
    }
  }

  @Test
  void differentPathsAreDisplayedDifferently() {
    var path = Path.of(URI.create("file:///%e5%90%88/%e4%20a/%f6/%ef%bf%bd"));

    assertThat(Utf8Text.display(path)).isEqualTo("/合/\\xe4 a/\\xf6/\uFFFD");
    assertThat(Utf8Text.display(path.getName(2))).isEqualTo("\\xf6");
    assertThat(Utf8Text.display(Path.of("plain/name"))).isEqualTo("plain/name");
  }

  @Test
  void aReplacementThatWasNotInTheCommandLineIsRefused() {
    assertThatThrownBy(() -> ProcessText.requireDecoded(new String[] {"\uFFFD"}))
        .isInstanceOf(UndecodableTextException.class)
        .hasMessageContaining("is not valid UTF-8");
  }

  /// Other bytes need a process of their own; see `AnyLocaleIT`.
  @Test
  void ordinaryProcessTextIsUnchanged() {
    ProcessText.requireDecoded(new String[] {"合同"});
    assertThat(ProcessText.variable("PATH")).contains(System.getenv("PATH"));
    assertThat(ProcessText.variable("LUMEO_NOT_SET")).isEmpty();
  }
}
