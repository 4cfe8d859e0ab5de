package io.lumeo.common.text;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class SpellingSuggesterTest {
  private static final List<String> KNOWN = List.of("snapshots", "snapshot", "pollInterval");

  @Test
  void suggestsTheClosestWord() {
    assertThat(SpellingSuggester.suggest("snapsot", KNOWN)).contains("snapshot");
  }

  @Test
  void ignoresCaseAndSeparators() {
    assertThat(SpellingSuggester.suggest("POLL_INTERVAL", KNOWN)).contains("pollInterval");
  }

  @Test
  void suggestsNothingThatIsFarOff() {
    assertThat(SpellingSuggester.suggest("retention", KNOWN)).isEmpty();
  }
}
