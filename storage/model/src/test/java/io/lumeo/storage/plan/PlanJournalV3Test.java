package io.lumeo.storage.plan;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Reads the changes in the journals of releases up to 0.4.0.
class PlanJournalV3Test {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          "set-quota","volume":"x","quotaBytes":0 | quota=none
          "set-io-limits","volume":"x","limits":{"maxIops":500,"maxBytesPerSecond":0} | max-bandwidth=none max-iops=500
          "set-volume-options","volume":"x","options":{"replicas":"2"} | replicas=2
          "set-discards","pool":"x","mode":"nopassdown" | discard=nopassdown
          "set-error-if-no-space","pool":"x","enabled":true | error-if-no-space=true
          "set-auto-extend","pool":"x","rule":null | auto-extend=off
          "set-auto-extend","pool":"x","rule":{"thresholdPercent":70,"stepPercent":20,"monitored":true,"maximumBytes":null} | auto-extend=at:70%,step:20%,max:none
          "set-pool-options","pool":"x","lowWaterBytes":1024,"discards":null,"zeroNewBlocks":null,"readOnly":true,"errorIfNoSpace":null,"noSpaceTimeoutSeconds":null,"autoExtendStepBytes":0,"autoExtendMaximumBytes":null,"commitPeriodSeconds":null | auto-extend=off low-water=1K read-only=true
          """)
  void eachChangeOfAPropertySetsIt(String fields, String values) throws IOException {
    var change = (Change.SetProperties) read("{\"type\":" + fields + "}");

    assertThat(change.target()).isEqualTo("x");
    assertThat(change.properties()).hasToString(values);
    assertThat(change.properties().properties()).allMatch(it -> it.scope() == change.scope());
  }

  @Test
  void aCreationKeepsItsSettings() throws IOException {
    var change =
        read(
            """
            {"type":"create-volume","pool":"p","name":"v","sizeBytes":512,"tags":[],"keyFile":null,"quotaBytes":1024,
             "externalOrigin":null,"options":{"replicas":"2","thick":"true"},"properties":{"max-bandwidth":2048},
             "access":{"grants":[],"ioLimits":{"maxIops":500,"maxBytesPerSecond":0}}}
            """);

    assertThat(change.properties())
        .hasToString("max-bandwidth=2K max-iops=500 quota=1K replicas=2 thick=true");
  }

  private static Change read(String change) throws IOException {
    var json =
        """
        {"version":3,"begunAt":"2026-03-01T12:00:00Z","states":[],"ending":"","draft":{"volumes":[],"steps":[],
         "plan":{"id":"01ARZ3NDEKTSV4RRFFQ69G5FAV","system":"s","change":%s,"pool":"p","sequence":1,"preconditions":[],"steps":[],
          "expected":[],"notes":[],"warnings":[]}}}
        """
            .formatted(change);
    return PlanJournalEntry.decode(json.getBytes(UTF_8), String.class).draft().plan().change();
  }
}
