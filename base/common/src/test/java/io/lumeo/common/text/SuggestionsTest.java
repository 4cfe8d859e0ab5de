package io.lumeo.common.text;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class SuggestionsTest {
  private static final List<String> KNOWN = List.of("snapshots", "snapshot", "pollInterval");

  @Test
  void suggestsTheClosestWord() {
    assertThat(Suggestions.meant("snapsot", KNOWN)).contains("snapshot");
  }

  @Test
  void ignoresCaseAndSeparators() {
    assertThat(Suggestions.meant("POLL_INTERVAL", KNOWN)).contains("pollInterval");
  }

  @Test
  void suggestsNothingThatIsFarOff() {
    assertThat(Suggestions.meant("retention", KNOWN)).isEmpty();
  }
}
