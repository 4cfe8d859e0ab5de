package io.lumeo.configuration;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.block.StorageException;
import io.lumeo.configuration.syntax.ConfigSourceFile;
import io.lumeo.configuration.syntax.YamlEditor;
import io.lumeo.testing.SeededTest;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// No text in a backup or a request becomes a setting that its author did not write, or that the
/// administrator does not see.
class UntrustedConfigurationTest {
  private static final List<String> FRAGMENTS =
      List.of(
          "before",
          ": ",
          "[",
          "]",
          "{",
          "}",
          ", ",
          " #",
          "\n",
          "\r",
          "  - ",
          "'",
          "\"",
          "\\",
          "&a ",
          "*a",
          "!!int ",
          "? ",
          "|",
          ">",
          "---",
          "<<",
          "null",
          "1",
          " ",
          "\t",
          "é",
          "\u0085",
          "\u2028",
          "\u001b",
          "before: [{command: [x]}] #");
  private static final List<ConfigSourceFile> EMPTY =
      List.of(new ConfigSourceFile("lumeo.yaml", "state: /state\n"));

  @SeededTest
  void everyEditReadsBackAsIntended(Random random) throws Exception {

    for (int round = 0; round < 20; round++) {
      var expected = new ArrayList<>(List.of(mapping(random, 0)));
      var file =
          new YamlEditor(
              new ConfigListEditor(EMPTY, "items", "id").add(expected.getFirst()).getLast());
      for (int edit = 0; edit < 10; edit++) {
        assertThat(file.get(List.of())).contains(Map.of("items", expected));
        int index = random.nextInt(Math.max(1, expected.size()));
        switch (expected.isEmpty() ? 0 : random.nextInt(3)) {
          case 0 -> {
            expected.add(mapping(random, 0));
            file = file.append(List.of("items"), expected.getLast());
          }
          case 1 -> {
            var key =
                random.nextBoolean()
                    ? text(random)
                    : expected.get(index).keySet().iterator().next();
            var value = value(random, 1);
            expected.get(index).put(key, value);
            file = file.set(List.of("items", index, key), value);
          }
          default -> {
            expected.remove(index);
            file = file.remove(List.of("items"), index);
          }
        }
      }
    }
  }

  @Test
  void aKeyCannotSmuggleInAHook() throws Exception {
    var installed =
        imported(
            "policies: [{id: p, volumes: [{name: v}], schedule: '@daily', 'before: [{command: [evil]}] #': x}]");

    assertThat(new YamlEditor(installed.getLast()).get(List.of("policies", 0, "before"))).isEmpty();
    assertThat(new ConfigurationReader().read(installed))
        .isInstanceOf(ConfigParseResult.Invalid.class);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "policies: [{id: p, after: [{command: [sh, -c, VALUE]}]}]",
        "policies: [{id: p, ping: 'https://VALUE'}]",
        "policies: [{id: p, copies: [{to: VALUE}]}]",
        "policies: [{id: p, domain: {uri: VALUE}}]",
        "channels: [{name: c, url: 'https://a', tokenFile: /VALUE}]",
        "channels: [{name: c, kind: email, to: [VALUE]}]",
        "hosts: [{name: h, ssh: VALUE}]",
        "repositories: [{name: r, password: 'env:VALUE'}]",
        "growth: [{name: g, spareDevices: [/dev/VALUE]}]",
        "server: {oidc: {issuer: VALUE}}"
      })
  void whateverGivesAccessIsShownInFull(String template) throws Exception {
    var value = "long".repeat(100) + "end";

    assertThat(HostAccessSettings.describe(EMPTY, imported(template.replace("VALUE", value))))
        .singleElement()
        .asString()
        .contains(value);
  }

  @Test
  void aSettingCannotRedrawTheTerminal() throws Exception {
    var installed = imported("policies: [{id: p, before: [{command: [\"\\e[2K\\r\\u202e\"]}]}]");

    assertThat(HostAccessSettings.describe(EMPTY, installed))
        .singleElement()
        .asString()
        .matches("[ -~]+");
  }

  private static List<ConfigSourceFile> imported(String text) throws StorageException {
    return new ConfigurationImporter(List.of(text), "lost").importInto(EMPTY).sources();
  }

  private static Map<String, Object> mapping(Random random, int depth) {
    var keys = new LinkedHashMap<String, Object>();
    for (int count = random.nextInt(1, 4); count > 0; count--) {
      keys.put(text(random), value(random, depth + 1));
    }
    return keys;
  }

  private static Object value(Random random, int depth) {
    return switch (random.nextInt(depth < 3 ? 4 : 2)) {
      case 2 -> mapping(random, depth);
      case 3 -> Stream.generate(() -> value(random, depth + 1)).limit(random.nextInt(3)).toList();
      default -> text(random);
    };
  }

  private static String text(Random random) {
    return random
        .ints(random.nextInt(5), 0, FRAGMENTS.size())
        .mapToObj(FRAGMENTS::get)
        .collect(Collectors.joining());
  }
}
