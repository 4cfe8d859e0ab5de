package io.lumeo.storage.plan;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.common.text.Suggestions;
import io.lumeo.common.text.Words;
import io.lumeo.storage.Inventory;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/// What a person is told before something is taken away.
class DataLossTest {
  private static final Inventory GONE =
      new Inventory("here", Instant.EPOCH, List.of(), List.of(), List.of(), List.of());

  @Test
  void whatTakesSomethingAwaySaysWhat() {
    var losses =
        Map.of(
            new Change.Trash("v", Duration.ofDays(7)),
            "v goes into the trash and nobody can use it there",
            new Change.Delete("v", false),
            "v is lost for good",
            new Change.ShrinkVolume("v", 1 << 30),
            "what v holds beyond %s is lost".formatted(Words.bytes(1 << 30)),
            new Change.SendPoolMessage("p", "DELETE 7"),
            "the thin device that 'DELETE 7' names is lost for good",
            new Change.Purge("v"),
            "v is lost for good",
            new Change.RollBack("v", "s", true, null),
            "v becomes what s is, and what it holds now is lost",
            new Change.RollBack("v", "s", true, "safe"),
            "v becomes what s is; what it holds now is kept in the snapshot safe",
            new Change.RepairPoolMetadata("p"),
            "the metadata of p are replaced by what can be read of them",
            new Change.RestoreGroupMetadata("g", "b"),
            "the metadata of g become those of b");
    losses.forEach((change, words) -> assertThat(DataLoss.of(change, GONE)).contains(words));
  }

  @Test
  void whatOnlyAddsOrCanBeTakenBackTakesNothingAway() {
    assertThat(DataLoss.of(new Change.Lock("v"), GONE)).isEmpty();
    assertThat(DataLoss.of(new Change.SendPoolMessage("p", "create_thin 7"), GONE)).isEmpty();
    assertThat(DataLoss.of(new Change.Trim("v"), GONE)).isEmpty();
  }

  @Test
  void aSlipIsKnownByTheWordThatIsNearest() {
    var known = List.of("snapshots", "growth", "trim");
    assertThat(Suggestions.meant("Snap-shot", known)).contains("snapshots");
    assertThat(Suggestions.meant("grwoth", known)).contains("growth");
    assertThat(Suggestions.meant("alerts", known)).isEmpty();
  }
}
