package io.lumeo.common.json;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class JsonTest {
  private record TrimView(String name, long freedBytes) {}

  @Test
  void roundTrips() throws Exception {
    var tree =
        Map.of("name", "v \"0\"", "size", 1L << 60, "ratio", 0.5, "on", true, "tags", List.of("a"));

    assertThat(Json.read(Json.write(tree))).isEqualTo(tree);
    assertThat(Json.read(bytes(Json.writePretty(tree)))).isEqualTo(tree);
  }

  @Test
  void aRecordIsItsComponentsInOrder() {
    var json = Json.writeString(new TrimView("v", 65536));

    assertThat(json).isEqualTo("{\"name\":\"v\",\"freedBytes\":65536}");
  }

  @Test
  void prettyPrintsOneFieldPerLine() {
    assertThat(Json.writePretty(new TrimView("v", 1)))
        .isEqualTo("{\n  \"name\" : \"v\",\n  \"freedBytes\" : 1\n}");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        " ",
        "{",
        "{\"a\":}",
        "{\"a\":1}{}",
        "{\"a\":1,\"a\":2}",
        "[1,2",
        "nul",
        "{'a':1}",
        "99999999999999999999999999",
        "{\"a\":1e999999999999999999999999999999999999}",
        "\u0000"
      })
  void invalidJsonGetsAOneLineError(String text) {
    assertThatThrownBy(() -> Json.read(bytes(text)))
        .isInstanceOf(InvalidJsonException.class)
        .message()
        .doesNotContain("\n", "Source", "REDACTED");
  }

  @Test
  void anotherProgramMayRepeatAField() throws Exception {
    var tree = Json.readOutput("fio", "{\"a\":{\"0.00\":0,\"0.00\":1}}");

    assertThat(Json.at(tree, "a", "0.00")).isEqualTo(1L);
    assertThat(Json.at(tree, "b", "0.00")).isNull();
  }

  @Test
  void depthIsBounded() {
    assertThatThrownBy(() -> Json.read(bytes("[".repeat(100_000))))
        .isInstanceOf(InvalidJsonException.class);
  }

  private static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }
}
