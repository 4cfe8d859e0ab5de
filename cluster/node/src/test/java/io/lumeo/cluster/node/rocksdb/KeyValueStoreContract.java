package io.lumeo.cluster.node.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cluster.metadata.kv.KeyValueReader;
import io.lumeo.cluster.metadata.kv.KeyValueStore;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/// What the state machine expects of both stores.
abstract class KeyValueStoreContract {
  static final HexFormat HEX = HexFormat.of();

  abstract KeyValueStore store();

  /// Hexadecimal text sorts like unsigned bytes.
  @Test
  void behavesLikeASortedMapAndSnapshotsNeverChange() {
    var random = new Random(1);
    var model = new TreeMap<String, String>();
    for (int round = 0; round < 20; round++) {
      var before = new TreeMap<>(model);
      try (var snapshot = store().snapshot()) {
        for (int i = 0; i < 200; i++) {
          var key = randomKey(random);
          if (random.nextInt(3) == 0) {
            model.remove(key);
            store().delete(HEX.parseHex(key));
          } else {
            var value = "ab".repeat(random.nextInt(3));
            model.put(key, value);
            store().put(HEX.parseHex(key), HEX.parseHex(value));
          }
        }
        assertMatches(snapshot, before, random);
      }
      assertMatches(store(), model, random);
    }
    store().clear();
    assertMatches(store(), new TreeMap<>(), random);
  }

  private static void assertMatches(
      KeyValueReader reader, SortedMap<String, String> model, Random random) {
    for (int i = 0; i < 20; i++) {
      var from = randomKey(random);
      var to = randomKey(random);
      var expected =
          model.tailMap(from).entrySet().stream()
              .takeWhile(row -> row.getKey().compareTo(to) < 0)
              .map(Object::toString)
              .toList();
      assertThat(
              reader.stream(HEX.parseHex(from), HEX.parseHex(to))
                  .map(row -> HEX.formatHex(row.key()) + "=" + HEX.formatHex(row.value()))
                  .toList())
          .isEqualTo(expected);
      assertThat(reader.scan(HEX.parseHex(from), HEX.parseHex(to), i))
          .hasSize(Math.min(i, expected.size()));
      assertThat(
              Optional.ofNullable(reader.get(HEX.parseHex(from))).map(HEX::formatHex).orElse(null))
          .isEqualTo(model.get(from));
    }
  }

  private static String randomKey(Random random) {
    return random
        .ints(1 + random.nextInt(5), 0, 4)
        .mapToObj(List.of("00", "7f", "80", "ff")::get)
        .collect(Collectors.joining());
  }
}
