package io.lumeo.copies.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.storage.content.VolumeRange;
import java.util.List;
import org.junit.jupiter.api.Test;

class ScrubReportTest {
  private static final List<VolumeRange> PAGE = List.of(new VolumeRange(0, 4096));

  @Test
  void repairSaysWhetherDamageRemains() {
    assertThat(report(List.of(), PAGE).describeRepair())
        .startsWith("thin on local is no longer damaged;");
    assertThat(report(PAGE, List.of()).describeRepair())
        .startsWith("thin on local is still damaged;");
  }

  private static ScrubReport report(List<VolumeRange> damaged, List<VolumeRange> repaired) {
    var volume = new ScrubReport.AffectedVolume("uuid", "home", false, damaged, repaired);
    return new ScrubReport(
        "local",
        "thin",
        ScrubMode.REPAIR,
        true,
        0,
        4096,
        0,
        0,
        List.of(volume),
        List.of(),
        List.of(),
        List.of());
  }
}
