package io.lumeo.storage.property;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.common.json.InvalidJsonException;
import io.lumeo.common.json.Json;
import io.lumeo.common.json.JsonFields;
import io.lumeo.common.json.JsonRecordMapper;
import io.lumeo.storage.plan.Change;
import java.io.IOException;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Reads and writes the JSON of release 0.3.0.
class PropertyFormsTest {
  record SavedPool(@JsonFields(PropertyForms.OfPool.class) PropertyValues values) {}

  record Update(@JsonFields(PropertyForms.VolumeUpdate.class) PropertyValues values) {}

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
  void formerChangesAreReadFromRequestsAndJournalsAndKeepTheirKind(String fields, String values)
      throws IOException {
    var tree = tree("{\"type\":" + fields + "}");
    var change = (Change.SetProperties) JsonRecordMapper.fromStoredTree(tree, Change.class);
    assertThat(JsonRecordMapper.fromTree(tree, Change.class)).isEqualTo(change);
    assertThat(change.target()).isEqualTo("x");
    assertThat(change.properties()).hasToString(values);
    assertThat(change.properties().properties()).allMatch(it -> it.scope() == change.scope());
    assertThat(fields).startsWith("\"%s\"".formatted(FormerPropertyChange.describeKind(change)));
  }

  @Test
  void propertiesThatHadSeparateChangesAreSetByTheNewKind() {
    var values = PropertyValues.of(PropertyTable.QUOTA, 1024L).with(PropertyTable.MAX_IOPS, 5L);
    assertThat(FormerPropertyChange.describeKind(Change.SetProperties.ofVolume("x", values)))
        .isEqualTo("set-properties");
  }

  @Test
  void anUnknownNameListsOnlyThePropertiesOfItsScope() {
    var update = new PropertyForms.VolumeUpdate(null, null, null, Map.of("limit", "1G"));
    assertThatThrownBy(update::resolve)
        .hasMessageContaining("quota")
        .hasMessageNotContaining("discard");
  }

  /// A new command must be able to create a volume through a server that has not been restarted.
  @Test
  void aCreationIsWrittenAsBefore() throws IOException {
    var tree =
        tree(
            """
            {"type":"create-volume","pool":"p","name":"v","sizeBytes":512,"tags":[],"keyFile":null,"quotaBytes":1024,
             "externalOrigin":null,"options":{"replicas":"2","thick":"true"},
             "access":{"grants":[],"ioLimits":{"maxIops":500,"maxBytesPerSecond":0}}}
            """);
    var change = JsonRecordMapper.fromStoredTree(tree, Change.class);
    assertThat(change.properties()).hasToString("max-iops=500 quota=1K replicas=2 thick=true");
    assertThat(Json.read(Json.write(change))).isEqualTo(tree);
  }

  @Test
  void thePoolOfAnOlderBackupIsRead() throws IOException {
    var tree =
        tree(
            """
            {"options":{"discards":"ignore","zeroNewBlocks":false,"errorIfNoSpace":false,"lowWaterBytes":0,"readOnly":false,
             "noSpaceTimeoutSeconds":5,"autoExtendStepBytes":0,"autoExtendMaximumBytes":null,"commitPeriodSeconds":1}}
            """);
    var values = JsonRecordMapper.fromStoredTree(tree, SavedPool.class).values();
    assertThat(values.withoutDefaults())
        .hasToString("discard=ignore no-space-timeout=5s zero-new-blocks=false");
    assertThat(Json.at(Json.read(Json.write(new SavedPool(values))), "options"))
        .isEqualTo(Json.at(tree, "options"));
  }

  @Test
  void aValueMayNotBeGivenInBothForms() {
    assertThatThrownBy(() ->
            JsonRecordMapper.fromTree(
                tree("{\"quotaBytes\":1,\"properties\":{\"quota\":2}}"), Update.class))
        .isInstanceOf(InvalidJsonException.class)
        .hasMessageStartingWith("quota is given twice");
  }

  private static Object tree(String json) throws IOException {
    return Objects.requireNonNull(Json.read(json.getBytes(UTF_8)));
  }
}
