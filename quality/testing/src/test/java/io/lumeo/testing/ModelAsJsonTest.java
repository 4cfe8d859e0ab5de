package io.lumeo.testing;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.common.json.InvalidJsonException;
import io.lumeo.common.json.JsonTypes;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.ReclaimableSnapshotSpace;
import io.lumeo.storage.UsageSample;
import io.lumeo.storage.content.SnapshotDelta;
import io.lumeo.storage.content.SnapshotInspectionReport;
import io.lumeo.storage.content.SnapshotInspectionRequest;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.PlanOutcome;
import io.lumeo.storage.plan.UnfinishedPlan;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Verifies that all arguments and results of a storage system can be serialized for the journal
/// and HTTP.
class ModelAsJsonTest {
  @ParameterizedTest
  @ValueSource(
      classes = {
        Change.class,
        UnfinishedPlan.class,
        PlanOutcome.class,
        Inventory.class,
        UsageSample.class,
        SnapshotDelta.class,
        ReclaimableSnapshotSpace.class,
        SnapshotInspectionRequest.class,
        SnapshotInspectionReport.class
      })
  void modelRoundTrips(Class<?> type) throws InvalidJsonException {
    RecordSamples.assertRoundTrip(type);
  }

  @Test
  void theSamplesCoverEveryChange() {
    assertThat(RecordSamples.of(Change.class).stream().<Class<?>>map(Object::getClass).distinct())
        .containsExactlyElementsOf(JsonTypes.subtypes(Change.class));
  }
}
