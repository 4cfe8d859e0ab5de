package io.lumeo.commands;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class OomScoreResetTest {
  private static final List<String> SHOW = List.of("/bin/cat", "/proc/self/oom_score_adj");

  /// The inherited score is positive, because a negative one needs a capability.
  @Test
  void aProtectedDaemonsChildHasTheDefaultScore() throws Exception {
    var line = new ArrayList<>(List.of("choom", "-n", "1000", "--"));
    line.addAll(new OomScoreReset(-900).wrap(SHOW));

    assertThat(LocalCommandRunner.direct().run(HostCommand.of(line)).stdout()).isEqualTo("0\n");
  }

  @Test
  void otherCommandLinesStayAsTheyAre() {
    assertThat(new OomScoreReset(0).wrap(SHOW)).isEqualTo(SHOW);
    assertThat(new OomScoreReset(-900).wrap(List.of("/missing"))).containsExactly("/missing");
  }
}
