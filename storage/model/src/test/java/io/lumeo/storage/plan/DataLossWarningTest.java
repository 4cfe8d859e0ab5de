package io.lumeo.storage.plan;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.common.text.HumanFormat;
import io.lumeo.common.text.SpellingSuggester;
import io.lumeo.problem.Message;
import io.lumeo.storage.Inventory;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/// Tests the warnings shown before destructive changes.
class DataLossWarningTest {
  private static final Inventory GONE =
      new Inventory("here", Instant.EPOCH, List.of(), List.of(), List.of(), List.of());

  @Test
  void describesDestructiveChanges() {
    var losses =
        Map.of(
            new Change.Trash("v", Duration.ofDays(7)),
            "v will be moved to the trash and become unavailable",
            new Change.Delete("v", false),
            "v will be permanently deleted",
            new Change.ShrinkVolume("v", 1 << 30),
            "the data of v beyond %s will be lost".formatted(HumanFormat.bytes(1 << 30)),
            new Change.SendPoolMessage("p", "DELETE 7"),
            "'DELETE 7' will permanently delete a thin device",
            new Change.Purge("v"),
            "v will be permanently deleted",
            new Change.RollBack("v", "s", true, null),
            "v will be rolled back to s, and its current content will be lost",
            new Change.RollBack("v", "s", true, "safe"),
            "v will be rolled back to s; its current content will be kept in snapshot safe",
            new Change.RepairPoolMetadata("p"),
            "the metadata of p will be rebuilt from its readable parts",
            new Change.RestoreGroupMetadata("g", "b"),
            "the metadata of g will be replaced by backup b");
    losses.forEach((change, candidates) ->
        assertThat(DataLossWarning.of(change, GONE).map(Message::text)).contains(candidates));
  }

  @Test
  void additiveAndReversibleChangesHaveNoWarning() {
    assertThat(DataLossWarning.of(new Change.Lock("v"), GONE)).isEmpty();
    assertThat(DataLossWarning.of(new Change.SendPoolMessage("p", "create_thin 7"), GONE))
        .isEmpty();
    assertThat(DataLossWarning.of(new Change.Trim("v"), GONE)).isEmpty();
  }

  @Test
  void suggestsTheClosestNameForATypo() {
    var known = List.of("snapshots", "growth", "trim");
    assertThat(SpellingSuggester.suggest("Snap-shot", known)).contains("snapshots");
    assertThat(SpellingSuggester.suggest("grwoth", known)).contains("growth");
    assertThat(SpellingSuggester.suggest("alerts", known)).isEmpty();
  }
}
