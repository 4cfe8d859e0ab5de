package io.lumeo.reports.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.alerts.BuiltInAlertRules;
import io.lumeo.alerts.DisplayedHealthStatus;
import io.lumeo.alerts.HealthOverview;
import io.lumeo.storage.FileSystemInfo;
import io.lumeo.storage.FileSystemInfo.MountState;
import io.lumeo.storage.SpaceUsage;
import io.lumeo.storage.Volume;
import io.lumeo.storage.health.ProblemCollector;
import io.lumeo.storage.health.RemedyAdvisor;
import io.lumeo.testing.InMemoryStorageSystem;
import io.lumeo.testing.RecordCopy;
import java.time.InstantSource;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Tests the problems and the status of mounted volumes.
class MountHealthTest {
  @ParameterizedTest
  @CsvSource({
    "READ_WRITE, 50, OK, ''",
    "READ_WRITE, 99, CRITICAL, File system /mnt",
    "READ_ONLY, 99, OK, ''",
    "WAITING, 50, WARNING, is waiting: no answer",
    "FAILED, 50, CRITICAL, has failed: no answer"
  })
  void aMountDecidesItsVolumesHealth(
      MountState state, long used, DisplayedHealthStatus status, String headline) {
    var system = new InMemoryStorageSystem("host", InstantSource.system()).group("vg", 100L << 30);
    var uuid = system.thickVolume("vg", "v", 1L << 30);
    var mount =
        new FileSystemInfo(
            "xfs",
            null,
            "/mnt",
            new SpaceUsage(100L << 20, used << 20),
            null,
            List.of("/mnt"),
            state,
            headline.contains("no answer") ? "no answer" : null);
    var volume =
        RecordCopy.of(system.contents().volume(uuid).orElseThrow())
            .set(Volume::fileSystem)
            .to(mount)
            .build();
    var inventory = system.contents().withVolume(volume);
    var rules = BuiltInAlertRules.defaults();

    var report =
        HealthChecker.check(
            new ProblemCollector(inventory).result(),
            new RemedyAdvisor(inventory, system::plan, List.of()),
            rules);

    assertThat(report.problems())
        .hasSize(headline.isEmpty() ? 0 : 1)
        .allSatisfy(it -> assertThat(HealthCheckFormatter.headline(it)).contains(headline));
    var overview = new HealthOverview(rules, List.of());
    assertThat(overview.of("host", volume)).isEqualTo(status);
    assertThat(overview.of(inventory)).isEqualTo(status);
  }
}
