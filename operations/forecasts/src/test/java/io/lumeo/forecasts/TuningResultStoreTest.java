package io.lumeo.forecasts;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.state.StateDatabase;
import io.lumeo.state.StateDatabaseLocation;
import io.lumeo.state.StateDatabaseLocation.SqliteFile;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class TuningResultStoreTest {
  @TempDir Path directory;
  private StateDatabase database;
  private TuningResultStore results;

  /// The location of the state database.
  StateDatabaseLocation place() {
    return new SqliteFile(directory.resolve("state.db"));
  }

  @BeforeEach
  void open() throws IOException {
    database = StateDatabase.open(place());
    results = TuningResultStore.open(database);
  }

  @AfterEach
  void close() {
    database.close();
  }

  private static TuningResult result(String chunk, double iops, String machine, int day) {
    return new TuningResult(
        "chunk-size",
        new TreeMap<>(Map.of("chunk", chunk, "workload", "randwrite")),
        new TreeMap<>(Map.of("write_iops", iops)),
        machine,
        Instant.parse("2026-03-%02dT00:00:00Z".formatted(day)));
  }

  @Test
  void findsResultsNewestFirst() throws IOException {
    var old = result("64k", 900, "a", 1);
    var other = result("128k", 950, "a", 2);
    var again = result("64k", 880, "a", 3);
    results.add(List.of(old, other));
    results.add(List.of(again, result("64k", 5000, "b", 4)));
    assertThat(results.find("chunk-size", "a")).containsExactly(again, other, old);
    assertThat(results.baseline("chunk-size", "a")).containsExactly(again, other);
    assertThat(results.find("layout", "a")).isEmpty();
    assertThat(results.machines("chunk-size")).containsExactly("a", "b");
    try (var reader = StateDatabase.openReadOnly(place())) {
      assertThat(TuningResultStore.openReadOnly(reader).find("chunk-size", "b")).hasSize(1);
    }
  }

  @Test
  void storesRunAtomically() {
    var figures = new TreeMap<String, Double>();
    figures.put("write_iops", null);
    var bad = new TuningResult("chunk-size", new TreeMap<>(), figures, "a", Instant.EPOCH);
    assertThatThrownBy(() -> results.add(List.of(result("64k", 900, "a", 1), bad)))
        .hasMessageFindingMatch("(?i)not.null");
    assertThat(results.find("chunk-size", "a")).isEmpty();
  }
}
