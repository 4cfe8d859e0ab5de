package io.lumeo.testing;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.storage.Change;
import io.lumeo.storage.Delta;
import io.lumeo.storage.Inspection;
import io.lumeo.storage.InspectionRequest;
import io.lumeo.storage.InvalidJson;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Outcome;
import io.lumeo.storage.Records;
import io.lumeo.storage.SnapshotSpace;
import io.lumeo.storage.UnfinishedPlan;
import io.lumeo.storage.UsageSample;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Everything that a storage system takes or returns can be journalled and sent over HTTP.
class ModelAsJsonTest {
  @ParameterizedTest
  @ValueSource(
      classes = {
        Change.class,
        UnfinishedPlan.class,
        Outcome.class,
        Inventory.class,
        UsageSample.class,
        Delta.class,
        SnapshotSpace.class,
        InspectionRequest.class,
        Inspection.class
      })
  void itIsReadBackAsItWasWritten(Class<?> type) throws InvalidJson {
    RecordSamples.assertRoundTrip(type);
  }

  @Test
  void theSamplesCoverEveryChange() {
    assertThat(RecordSamples.of(Change.class).stream().<Class<?>>map(Object::getClass).distinct())
        .containsExactlyElementsOf(Records.subtypes(Change.class));
  }
}
