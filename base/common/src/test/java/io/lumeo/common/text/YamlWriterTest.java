package io.lumeo.common.text;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.snakeyaml.engine.v2.api.Load;
import org.snakeyaml.engine.v2.api.LoadSettings;

class YamlWriterTest {
  private static final List<String> STRINGS =
      List.of(
          "v", "no", "1", "0x1f", "1_000", "~", "- a", "a: b", "#", "", " ", "é", "\u0085", "/x");

  @Test
  void mapsAndListsAreInBlocks() {
    var volume = new LinkedHashMap<String, Object>();
    volume.put("name", "v");
    volume.put("sizeBytes", 512L);
    volume.put("tags", List.of("a", "b"));
    volume.put("none", List.of());

    assertThat(YamlWriter.block(List.of(volume, Map.of("name", "w"))))
        .isEqualTo(
            """
            - name: v
              sizeBytes: 512
              tags:
                - a
                - b
              none: []
            - name: w\
            """);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "no",
        "Yes",
        "null",
        "~",
        "1",
        "0x1",
        "1e3",
        "- a",
        "a: b",
        "#",
        "'",
        "a b",
        "2026-01-01",
        "true",
        "é",
        "\n",
        ".5",
        "@a",
        "*a",
        "&a",
        "!a",
        "%a"
      })
  void quotesAmbiguousStrings(String text) {
    assertThat(YamlWriter.block(text)).startsWith("\"").endsWith("\"");
  }

  @ParameterizedTest
  @ValueSource(strings = {"v", "vol0", "/dev/vg/lv", "out-of-data-space", "a.b_c+d"})
  void leavesPlainStringsUnquoted(String text) {
    assertThat(YamlWriter.block(text)).isEqualTo(text);
  }

  @Test
  void bothStylesRoundTrip() {
    var random = new Random(1);
    var parser = new Load(LoadSettings.builder().build());
    for (int i = 0; i < 200; i++) {
      var tree = Collections.singletonMap("key", tree(random, 0));
      assertThat(parser.loadFromString(YamlWriter.block(tree))).isEqualTo(tree);
      assertThat(parser.loadFromString(YamlWriter.flow(tree))).isEqualTo(tree);
      assertThat(YamlWriter.flow(List.of(characters(random), "a\nb ".repeat(50)))).hasLineCount(1);
    }
  }

  private static @Nullable Object tree(Random random, int depth) {
    return switch (random.nextInt(depth < 3 ? 9 : 6)) {
      case 0 -> null;
      case 1 -> random.nextBoolean();
      case 2 -> random.nextInt();
      case 3 -> random.nextInt(1000) / 8.0;
      case 4 -> STRINGS.get(random.nextInt(STRINGS.size()));
      case 5 -> characters(random);
      case 6, 7 -> {
        var map = new LinkedHashMap<String, @Nullable Object>();
        for (int i = random.nextInt(4); i > 0; i--) {
          map.put(STRINGS.get(random.nextInt(STRINGS.size())), tree(random, depth + 1));
        }
        yield map;
      }
      default -> Stream.generate(() -> tree(random, depth + 1)).limit(random.nextInt(4)).toList();
    };
  }

  private static String characters(Random random) {
    return random
        .ints(random.nextInt(8), 0, 0x2000)
        .collect(StringBuilder::new, StringBuilder::appendCodePoint, StringBuilder::append)
        .toString();
  }

  @Test
  void nothingIsNull() {
    assertThat(YamlWriter.block(null)).isEqualTo("null");
  }
}
