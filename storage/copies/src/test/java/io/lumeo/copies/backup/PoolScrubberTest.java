package io.lumeo.copies.backup;

import static io.lumeo.copies.backup.BackupFixture.APPLIER;
import static io.lumeo.copies.backup.BackupFixture.KIB;
import static io.lumeo.copies.backup.BackupFixture.MIB;
import static io.lumeo.copies.backup.BackupFixture.QUIET;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.StorageException;
import io.lumeo.copies.objects.RateLimiter;
import io.lumeo.storage.StorageCapability;
import io.lumeo.storage.Volume;
import io.lumeo.storage.content.VolumeRange;
import io.lumeo.storage.plan.Change;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// `PoolScrubTest` in the pool driver has the cases that need real blocks.
class PoolScrubberTest {
  private static final VolumeRange BLOCK = new VolumeRange(MIB, 64 * KIB);
  private BackupFixture fixture;
  private Volume monday;

  @BeforeEach
  void backUp() throws Exception {
    fixture = new BackupFixture(4 * MIB);
    fixture.write(0, 2 * MIB);
    monday = fixture.snapshot("monday");
    fixture.backUp(monday);
  }

  @Test
  void repairsAllThatShareTheBlock() throws Exception {
    fixture.write(0, 64 * KIB);
    fixture.backUp(fixture.snapshot("tuesday"));
    assertThat(scrub(ScrubMode.CHECK).summary()).isEqualTo("verified 2.06 MiB; no damage found");
    fixture.host.corruptShared(monday.uuid(), MIB);

    var found = scrub(ScrubMode.CHECK);

    assertThat(found.coveredBytes()).isEqualTo(2 * MIB + 64 * KIB);
    assertThat(found.affected()).hasSize(3).allMatch(one -> one.damaged().equals(List.of(BLOCK)));
    assertThat(found.damagedBackups()).isEmpty();
    assertThat(scrub(ScrubMode.REPAIR).affected())
        .hasSize(3)
        .allMatch(one -> one.repaired().equals(List.of(BLOCK)));
    fixture.assertRestores(monday);
  }

  @Test
  void backupRefusesDamageUntilItIsAccepted() throws Exception {
    fixture.host.corruptShared(monday.uuid(), MIB);
    fixture.write(BLOCK.end(), 64 * KIB);
    assertThatThrownBy(() -> fixture.backUp(fixture.snapshot("tuesday")))
        .hasMessageContaining("damaged at bytes 1048576-1114111");

    assertThat(scrub(ScrubMode.ACCEPT).hasDamage()).isFalse();

    var wednesday = fixture.snapshot("wednesday");
    fixture.backUp(wednesday);
    fixture.assertRestores(wednesday);
    assertThat(scrub(ScrubMode.CHECK).affected()).isEmpty();
  }

  @Test
  void backupAndRestoreReportDamageThatDoesNotAffectThem() throws Exception {
    fixture.write(MIB, 64 * KIB);
    fixture.host.corruptShared(monday.uuid(), MIB);

    assertThat(fixture.backUp(fixture.snapshot("tuesday")).warnings())
        .singleElement()
        .asString()
        .contains("monday is damaged");
    assertThat(fixture.restore("home@monday", fixture.host).warnings())
        .singleElement()
        .asString()
        .contains("monday is damaged");
  }

  @Test
  void snapshotThatWasWrittenOrDiscardedIsNotDamaged() throws Exception {
    fixture.host.overwrite(monday.uuid(), BLOCK);
    fixture.host.discard(monday.uuid(), new VolumeRange(0, 64 * KIB));
    var before = fixture.content(monday);

    var report = scrub(ScrubMode.REPAIR_COPIES);

    assertThat(report.affected()).isEmpty();
    assertThat(report.modified()).containsExactly("home@monday");
    assertThat(report.coveredBytes()).isEqualTo(MIB);
    assertThat(fixture.content(monday)).isEqualTo(before);
  }

  @Test
  void damageStaysKnownAfterItsSnapshotIsDeleted() throws Exception {
    fixture.host.corruptShared(monday.uuid(), MIB);
    scrub(ScrubMode.CHECK);
    APPLIER.apply(fixture.host, new Change.Delete(monday.uuid()));

    assertThat(scrub(ScrubMode.REPAIR).hasDamage()).isTrue();
    assertThat(scrub(ScrubMode.REPAIR_COPIES).hasDamage()).isFalse();
  }

  @Test
  void refusesWhatThePoolCannotDo() {
    fixture.host.without(StorageCapability.REPAIR_DATA);
    assertThatThrownBy(() -> scrub(ScrubMode.REPAIR))
        .hasMessageContaining("only Lumeo pools can rewrite");
    fixture.host.without(StorageCapability.SCRUB);
    assertThatThrownBy(() -> scrub(ScrubMode.CHECK))
        .hasMessageContaining("scrub their data themselves");
  }

  private ScrubReport scrub(ScrubMode mode) throws StorageException {
    return new PoolScrubber(
            fixture.host,
            fixture.host.contents().pool("thin").orElseThrow(),
            mode,
            APPLIER,
            RateLimiter.unlimited(),
            QUIET)
        .run(PoolScrubber.Scope.FULL, _ -> List.of(fixture.repository));
  }
}
