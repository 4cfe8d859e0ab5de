package io.lumeo.service.volume;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.service.ServiceFixture;
import io.lumeo.service.SizeChange;
import io.lumeo.service.VolumeLookup;
import io.lumeo.service.audit.AuditService;
import io.lumeo.service.snapshot.SnapshotService;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.property.PropertyValues;
import java.util.List;
import org.junit.jupiter.api.Test;

class VolumeServiceTest extends ServiceFixture {
  private static final VolumeLookup DB = VolumeLookup.volume(at("db"));

  @Test
  void aDryRunReturnsThePlanAndChangesNothing() throws Exception {
    isDryRun = true;
    var report = create("logs");
    assertThat(report.plans().getFirst().steps()).isNotEmpty();
    assertThat(report.outcomes()).isEmpty();
    assertThat(names("a").isVolumeOrSnapshot("logs")).isFalse();
  }

  @Test
  void aChangeIsAudited() throws Exception {
    var audit = new AuditService(context);
    var found =
        audit.search(
            new AuditService.AuditFilter(null, null, "volume.create", null, null, 10, false));
    assertThat(found.lines()).map(AuditService.AuditRow::result).contains("done");
    assertThat(audit.verify().intact()).isTrue();
  }

  @Test
  void aRelativeSizeIsAddedToTheCurrentOne() throws Exception {
    new VolumeService(context)
        .resize(
            DB,
            new ResizeSpec(new SizeChange(1, 64 * MIB), ResizeSpec.Direction.GROW, false, false));
    assertThat(DB.resolve(names("a")).sizeBytes()).isEqualTo(128 * MIB);
  }

  @Test
  void replacingTagsKeepsAHold() throws Exception {
    snapshot("monday");
    new SnapshotService(context).hold(at("db@monday"), "anna");
    var ref = VolumeLookup.snapshot(at("db@monday"));
    for (var tag : List.of("old", "new")) {
      new VolumeService(context)
          .set(ref, PropertyValues.NONE, new TagEdit(List.of(tag), List.of(), List.of()));
    }
    assertThat(ref.resolve(names("a")).tags())
        .contains("new", VolumeTags.hold("anna"))
        .doesNotContain("old");
  }
}
