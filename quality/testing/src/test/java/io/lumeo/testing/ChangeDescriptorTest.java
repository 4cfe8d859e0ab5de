package io.lumeo.testing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.StorageException;
import io.lumeo.problem.Message;
import io.lumeo.problem.RemedyAction;
import io.lumeo.storage.StorageCapability;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.DriverCapabilities;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/// Tests what every change declares, and how a driver's capabilities are checked against it.
class ChangeDescriptorTest {
  @Test
  void everyChangeNamesItsVerbAndTargets() {
    for (var change : RecordSamples.of(Change.class)) {
      var descriptor = change.descriptor();
      assertThat(descriptor.auditVerb(Optional.empty()))
          .as(change.kind())
          .matches("(volume|snapshot|pool|trash|copy)\\.[a-z-]+");
      assertThat(descriptor.targets()).as(change.kind()).isNotEmpty();
    }
  }

  @Test
  void aDriverRefusesExactlyTheChangesThatRequireWhatItLacks() throws Exception {
    for (var lacking : StorageCapability.values()) {
      var driver =
          DriverCapabilities.of(Message.of("rack"), EnumSet.complementOf(EnumSet.of(lacking)));
      for (var change : RecordSamples.of(Change.class)) {
        if (change.descriptor().requiredCapabilities().contains(lacking)) {
          assertThatThrownBy(() -> driver.check(change))
              .isInstanceOf(StorageException.Unsupported.class)
              .hasMessage("rack does not support " + change.kind());
        } else {
          driver.check(change);
        }
      }
    }
  }

  @Test
  void aGroupOfSnapshotsRequiresWhatEachOfThemDoes() {
    var thin = new Change.CreateSnapshot("a", "s", null, true, true, new TreeSet<>());
    var classic =
        new Change.CreateSnapshot(
            "b", "s", new Change.StoreSize.Bytes(1), true, true, new TreeSet<>());

    var descriptor = new Change.CreateSnapshots(List.of(thin, classic)).descriptor();

    assertThat(descriptor.targets()).containsExactly("a", "b");
    assertThat(descriptor.requiredCapabilities())
        .containsExactlyInAnyOrder(
            StorageCapability.ATOMIC_SNAPSHOTS,
            StorageCapability.THIN_SNAPSHOT,
            StorageCapability.CLASSIC_SNAPSHOT);
  }

  @Test
  void aDriverCanNameAnAlternative() {
    var remedy = RemedyAction.CHECK_POOL.of();
    var driver =
        DriverCapabilities.of(Message.of("rack"), Set.of())
            .refusing(StorageCapability.REPAIR_METADATA, Message.of("stop the rack first"), remedy);

    assertThatThrownBy(() -> driver.check(new Change.RepairPoolMetadata("pool")))
        .isInstanceOfSatisfying(
            StorageException.Unsupported.class,
            refusal -> {
              assertThat(refusal.problem().detail()).isEqualTo("stop the rack first");
              assertThat(refusal.problem().remedies()).containsExactly(remedy);
            });
  }
}
